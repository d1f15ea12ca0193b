// What the holder of a token with an owner sees. The server divides the owner's transfers into the
// lists, and adds those up for the cards.

import { get, prepare } from "./api.js";
import { button, card, columns, dot, el, heading, headline, update } from "./dom.js";
import { money } from "./format.js";
import { holdsCard } from "./holds.js";
import { openPayDialog } from "./pay.js";
import { inUse } from "./payments.js";
import { may, session } from "./session.js";
import { accountLink, amountCells, leadingCells, stateMark, summarize, titleOf, transferAddress, withSpace } from "./summary.js";
import { downloadButtons, every, incomplete, PagedList, showPage } from "./view.js";

/** @typedef {import("./view.js").View} View */

const route = "/console/shop/{list}";

/** How many transfers are searched at a time for the rare ones of a list. */
const sparsePage = 200;

/** @param {View} view */
export async function shopPage(view) {
  const { signal } = view;
  const accounts = await readAccounts(signal);
  const sums = el("section", { class: "sums", "aria-label": "Money" });
  const payments = shopList(signal, { name: "payments", row: paymentRow, size: 15 });
  const payouts = shopList(signal, { name: "payouts", row: sideRow, size: 4 });
  const refunds = shopList(signal, { name: "refunds", row: sideRow, size: 4 });
  const holds = accounts.map((a) => holdsCard(a.name ?? a.account, "incoming-holds", signal));
  /** @param {string} title @param {typeof payouts} list @param {string} path */
  const side = (title, { body, list }, path) => card(title, null, list.note, el("table", {}, body), el("a", { class: "more", href: `#/${path}` }, `All ${path}`));
  showPage(view, session.owner,
    heading(session.owner, "Your balance, payments, payouts and refunds.",
      may("transfer") && button("pay-out", "Pay out", () => { openPayDialog({ from: accounts.at(0)?.name, to: "@world" }); })),
    sums,
    el("div", "two",
      card("Payments and refunds", el("span", "line", el("a", { class: "button", href: "#/transfers" }, "Filter"), payments.downloads), payments.list.note,
        el("table", {}, columns(["Time", "wide"], ["Order"], ["Paid", "n wide"], ["Fees, tax", "n wide"], ["Net", "n"], ["", "code"]), payments.body),
        payments.list.more),
      el("div", "stack", holds.map((h) => h.element), side("Payouts to your bank", payouts, "payouts"), side("Refunds", refunds, "refunds"))));
  await Promise.all([
    every(5000, signal, async () => {
      const query = { time_zone: Intl.DateTimeFormat().resolvedOptions().timeZone };
      const [current, totals] = await Promise.all([readAccounts(signal), get("/console/shop", { query, signal })]);
      update(sums, sumCards(current, totals));
    }),
    every(5000, signal, async () => inUse(payments.body) || payments.list.refresh()),
    every(30_000, signal, () => Promise.all([payouts.list, refunds.list, ...holds].map((list) => list.refresh()))),
  ]);
}

/** @param {AbortSignal} signal */
const readAccounts = async (signal) => (await get("/v1/accounts", { query: { limit: 256 }, signal })).accounts;

/**
 * @param {api.AccountSummary[]} accounts
 * @param {api.ShopSums} sums
 */
function sumCards(accounts, sums) {
  const doubt = sums.in_doubt && "A payment that is in doubt is not included.";
  const gap = incomplete(sums) || doubt;
  /** @param {"balance" | "earned_today" | "paid_out"} field @param {string} absent */
  const figures = (field, absent) => sums.currencies.map(({ [field]: amount, currency = "" }) =>
    (amount ? headline(amount, currency) : el("p", "soft", `${absent} ${currency}`)));
  /** @param {string} title @param {HTMLElement[]} amounts @param {string | false | undefined} warning @param {import("./dom.js").Child} remark */
  const sumCard = (title, amounts, warning, remark) => el("div", "card", el("h2", {}, title), amounts, warning && el("p", "soft", dot("warn", warning)), el("p", "soft", remark));
  return [
    sumCard("Balance", figures("balance", "Too many accounts to add up"), doubt,
      accounts.length ? ["Statements: ", ...accounts.flatMap((a, i) => [i > 0 && ", ", accountLink(a.name ?? a.account)])] : "You have no accounts yet."),
    sumCard("Net today, before payouts", figures("earned_today", "Still adding up"), gap, "Today's payments, top-ups and refunds, after fees and tax"),
    sumCard("Paid out", figures("paid_out", "Still adding up"), gap, `In the last ${sums.payout_days} days, less returned payouts`),
  ];
}

/**
 * @param {AbortSignal} signal
 * @param {{name: api.ShopList, row: (line: api.ShopLine, name: api.ShopList) => HTMLElement, size: number}} options
 */
function shopList(signal, { name, row, size }) {
  const body = el("tbody");
  const short = row === sideRow;
  const path = { list: name };
  /** @type {PagedList<api.ShopLine>} */
  const list = new PagedList({
    empty: `No ${name} yet.`,
    atLeast: short ? 1 : size,
    isMain: !short,
    async read(after) {
      const page = await get(route, { path, query: { limit: name === "payments" ? size : sparsePage, after, allow_partial: true }, signal });
      return { items: page.lines, next: page.next, warning: incomplete(page) };
    },
    show: (lines) => { update(body, (short ? lines.slice(0, size) : lines).map((line) => row(line, name))); },
  });
  return { body, list, downloads: downloadButtons(() => prepare("GET", route, { path })) };
}

/**
 * @param {api.ShopLine} line
 * @param {api.ShopList} list
 */
function leadOf(line, list) {
  const { transfer, fees, currency } = line;
  const isReturned = list === "payouts" && Boolean(transfer.refund_of);
  const mark = isReturned ? dot("warn", "returned") : list === "refunds" && transfer.status === "committed" ? null : stateMark(transfer);
  const party = list === "payouts" ? "" : partyOf(line);
  const detail = [party ? withSpace(mark) : mark, party, BigInt(fees) > 0n && `${party && ", "}${money(fees, currency)} of fees and tax returned`].filter(Boolean);
  const title = titleOf(transfer).replace(/^(Payment|Refund|Top-up)$/, (kind) => (list === "payouts" ? "Payout" : kind));
  return { time: transfer.committed_at, address: transferAddress(transfer), title, detail: detail.length > 0 && detail };
}

/** @param {api.ShopLine} line */
function partyOf({ transfer, gross, net }) {
  const { payers, payees } = summarize(transfer);
  /** @param {string} names */
  const plain = (names) => (names === "@world" ? "outside the bank" : names);
  if (gross === "0" && net === "0") return "between your accounts";
  return BigInt(gross === "0" ? net : gross) < 0n ? `to ${plain(payees)}` : `from ${plain(payers)}`;
}

/** @param {api.ShopLine} line @param {api.ShopList} list */
function paymentRow(line, list) {
  const { gross, fees, net, currency } = line;
  return el("tr", {}, leadingCells(leadOf(line, list)),
    el("td", "n wide", money(gross, currency)),
    el("td", "n wide", fees !== "0" && money(fees, currency)),
    amountCells(net, currency));
}

/** @param {api.ShopLine} line @param {api.ShopList} list */
const fullRow = (line, list) => el("tr", {}, leadingCells(leadOf(line, list)), amountCells(line.net, line.currency));

/**
 * A row for a narrow card, with the time below the title.
 * @param {api.ShopLine} line
 * @param {api.ShopList} list
 */
function sideRow(line, list) {
  const row = fullRow(line, list);
  row.className = "narrow";
  return row;
}

/**
 * @param {View} view
 * @param {{name: api.ShopList, title: string, sentence: string}} options
 */
async function listPage(view, { name, title, sentence }) {
  const { body, list, downloads } = shopList(view.signal, { name, row: fullRow, size: 20 });
  showPage(view, title, heading(title, sentence, downloads), el("section", { class: "card", "aria-label": title }, list.note, el("table", {}, body), list.more));
  await every(30_000, view.signal, () => list.refresh());
}

/** @param {View} view */
export const payoutsPage = (view) => listPage(view, { name: "payouts", title: "Payouts", sentence: "Money that has left this bank for yours, newest first." });

/** @param {View} view */
export const refundsPage = (view) => listPage(view, { name: "refunds", title: "Refunds", sentence: "What each refund changed in your balance, newest first. To refund a payment, open it." });
