// What the holder of a token with an owner sees. The API returns only that owner's accounts and payments.

import { get, prepare } from "./api.js";
import { button, card, columns, dot, el, heading, headline, update } from "./dom.js";
import { money } from "./format.js";
import { holdsCard } from "./holds.js";
import { openPayDialog } from "./pay.js";
import { inUse, searchPayments } from "./payments.js";
import { may, session } from "./session.js";
import { accountLink, amountCells, leadingCells, outsideKind, stateMark, summarize, titleOf, transferAddress, withSpace } from "./summary.js";
import { downloadButtons, every, incomplete, PagedList, showPage } from "./view.js";

/** @typedef {import("./view.js").View} View */

/** @param {api.Transfer} transfer */
const isRefund = (transfer) => !!transfer.refund_of;

/** @param {api.Transfer} transfer */
const isPayout = (transfer) => !isRefund(transfer) && (transfer.parts ?? []).some((p) => outsideKind(p, transfer.summary) === "Payout");

/** @param {View} view */
export async function shopPage(view) {
  const { signal } = view;
  const accounts = await readAccounts(signal);
  const sums = el("section", { class: "sums", "aria-label": "Money" });
  const note = el("p", { class: "note soft", role: "status" });
  const payments = shopList(signal, { keep: (t) => !isPayout(t) && !isRefund(t), row: paymentRow, size: 15, empty: "No payments yet." });
  const payouts = shopList(signal, { keep: isPayout, row: sideRow, size: 4, empty: "No recent payouts." });
  const refunds = shopList(signal, { keep: isRefund, row: sideRow, size: 4, empty: "No recent refunds." });
  const holds = accounts.map((a) => holdsCard(a.name ?? a.account, "incoming-holds", signal));
  /** @param {string} title @param {typeof payouts} list @param {string} path */
  const side = (title, { body, list }, path) => card(title, null, list.note, el("table", {}, body), el("a", { class: "more", href: `#/${path}` }, `All ${path}`));
  showPage(view, session.owner,
    heading(session.owner, "Your balance, payments, payouts and refunds.",
      may("transfer") && button("pay-out", "Pay out", () => { openPayDialog({ from: accounts.at(0)?.name, to: "@world" }); })),
    el("div", {}, sums, note),
    el("div", "two",
      card("Payments", el("span", "line", el("a", { class: "button", href: "#/transfers" }, "Filter"), downloadButtons(() => prepare("GET", "/v1/transfers", {}))),
        el("table", {}, columns(["Time", "wide"], ["Order"], ["Paid", "n wide"], ["Fee", "n wide"], ["Net", "n"], ["", "code"]), payments.body),
        payments.list.note, payments.list.more),
      el("div", "stack", holds.map((h) => h.element), side("Payouts to your bank", payouts, "payouts"), side("Refunds", refunds, "refunds"))));
  await Promise.all([
    every(5000, signal, async () => {
      const query = { time_zone: Intl.DateTimeFormat().resolvedOptions().timeZone };
      const [current, totals] = await Promise.all([readAccounts(signal), get("/console/shop", { query, signal })]);
      update(sums, sumCards(current, totals));
      update(note, incomplete(totals) && dot("warn", incomplete(totals)));
    }),
    every(5000, signal, async () => inUse(payments.body) || payments.list.refresh()),
    every(30_000, signal, () => Promise.all([payouts.list, refunds.list, ...holds].map((list) => list.refresh()))),
  ]);
}

/** @param {AbortSignal} signal */
const readAccounts = async (signal) => (await get("/v1/accounts", { query: { limit: 256 }, signal })).accounts;

/**
 * @param {api.AccountSummary[]} accounts
 * @param {api.OwnerSums} sums
 */
function sumCards(accounts, { currencies, payout_days }) {
  /** @param {"balance" | "earned_today" | "paid_out"} field */
  const figures = (field) => currencies.map(({ [field]: amount, currency = "" }) =>
    (amount ? headline(amount, currency) : el("p", "soft", `Too many accounts to add up ${currency}`)));
  /** @param {string} title @param {HTMLElement[]} amounts @param {import("./dom.js").Child} remark */
  const sumCard = (title, amounts, remark) => el("div", "card", el("h2", {}, title), amounts, el("p", "soft", remark));
  return [
    sumCard("Balance", figures("balance"),
      accounts.length ? ["Statements: ", ...accounts.flatMap((a, i) => [i > 0 && ", ", accountLink(a.name ?? a.account)])] : "You have no accounts yet."),
    sumCard("Earned today", figures("earned_today"), "by commit time, after fees and refunds"),
    sumCard("Paid out", figures("paid_out"), `in the last ${payout_days} days, by commit time`),
  ];
}

/**
 * Returns a list of those of the owner's transfers that pass a test.
 * @param {AbortSignal} signal
 * @param {{keep: (transfer: api.Transfer) => boolean, row: (transfer: api.Transfer) => HTMLElement, size: number, empty: string}} options
 */
function shopList(signal, { keep, row, size, empty }) {
  const body = el("tbody");
  const short = row === sideRow;
  const list = new PagedList({
    empty,
    atLeast: short ? 1 : size,
    async read(after) {
      const page = await searchPayments({ limit: row === paymentRow ? size : 200 }, after, signal);
      return { ...page, items: page.items.filter(keep) };
    },
    show: (transfers) => { update(body, (short ? transfers.slice(0, size) : transfers).map(row)); },
  });
  return { body, list };
}

/**
 * Returns the owner's share of a transfer, with the fees of all fee accounts.
 * @param {api.Transfer} transfer
 */
function shareOf({ summary }) {
  const share = summary?.owner;
  return share && { gross: share.before_all_fees ?? share.gross, fees: share.all_fees ?? share.fees, net: share.net };
}

/** @param {api.Transfer} transfer */
function leadOf(transfer) {
  const { payers, payees, currency } = summarize(transfer);
  const { net = "0", fees = "0" } = shareOf(transfer) ?? {};
  const party = isPayout(transfer) ? "" : BigInt(net) < 0n ? `to ${payees}` : `from ${payers === "@world" ? "outside the bank" : payers}`;
  const mark = isRefund(transfer) ? null : stateMark(transfer);
  const detail = [party ? withSpace(mark) : mark, party, BigInt(fees) > 0n && `, ${money(fees, currency)} of the fee returned`].filter(Boolean);
  return { time: transfer.committed_at, address: transferAddress(transfer), title: titleOf(transfer), detail: detail.length > 0 && detail };
}

/** @param {api.Transfer} transfer */
function paymentRow(transfer) {
  const owner = shareOf(transfer);
  const currency = transfer.summary?.currency;
  return el("tr", {}, leadingCells(leadOf(transfer)),
    el("td", "n wide", owner && money(owner.gross, currency)),
    el("td", "n wide", owner && owner.fees !== "0" && money(owner.fees, currency)),
    amountCells(owner?.net ?? "", currency));
}

/** @param {api.Transfer} transfer */
function fullRow(transfer) {
  const { amount, currency } = summarize(transfer);
  return el("tr", {}, leadingCells(leadOf(transfer)), amountCells(amount, currency));
}

/**
 * A row for a narrow card, with the time below the title.
 * @param {api.Transfer} transfer
 */
function sideRow(transfer) {
  const row = fullRow(transfer);
  row.className = "narrow";
  return row;
}

/**
 * @param {View} view
 * @param {{title: string, sentence: string, keep: (transfer: api.Transfer) => boolean}} options
 */
async function listPage(view, { title, sentence, keep }) {
  const { body, list } = shopList(view.signal, { keep, row: fullRow, size: 20, empty: `No ${title.toLowerCase()} yet.` });
  showPage(view, title, heading(title, sentence), el("section", { class: "card", "aria-label": title }, el("table", {}, body), list.note, list.more));
  await every(30_000, view.signal, () => list.refresh());
}

/** @param {View} view */
export const payoutsPage = (view) => listPage(view, { title: "Payouts", sentence: "Money that has left this bank for yours, newest first.", keep: isPayout });

/** @param {View} view */
export const refundsPage = (view) => listPage(view, { title: "Refunds", sentence: "Newest first. To refund a payment, open it.", keep: isRefund });
