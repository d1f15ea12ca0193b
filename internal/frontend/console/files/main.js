// Leads from an address to its page: #/accounts/7 is account 7. A page gets a signal that ends its work when it is left.

import { accounts, oneAccount } from "./account.js";
import { get, Problem } from "./api.js";
import { audits } from "./audits.js";
import { greet } from "./login.js";
import { overview } from "./overview.js";
import { el, learn, trouble } from "./page.js";
import { oneTransfer, transfers } from "./transfer.js";

const pages = [
  [/^$/, overview],
  [/^accounts$/, accounts],
  [/^accounts\/([^/]+)$/, (main, signal, name) => oneAccount(main, signal, decodeURIComponent(name))],
  [/^transfers$/, transfers],
  [/^transfers\/([^/]+)$/, (main, signal, id) => oneTransfer(main, signal, decodeURIComponent(id))],
  [/^audits$/, audits],
];

const main = document.getElementById("main");
let leave = new AbortController();
let learnt = -Infinity; // when the bank's decimal places were read. Currencies can be added at any time

async function go() {
  leave.abort();
  const here = (leave = new AbortController());
  const path = location.hash.replace(/^#\/?/, "");
  for (const a of document.querySelectorAll("nav a")) {
    const own = a.hash.slice(2);
    a.toggleAttribute("aria-current", own ? path.startsWith(own) : !path);
  }
  document.title = "raftbank";
  trouble(null);
  const [page, match] = pages.map(([form, page]) => [page, path.match(form)]).find(([, match]) => match) ?? [nowhere, [path]];
  main.replaceChildren();
  try {
    if (performance.now() - learnt > 10_000) {
      learn((await get("v1/status", here.signal)).decimals);
      learnt = performance.now();
    }
    await page(main, here.signal, ...match.slice(1));
  } catch (e) {
    fail(e, here);
  }
}

/** Shows why a page cannot go on. If the bank does not answer, the page is tried again by itself. */
function fail(e, here = leave) {
  if (here.signal.aborted || e?.name === "AbortError") return;
  if (!(e instanceof Problem)) {
    trouble(new Error("This page failed unexpectedly. Reload it if the problem persists."));
    throw e;
  }
  if (e.retry === "same_id") {
    trouble(e);
    setTimeout(() => here.signal.aborted || go(), 1000);
    return;
  }
  here.abort();
  main.replaceChildren(el("div", {}, el("h1", {}, e.title), el("p", {}, e.message)));
}

function nowhere(main) {
  main.replaceChildren(el("div", {}, el("h1", {}, "Page not found"), el("p", {}, el("a", { href: "#/" }, "Go to the overview"))));
}

document.getElementById("find").addEventListener("submit", async (e) => {
  e.preventDefault();
  const field = e.target.elements.what;
  const what = field.value.replace(/[\s,]/g, "");
  if (!what) return;
  let id = /^([0-9A-Z]{26}|[0-9a-fA-F-]{32,36})$/.test(what) || what.startsWith("#"); // #order-4711 is a transfer, user-42:eur an account
  // A lower-case UUID can also be an account's name. A # before it always finds the transfer.
  if (/^[0-9a-f-]{32,36}$/.test(what)) id = !(await get(`v1/accounts?prefix=${what}&limit=1`).then((page) => page.accounts[0]?.name === what, () => false));
  location.hash = id ? `#/transfers/${encodeURIComponent(what.replace(/^#/, ""))}` : `#/accounts/${encodeURIComponent(what)}`;
  field.value = "";
  main.focus();
});

addEventListener("keydown", (e) => {
  if (e.key !== "/" || e.target.matches("input, textarea")) return;
  e.preventDefault();
  document.querySelector("#find input").focus();
});
addEventListener("hashchange", go);
addEventListener("unhandledrejection", (e) => {
  if (!(e.reason instanceof Problem) && e.reason?.name !== "AbortError") return;
  e.preventDefault();
  fail(e.reason);
});
go();
greet();
