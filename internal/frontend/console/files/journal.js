// Shows the journal: each payment with its postings.

import { columns, el } from "./dom.js";
import { date, money, when } from "./format.js";
import { statementAddress } from "./reports.js";
import { actorLinks, isReadable, termsMark, transferAddress } from "./summary.js";

/**
 * @param {import("./reports.js").Head} head
 * @param {api.JournalPayment[]} payments
 */
export const journalTable = (head, payments) => el("div", "scroll", el("table", "journal",
  columns(["Date", "wide"], ["Payment"], ["Debit", "n"], ["Credit", "n"], ["", "code"]),
  payments.map((payment) => el("tbody", {}, paymentRow(payment), payment.postings.map((posting) => postingRow(head, posting))))));

/** @param {api.JournalPayment} payment */
function paymentRow({ id = "", key, reference, effective_date, committed_at, refund_of, overdraw, forced, actor }) {
  const title = reference ?? (!key ? "Opening balances" : isReadable(id) ? id : refund_of ? "Refund" : "Payment");
  const day = date(effective_date, "short");
  return el("tr", {}, el("td", "when wide", day),
    el("td", { colspan: 4 }, key ? el("a", { href: transferAddress({ id: key }) }, title) : title,
      el("small", {}, termsMark({ overdraw, forced }), el("span", "thin", `${day}, `), id && id !== title && isReadable(id) && `${id}, `, `committed ${when(committed_at)}`, actorLinks(actor))));
}

/**
 * @param {import("./reports.js").Head} head
 * @param {api.Posting} posting
 */
function postingRow(head, { account, amount, currency = "" }) {
  const credit = amount.startsWith("-");
  const text = money(amount.replace("-", ""), currency);
  return el("tr", "posting", el("td", "wide"),
    el("td", credit ? "credited" : "", account === "numbered" ? account : el("a", { href: statementAddress(head, account, currency) }, account)),
    el("td", "n", !credit && text), el("td", "n", credit && text), el("td", "code", currency));
}
