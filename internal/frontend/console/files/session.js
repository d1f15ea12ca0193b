// Signs users in and out. The server keeps the token in a cookie that scripts cannot read.
// Under single sign-on, a proxy keeps the session instead, and adds a token to each request.

import { asProblem, call, find, get, onUnauthorized, proxy } from "./api.js";
import { button, dot, el, fill, input, labelled } from "./dom.js";

/** The user of this page. It does not change: signing in as another user reloads the page. */
export const session = {
  /** The name of the token, or of the user under single sign-on. It is empty in an open bank. */
  name: "",
  /** The owner to whose accounts the token is restricted, such as a shop. */
  owner: "",
  /** @type {string[]} */
  rights: [],
  /** The one account from which the token pays without the right transfer, and the limit of a transfer. */
  paysFrom: "",
  upTo: "",
};

/** The client server that serves this page. The name of its own token is empty in an open bank, and for owners. */
export const clientServer = { token: "" };

/**
 * Reports whether the user has a right. It only decides what is offered: the server checks again.
 * @param {"refund" | "support" | "transfer" | "accounts" | "operate"} right
 */
export const may = (right) => !session.name || (session.rights.includes(right) && (!session.owner || right === "transfer"));

/**
 * Reports whether the user may pay from an account.
 * @param {string} account
 */
export function mayPayFrom(account) {
  if (account.startsWith("@")) return may("accounts");
  return may("transfer") && (!session.owner || account.split(":")[0] === session.owner);
}

/** @type {Set<string>} the company accounts whose receipts the right refund can return */
let refundable = new Set();

/**
 * Reads which company accounts the user may refund from, if that depends on the account.
 * @param {AbortSignal} signal
 */
export async function learnRefundable(signal) {
  if (!may("refund") || may("accounts")) return;
  const { accounts } = await get("/v1/books", { signal });
  refundable = new Set(accounts.filter((a) => a.refundable).map((a) => a.name));
}

/**
 * Reports whether the user may refund what an account has received. Call learnRefundable first.
 * @param {string} account
 */
export const mayRefundFrom = (account) => mayPayFrom(account) || (may("refund") && (!account.startsWith("@") || refundable.has(account)));

/** @type {boolean | undefined} */
let demo;

/**
 * Reports whether this is the bank of raftbank demo.
 * @param {AbortSignal} signal
 */
export const isDemo = async (signal) => (demo ??= await find("/demo", { signal }) !== null);

/** Finds out who is signed in, asking for a token if the bank requires one. */
export async function startSession() {
  try {
    const holder = await get("/console/login", {});
    Object.assign(session, userOf(holder));
    clientServer.token = holder.via ?? "";
  } catch (error) {
    const problem = asProblem(error);
    if (proxy.signOutURL && problem.fields.status === 403) await askToSignInAgain(problem.message);
    throw problem;
  }
}

/** @param {api.Holder} holder */
const userOf = (holder) => ({ name: holder.name, owner: holder.owner ?? "", rights: holder.rights ?? [], paysFrom: holder.pays_from ?? "", upTo: holder.up_to ?? "" });

/** @type {Promise<void> | undefined} all requests that need a token wait for the same form */
let asking;

export async function signOut() {
  // Requests that fail from now on wait for the reload, which would discard a form and its token.
  asking = new Promise(() => undefined);
  if (proxy.signOutURL) {
    location.replace(proxy.signOutURL);
    return;
  }
  try {
    await call("POST", "/console/logout", {});
  } catch (error) {
    asking = undefined;
    throw error;
  }
  history.replaceState(null, "", "#/");
  location.reload();
}

onUnauthorized((reason) => {
  asking ??= proxy.signOutURL ? askToSignInAgain(reason) : askForToken().finally(() => (asking = undefined));
  return asking;
});

/**
 * Offers a new sign-in at the proxy. The link signs out first, because the proxy would keep sending
 * the refused token. Following it automatically could loop.
 * @param {string} reason
 * @returns {Promise<void>} never resolves, because the user leaves the page
 */
function askToSignInAgain(reason) {
  showSignIn(el("form", {}, el("h2", { id: "sign-in" }, "You are not signed in to this bank"), el("p", {}, reason),
    el("p", {}, el("a", { href: proxy.signOutURL }, "Sign in again"))));
  return new Promise(() => undefined);
}

/** @param {HTMLElement} form */
function showSignIn(form) {
  const dialog = el("dialog", { "aria-labelledby": "sign-in" }, form);
  dialog.addEventListener("close", () => { dialog.showModal(); }); // Escape: there is nothing to see without a token
  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}

/** @returns {Promise<void>} */
function askForToken() {
  const token = input("token", { type: "password", required: true });
  const status = el("p", { role: "status" });
  const form = el("form", {}, el("h2", { id: "sign-in" }, "This bank requires a token"), labelled("Token", token), status,
    el("div", "line", button("sign-in", "Sign in", null, { class: "main" })),
    el("p", "soft", "Shops get their token from the bank's operator. Operators create one on a machine that has bank.key: ",
      el("code", {}, "raftbank token create NAME --rights accounts,operate")));
  const dialog = showSignIn(form);
  return new Promise((resolve) => {
    const submit = async () => {
      try {
        const user = userOf(await call("POST", "/console/login", { body: { token: token.value.trim() } }));
        if (session.name && JSON.stringify(user) !== JSON.stringify(session)) {
          location.reload(); // the page shows another user's data and buttons
          return;
        }
        dialog.remove();
        resolve();
      } catch (error) {
        fill(status, dot("no", asProblem(error).message));
      }
    };
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      if (isSecureContext) void submit();
      else fill(status, dot("no", "Open this page over HTTPS or on localhost, so that the token is not sent unencrypted."));
    });
  });
}
