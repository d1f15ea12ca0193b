// The table of payments or holds, with one line for each. A narrow window shows the rows of
// summary.js instead, which have room for long texts.

import { dot, el, update } from "./dom.js";
import { reasonText, when } from "./format.js";
import { actorFilterLinks, amountCells, availableThen, effectiveNote, holdAddress, holdAmount, holdEnd, holdRow, holdTitle, paymentRow, shortName, stateMark, summarize, termsMark, titleOf, transferAddress, wasPlaced } from "./summary.js";

/**
 * @typedef {object} Line
 * @property {string | undefined} time
 * @property {string} address
 * @property {string} title
 * @property {string} payer
 * @property {string} payee
 * @property {api.Actor | undefined} actor
 * @property {import("./dom.js").Content[]} marks the status
 * @property {string} note follows the status
 * @property {string} amount
 * @property {string | undefined} currency
 */

const headers = ["Time", "Reference", "Payer", "Payee", "Actor", "Status"];

/** Returns the table, and a function that replaces what it shows. */
export function paymentTable() {
  const lines = el("tbody");
  const rows = el("tbody");
  const header = el("thead", {}, el("tr", {},
    headers.map((label) => el("th", { scope: "col" }, label)),
    el("th", { scope: "col", class: "n", colspan: 2 }, "Amount")));
  const element = el("div", { class: "payments", hidden: true }, el("table", "lines", header, lines), el("table", "rows", rows));
  lines.addEventListener("pointerover", offerWholeText);
  /**
   * @param {(api.Transfer | api.Hold)[]} items
   * @param {Record<string, string>} filters of the list, which a click on an actor keeps
   */
  const show = (items, filters) => {
    element.hidden = items.length === 0;
    update(lines, items.map((item) => tableRow("expires_at" in item ? holdLine(item) : paymentLine(item), filters)));
    update(rows, items.map((item) => ("expires_at" in item ? holdRow(item, filters) : paymentRow(item, filters))));
  };
  return { element, show };
}

/**
 * Gives a cell a tooltip if its text is cut off. The payment's page has every text in full.
 * @param {Event} event
 */
function offerWholeText({ target }) {
  const cell = target instanceof Element && target.closest("td");
  if (cell && cell.scrollWidth > cell.clientWidth) cell.title = cell.textContent;
}

/**
 * @param {Line} line
 * @param {Record<string, string>} filters
 */
function tableRow({ time, address, title, payer, payee, actor, marks, note, amount, currency }, filters) {
  return el("tr", {},
    el("td", "when", time && el("time", { datetime: time }, when(time))),
    el("td", "reference", el("a", { href: address }, title)),
    el("td", "party", payer),
    el("td", "party", payee),
    el("td", "actor", actor && actorFilterLinks(actor, filters)),
    el("td", "status", marks.flatMap((mark) => (mark ? [mark, " "] : [])), note && el("small", {}, note)),
    amountCells(amount, currency));
}

/**
 * @param {api.Transfer} transfer
 * @returns {Line}
 */
function paymentLine(transfer) {
  const { payers, payees, amount, currency } = summarize(transfer);
  const state = transfer.status === "aborted" ? refusalMark(transfer) : stateMark(transfer);
  const terms = termsMark(transfer);
  return {
    time: transfer.committed_at ?? transfer.refused_at,
    address: transferAddress(transfer),
    title: titleOf(transfer),
    payer: payers,
    payee: payees,
    actor: transfer.actor,
    marks: state || terms ? [state, terms] : [dot("", "committed")],
    note: fundsNote(transfer) || effectiveNote(transfer),
    amount,
    currency,
  };
}

/**
 * @param {api.Hold} hold
 * @returns {Line}
 */
function holdLine(hold) {
  const active = hold.status === "held";
  const state = wasPlaced(hold) ? dot(active ? "open" : "ended", holdEnd(hold)) : refusalMark(hold);
  return {
    time: hold.placed_at ?? hold.refused_at,
    address: holdAddress(hold),
    title: holdTitle(hold),
    payer: shortName(hold.from, hold.currency),
    payee: shortName(hold.to, hold.currency),
    actor: hold.actor,
    marks: [state],
    note: active ? `Expires ${when(hold.expires_at)}` : fundsNote(hold),
    amount: holdAmount(hold),
    currency: hold.currency,
  };
}

/** @param {api.Transfer | api.Hold} declined */
const refusalMark = ({ reason, status }) => dot("no", reasonText(reason) || status);

/** @param {api.Transfer | api.Hold} declined */
const fundsNote = (declined) => (declined.available ? `${availableThen(declined)} available` : "");
