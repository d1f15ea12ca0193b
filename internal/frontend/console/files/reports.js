// Shows the trial balance, the income statement and the balance sheet. Every amount and every total
// is the API's.

import { url, withQuery } from "./api.js";
import { el } from "./dom.js";
import { capital, money } from "./format.js";
import { isBanks, plainUnits } from "./summary.js";

/** @typedef {{from?: string, to: string, known_at: string, year_from?: string}} Head */

/**
 * Returns the address of an account's statement with exactly the payments of a report.
 * @param {Head} head
 * @param {string} account
 * @param {string} currency
 */
export const statementAddress = ({ from, to, known_at }, account, currency) =>
  withQuery(url`#/accounts/${account}`, { by: "effective", from, to, known_at, currency: isBanks(account) ? currency || plainUnits : "" });

/** What follows the name of a line, by its kind. */
const remarks = new Map([["group", "customers"], ["overdrawn", "overdrawn customers"], ["subtotal", "subtotal"]]);

/** @param {{kind: string}} line */
const rowClass = ({ kind }) => (kind === "subtotal" ? kind : "");

/** The lines of one currency in a report, and the pages behind their figures. */
export class Figures {
  /**
   * @param {Head} head
   * @param {string | null} groups the patterns that the report was asked with
   * @param {string} [currency]
   */
  constructor(head, groups, currency = "") {
    this.head = head;
    this.groups = groups;
    this.currency = currency;
  }

  /** @param {{name: string, kind: string}} line */
  #address({ name, kind }) {
    const { from, to, known_at, year_from } = this.head;
    const group = { name, currency: this.currency, from, to, known_at, groups: this.groups };
    if (kind === "group") return withQuery("#/books/group", group);
    if (kind === "overdrawn") return withQuery("#/books/group", { ...group, overdrawn: "true" });
    if (kind === (year_from ? "year_earnings" : "earnings")) return withQuery("#/books/income-statement", { from: year_from, to, known_at });
    return kind === "company" || kind === "customer" ? statementAddress(this.head, name, this.currency) : "";
  }

  /** @param {{name: string, kind: string}} line */
  name(line) {
    const href = this.#address(line);
    const text = ["earnings", "year_earnings", "in_transit"].includes(line.kind) ? capital(line.name) : line.name;
    const remark = remarks.get(line.kind);
    return [href ? el("a", { href }, text) : text, remark && el("span", "soft", ` ${remark}`)];
  }

  /**
   * Returns an amount that links to the same page as its line's name, which is the keyboard's stop.
   * @param {{name: string, kind: string}} line
   * @param {string} amount
   */
  amount(line, amount) {
    const href = this.#address(line);
    return href ? el("a", { href, class: "figure", tabindex: -1 }, money(amount, this.currency)) : money(amount, this.currency);
  }
}

/** @type {[keyof api.TrialSums, string][]} the columns and their classes; a phone shows the closing balance */
const trialColumns = [
  ["opening_debit", "n wide"], ["opening_credit", "n wide"], ["debits", "n wide"], ["credits", "n wide"], ["closing_debit", "n"], ["closing_credit", "n"],
];

/** @type {Record<string, string>} */
export const typeTitles = { asset: "Assets", liability: "Liabilities", equity: "Equity", revenue: "Revenue", expense: "Expenses", unclassified: "Unclassified" };

/**
 * Creates a table with the columns of a trial balance.
 * @param {Figures} figures
 * @param {api.TrialLine[]} lines
 * @param {api.TrialSums} [total] with a total, the lines are listed under their types
 */
export function trialTable(figures, lines, total) {
  /** @param {api.TrialSums} sums */
  const movements = ({ debits, credits }) => el("small", "thin", `Debits ${money(debits, figures.currency)}, credits\u00a0${money(credits, figures.currency)}`);
  return el("div", "scroll", el("table", "report trial",
    el("thead", {},
      el("tr", "spans", el("th"), el("th", { class: "n wide", colspan: 2 }, "Opening balance"), el("th", { class: "n wide", colspan: 2 }, "In the period"),
        el("th", { class: "n", colspan: 2 }, "Closing balance")),
      el("tr", {}, el("th", {}, "Account"), trialColumns.map(([, classes], i) => el("th", classes, i % 2 ? "Credit" : "Debit")))),
    el("tbody", {}, lines.map((line, i) => [
      total && (i === 0 || line.type !== lines[i - 1].type) && sectionRow(typeTitles[line.type], 3),
      el("tr", rowClass(line), el("td", {}, figures.name(line), movements(line)),
        trialColumns.map(([field, classes]) => el("td", classes, line[field] !== "0" && figures.amount(line, line[field])))),
    ])),
    total && el("tfoot", {}, el("tr", {}, el("td", {}, "Total", movements(total)),
      trialColumns.map(([field, classes]) => el("td", classes, money(total[field], figures.currency)))))));
}

/** @param {string} title @param {number} colspan */
const sectionRow = (title, colspan) => el("tr", "section", el("th", { colspan, scope: "rowgroup" }, title));

/** @param {Figures} figures @param {string} label @param {string} amount */
const totalRow = (figures, label, amount) => el("tr", "total", el("td", {}, label), el("td", "n", money(amount, figures.currency)));

/**
 * @param {Figures} figures
 * @param {string} title
 * @param {api.ReportSection} section
 */
const sectionRows = (figures, title, { lines, total }) => el("tbody", {}, sectionRow(title, 2),
  lines.map((line) => el("tr", rowClass(line), el("td", {}, figures.name(line)), el("td", "n", figures.amount(line, line.amount)))),
  totalRow(figures, `Total ${title.toLowerCase()}`, total));

/**
 * Shows each currency of a report under its own title. Plain units come last.
 * @template {{currency?: string}} C
 * @param {Head & {currencies: C[]}} report
 * @param {string | null} groups
 * @param {(figures: Figures, c: C) => HTMLElement} show
 */
const byCurrency = (report, groups, show) => [...report.currencies].sort((a, b) => Number(!a.currency) - Number(!b.currency))
  .map((c) => el("section", "currency", el("h3", {}, c.currency ?? "Units"), show(new Figures(report, groups, c.currency), c)));

/**
 * @param {api.TrialBalance} report
 * @param {string | null} groups
 */
export const trialBalance = (report, groups) => byCurrency(report, groups, (figures, c) => trialTable(figures, c.lines, c.total));

/**
 * @param {api.IncomeStatement} report
 * @param {string | null} groups
 */
export const incomeStatement = (report, groups) => byCurrency(report, groups, (figures, c) =>
  el("table", "report short", sectionRows(figures, "Revenue", c.revenue), sectionRows(figures, "Expenses", c.expenses),
    el("tfoot", {}, totalRow(figures, "Net income", c.net_income))));

/**
 * @param {api.BalanceSheet} report
 * @param {string | null} groups
 */
export const balanceSheet = (report, groups) => byCurrency(report, groups, (figures, c) => {
  const unclassified = c.unclassified.lines.length > 0;
  return el("div", "two half sheet",
    el("table", "report", sectionRows(figures, "Assets", c.assets)),
    el("div", {},
      el("table", "report", sectionRows(figures, "Liabilities", c.liabilities), sectionRows(figures, "Equity", c.equity),
        unclassified && sectionRows(figures, "Unclassified", c.unclassified),
        el("tfoot", {}, totalRow(figures, unclassified ? "Liabilities, equity and unclassified" : "Liabilities and equity", c.claims))),
      el("p", "note soft", c.owed_gross && c.overdrawn
        ? `The liabilities include ${money(c.owed_gross, c.currency)} owed to customers, and the assets ${money(c.overdrawn, c.currency)} overdrawn.`
        : `The liabilities include ${money(c.owed_to_customers, c.currency)} owed to customers, net of overdrawn accounts.`)));
});
