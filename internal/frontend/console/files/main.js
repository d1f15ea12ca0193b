// Leads from an address to its page: #/accounts/mia:eur is an account.

import { accountPage } from "./account.js";
import { accountsPage } from "./accounts.js";
import { orNull, Problem } from "./api.js";
import { auditsPage } from "./audits.js";
import { booksPage } from "./books.js";
import { consensusPage } from "./consensus.js";
import { button, byID, el, fill, heading, loading } from "./dom.js";
import { overviewPage } from "./overview.js";
import { holdPage, paymentPage } from "./payment.js";
import { paymentsPage } from "./payments.js";
import { returnToPlace } from "./returning.js";
import { openSearch } from "./search.js";
import { isDemo, session, signOut, startSession } from "./session.js";
import { payoutsPage, refundsPage, shopPage } from "./shop.js";
import { watchUnfinished } from "./unfinished.js";
import { reportFailure } from "./view.js";

/** @typedef {(view: import("./view.js").View, name: string) => Promise<unknown>} Page */

/** @type {Record<string, Page | undefined>} a path that ends in a slash is followed by a name */
const commonPages = { "accounts/": accountPage, transfers: paymentsPage, "transfers/": paymentPage, "holds/": holdPage };

const bank = {
  pages: { ...commonPages, "": overviewPage, accounts: accountsPage, books: booksPage, "books/": booksPage, audits: auditsPage, consensus: consensusPage },
  menu: { "": "Overview", accounts: "Accounts", transfers: "Payments", books: "Books", audits: "Audits", consensus: "Servers" },
};

const shop = {
  pages: { ...commonPages, "": shopPage, payouts: payoutsPage, refunds: refundsPage },
  menu: { "": "Money", payouts: "Payouts", refunds: "Refunds" },
};

const main = byID("main");
let current = new AbortController();
/** @type {Promise<void> | undefined} every navigation waits for the same start */
let starting;
/** @type {"starting" | "started" | "ended"} */
let state = "starting";

async function start() {
  await startSession();
  if (!session.owner && await orNull(isDemo())) bank.menu.consensus = "Consensus";
  if (state === "ended") return;
  state = "started";
  watchUnfinished();
  byID("header").append(button("search", ["Search ", el("kbd", {}, "/")], openSearch, { class: "find", "aria-label": "Search", "aria-keyshortcuts": "/" }));
  if (session.name) {
    byID("header").append(button("sign-out", ["Sign out", el("span", "wide", `\u00a0${session.name}`)], signOut, { "aria-label": `Sign out ${session.name}` }));
  }
}

async function navigate() {
  current.abort();
  if (state === "ended") return;
  const visit = (current = new AbortController());
  const address = new URL(location.hash.replace(/^#\/*/, "/") || "/", location.origin);
  const [, section, ...rest] = address.pathname.split("/");
  document.title = "raftbank";
  fill(main, el("p", { class: "soft", role: "status" }, loading()));
  try {
    starting ??= start().catch((/** @type {unknown} */ error) => {
      starting = undefined;
      throw error;
    });
    await starting;
    visit.signal.throwIfAborted();
    returnToPlace(main, visit.signal);
    /** @type {{pages: typeof commonPages, menu: Record<string, string>}} */
    const { pages, menu } = session.owner ? shop : bank;
    const selected = section === "holds" ? "transfers" : section;
    fill(byID("pages"), Object.entries(menu).map(([path, label]) => el("a", { href: `#/${path}`, "aria-current": path === selected && "page" }, label)));
    const path = rest.length ? `${section}/` : section;
    const page = Object.hasOwn(pages, path) ? pages[path] : undefined;
    if (page) await page({ main, signal: visit.signal, query: address.searchParams }, decodeURIComponent(rest.join("/")));
    else notFound();
  } catch (error) {
    fail(error, visit);
  }
}

function notFound() {
  fill(main, heading("Page not found", el("a", { href: "#/" }, "Go to the first page")));
}

/**
 * Shows why a page cannot go on. If the bank does not respond, the page is tried again.
 * @param {unknown} error
 * @param {AbortController} visit
 */
function fail(error, visit) {
  if (visit.signal.aborted) return;
  if (error instanceof Problem && error.temporary) {
    reportFailure(main, error.message); // until showPage
    setTimeout(() => void (visit.signal.aborted || navigate()), 1000);
    return;
  }
  visit.abort();
  reportFailure(main);
  if (error instanceof Problem) {
    fill(main, heading(error.fields.title ?? "The request failed", error.message));
  } else if (error instanceof URIError) {
    notFound();
  } else {
    fill(main, heading("This page failed unexpectedly", "Reload it, and report the error in the browser's console if it persists."));
    throw error;
  }
}

addEventListener("keydown", (event) => {
  const typing = event.target instanceof Element && event.target.matches("input, textarea, select");
  if (event.key !== "/" || typing || state !== "started" || document.querySelector("dialog[open]")) return;
  event.preventDefault();
  openSearch();
});
addEventListener("hashchange", () => {
  main.focus({ preventScroll: true });
  fill(byID("toast"));
  reportFailure(main);
  void navigate();
});
addEventListener("pagechange", () => void navigate()); // a page needs other parts than it has
addEventListener("sessionend", () => {
  state = "ended";
  current.abort();
  document.title = "raftbank";
  reportFailure(main);
  for (const id of ["main", "pages", "notices", "toast"]) fill(byID(id));
  for (const control of byID("header").querySelectorAll("button")) control.remove();
});
addEventListener("unhandledrejection", (event) => {
  /** @type {unknown} */
  const error = event.reason;
  if (error instanceof Problem) fail(error, current);
  if (error instanceof Problem || (error instanceof DOMException && error.name === "AbortError")) event.preventDefault();
});
void navigate();
