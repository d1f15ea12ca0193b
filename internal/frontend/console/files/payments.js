// The list of payments, with the filters of the bank's search.

import { get, invalid, learnCurrency, prepare, withQuery } from "./api.js";
import { button, card, dot, el, heading, update } from "./dom.js";
import { moneyIn, reasonText, splitMoney } from "./format.js";
import { openHoldDialog } from "./holdforms.js";
import { openPayDialog } from "./pay.js";
import { paymentFilterForm } from "./paymentfilters.js";
import { paymentTable } from "./paymenttable.js";
import { may, session } from "./session.js";
import { amountCells, isBanks, leadingCells, shortName, transferAddress } from "./summary.js";
import { readAmount } from "./typedamount.js";
import { downloadButtons, every, incomplete, metadataFilter, PagedList, period, showPage } from "./view.js";

/** How many results are read at a time for the filter payee, for which the bank has no index. */
export const payeeScanSize = 200;

/**
 * Reads one page of the payments that match some filters, newest first.
 * @template {routes.Query<"/console/transfers">} F
 * @param {routes.Exact<F, routes.Query<"/console/transfers">>} filters
 * @param {string} after
 * @param {AbortSignal} signal
 * @returns {Promise<import("./view.js").Page<api.Transfer>>}
 */
export async function searchPayments(filters, after, signal) {
  /** @type {routes.Query<"/console/transfers">} */
  const query = filters;
  const page = await get("/console/transfers", { query: { ...query, after, allow_partial: true }, signal });
  return { items: page.transfers, next: page.next, warning: incomplete(page) };
}

/**
 * Like searchPayments, for holds, whether they are active or have ended.
 * @template {routes.Query<"/console/holds">} F
 * @param {routes.Exact<F, routes.Query<"/console/holds">>} filters
 * @param {string} after
 * @param {AbortSignal} signal
 * @returns {Promise<import("./view.js").Page<api.Hold>>}
 */
export async function searchHolds(filters, after, signal) {
  /** @type {routes.Query<"/console/holds">} */
  const query = filters;
  const page = await get("/console/holds", { query: { ...query, after, allow_partial: true }, signal });
  return { items: page.holds, next: page.next, warning: incomplete(page) };
}

/**
 * Reports whether the user is pointing at a list or is in it with the keyboard. It must not move then.
 * @param {Element} list
 */
export const inUse = (list) => list.matches(":focus-within") || (list.matches(":hover") && matchMedia("(hover: hover)").matches);

/**
 * Converts the typed amounts of a search to the API's parameters. Only a typed currency is sent, so
 * that the bank decides whether the other filters imply one.
 * @param {URLSearchParams} query
 * @param {AbortSignal} signal
 * @returns {Promise<{amount?: string, net?: string, currency?: string}>}
 */
async function amountFilter(query, signal) {
  const names = /** @type {const} */ (["amount", "net"]);
  const given = names.flatMap((name) => {
    const typed = query.get(name);
    return typed ? [{ name, typed, ...splitMoney(typed) }] : [];
  });
  if (given.length === 0) return {};
  const named = given.find((field) => field.named)?.named;
  if (named) await learnCurrency(named);
  const currency = named ?? await likelyCurrency(query, signal);
  if (currency === null) throw invalid(`a search by amount needs a currency: add one, as in ${given[0].number} EUR, or select a customer's account`);
  /** @type {{amount?: string, net?: string}} */
  const amounts = {};
  for (const { name, typed } of given) amounts[name] = String(readAmount(typed, currency));
  return { ...amounts, currency: named ?? undefined };
}

/**
 * Returns the currency of a search's account, or of its owner's first account, or null. If the search
 * implies a currency, it is this one.
 * @param {URLSearchParams} query
 * @param {AbortSignal} signal
 */
async function likelyCurrency(query, signal) {
  const account = query.get("account");
  if (account && !isBanks(account)) {
    const { name = "", currency = "" } = await get("/v1/accounts/{account}", { path: { account }, query: { allow_provisional: true }, signal });
    if (!isBanks(name)) return currency; // a number can be a company account's too
  }
  const owner = session.owner || query.get("owner");
  if (!owner) return null;
  const { accounts } = await get("/v1/accounts", { query: { owner, limit: 1 }, signal });
  return accounts.length ? accounts[0].currency ?? "" : null;
}

/** @param {import("./view.js").View} view */
export async function paymentsPage(view) {
  const { query, signal } = view;
  const holds = () => query.get("kind")?.endsWith("holds");
  const declined = () => query.get("kind")?.startsWith("declined") ? true : undefined;
  const days = () => (query.get("by") === "effective" ? { effective_from: query.get("from"), effective_to: query.get("to") } : period(query));
  const filters = () => {
    const { q, metadata } = metadataFilter(query.get("metadata"));
    return { q: [query.get("q"), q].filter(Boolean).join(" "), owner: query.get("owner"), account: query.get("account"), payee: query.get("payee"), actor: query.get("actor"), metadata, declined: declined() };
  };
  const paymentFilters = async () => ({ ...filters(), ...days(), ...await amountFilter(query, signal) });
  const holdFilters = async () => ({ ...filters(), ...period(query), ...await amountFilter(query, signal) });
  const table = paymentTable();
  const toPayee = el("p", "note soft");
  const list = new PagedList({
    empty: "Nothing matches.",
    isMain: true,
    /** @returns {Promise<import("./view.js").Page<api.Transfer | api.Hold>>} */
    async read(after) {
      const limit = query.get("payee") ? payeeScanSize : 25;
      if (holds()) return searchHolds({ ...await holdFilters(), limit }, after, signal);
      return searchPayments({ ...await paymentFilters(), limit }, after, signal);
    },
    show(items) {
      table.show(items, Object.fromEntries(query));
      const payer = declined() && [query.get("account"), query.get("owner")].find(Boolean);
      const href = withQuery("#/transfers", { ...Object.fromEntries(query), account: null, owner: null, payee: payer });
      update(toPayee, payer && [`This list has what ${payer} tried to pay. `, el("a", { href }, `Show what was declined for ${payer} as the payee`)]);
    },
  });
  const downloads = downloadButtons(async () => (holds() ? prepare("GET", "/console/holds", { query: await holdFilters() }) : prepare("GET", "/console/transfers", { query: await paymentFilters() })));
  const refusals = el("div");
  showPage(view, "Payments",
    heading("Payments", "Newest first. Search finds whole words of references, metadata and ids. From and To go by commit time, unless you choose the effective date under More filters.",
      may("transfer") && button("place-hold", "Place a hold", () => { openHoldDialog(); }),
      (may("transfer") || session.paysFrom) && button("move-money", "Move money", () => { openPayDialog(); }, { class: "main" })),
    el("section", { class: "card", "aria-label": "Payments" },
      paymentFilterForm(view, () => list.load(), downloads), toPayee, list.note, table.element, list.more),
    refusals);
  let loaded = false;
  addEventListener("bankchange", () => { loaded = false; }, { signal });
  const refresh = async () => {
    // A search by amount can read many payments, so it is not repeated in the background.
    if (inUse(table.element) || (loaded && (query.get("amount") || query.get("net")))) return;
    loaded = true;
    await list.refresh();
  };
  await Promise.all([
    every(5000, signal, refresh),
    session.owner || every(5000, signal, async () => { update(refusals, refusalsCard(await get("/console/live", { signal }))); }),
  ]);
}

/**
 * Lists what this client server has recently seen fail. Unlike the bank's search, it has unanswered payments.
 * @param {api.Live} live
 */
function refusalsCard({ failed }) {
  return failed.length > 0 && card("Recently refused or unanswered", el("span", "soft", "through this client server"), el("table", {}, el("tbody", {},
    failed.map((t) => {
      const funds = t.available ? `: ${moneyIn(t.available, t.currency)} available` : "";
      const refused = t.outcome === "aborted";
      const title = t.from && t.to ? `${shortName(t.from, t.currency)} → ${shortName(t.to, t.currency)}` : "Request";
      return el("tr", {}, leadingCells({
        time: t.at, address: t.id ? transferAddress({ id: t.id }) : "", title,
        detail: dot(refused ? "no" : "warn", refused ? reasonText(t.reason) + funds : t.outcome === "unknown" ? "outcome unknown" : "not applied"),
      }), amountCells(t.amount, t.amount && t.currency));
    }))));
}
