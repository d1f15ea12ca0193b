// Shows the trial balance, the income statement and the balance sheet. Every amount and every total
// is the API's.

import { url, withQuery } from "./api.js";
import { el } from "./dom.js";
import { capital, money } from "./format.js";
import { isBanks, plainUnits } from "./summary.js";

/** @typedef {{from?: string, to: string, known_at: string, year_from?: string}} Head */
/** @typedef {Partial<Record<"report" | "group" | "groups" | "year_start" | "subtotals" | "gross", string | null>>} Options as in a page's address */
/** @typedef {{name: string, kind: string, type?: string}} Line */

/** @param {string} day YYYY-MM-DD */
const dayBefore = (day) => new Date(Date.parse(day) - 86_400_000).toISOString().slice(0, 10);

/**
 * Returns the address of an account's statement with exactly the payments of a report.
 * @param {Head} head
 * @param {string} account
 * @param {string} currency
 */
export const statementAddress = ({ from, to, known_at }, account, currency) =>
  withQuery(url`#/accounts/${account}`, { by: "effective", from, to, known_at, currency: isBanks(account) ? currency || plainUnits : "" });

/** What follows the name of a line, by its kind. */
const remarks = new Map([["group", "customers"], ["overdrawn", "overdrawn customers"], ["overpaid", "overpaid accounts"], ["subtotal", "subtotal"]]);

/** @param {{kind: string}} line */
const rowClass = ({ kind }) => (kind === "subtotal" ? kind : "");

/** The lines of one currency in a report, and the pages behind their figures. */
export class Figures {
  /**
   * @param {Head} head
   * @param {Options | null} options that the report was asked with; null on the page behind the figures, where they are no links
   * @param {string} [currency]
   */
  constructor(head, options, currency = "") {
    this.head = head;
    this.options = options;
    this.currency = currency;
  }

  /**
   * Returns the page that has the same figure, or "".
   * @param {Line} line
   * @param {string} column of a trial balance
   */
  #address({ name, kind, type }, column = "") {
    if (!this.options) return "";
    const { from, to, known_at, year_from } = this.head;
    const group = { name, currency: this.currency, from, to, known_at, ...this.options };
    /** @param {string | undefined} first @param {string} last */
    const income = (first, last) => withQuery("#/books/income-statement", { from: first, to: last, known_at });
    if (kind === "group") return withQuery("#/books/group", { ...group, account_type: type, overdrawn: this.options.gross && String(type === "asset") });
    if (kind === "overdrawn") return withQuery("#/books/group", { ...group, account_type: "liability", overdrawn: "true" });
    if (kind === "overpaid") return withQuery("#/books/group", { ...group, account_type: "asset", overdrawn: "false" });
    if (kind === "earnings") return income(undefined, year_from ? dayBefore(year_from) : to);
    if (kind === "year_earnings") return income(year_from, to);
    // These balances begin at zero in each financial year, unlike those of a statement.
    const restarts = year_from && kind === "company" && (type === "revenue" || type === "expense");
    if (restarts && column.startsWith("closing")) return income(year_from, to);
    if (restarts && column.startsWith("opening") && from) return income(year_from, dayBefore(from));
    return kind === "company" || kind === "customer" ? withQuery(statementAddress(this.head, name, this.currency), this.options) : "";
  }

  /** @param {Line} line */
  name(line) {
    const href = this.#address(line);
    const text = ["earnings", "year_earnings", "in_transit"].includes(line.kind) ? capital(line.name) : line.name;
    const remark = remarks.get(line.kind);
    return [href ? el("a", { href }, text) : text, remark && el("span", "soft", ` ${remark}`)];
  }

  /**
   * Returns an amount with its link. The keyboard skips it if the line's name leads to the same page.
   * @param {Line} line
   * @param {string} amount
   * @param {string} [column]
   */
  amount(line, amount, column) {
    const href = this.#address(line, column);
    const text = money(amount, this.currency);
    return href ? el("a", { href, class: "figure", tabindex: href === this.#address(line) && -1 }, text) : text;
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
        trialColumns.map(([field, classes]) => el("td", classes, line[field] !== "0" && figures.amount(line, line[field], field)))),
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
 * @param {string} [type] of its accounts, if it can have groups
 */
const sectionRows = (figures, title, { lines, total }, type) => el("tbody", {}, sectionRow(title, 2),
  lines.map((line) => ({ ...line, type })).map((line) => el("tr", rowClass(line), el("td", {}, figures.name(line)), el("td", "n", figures.amount(line, line.amount)))),
  totalRow(figures, `Total ${title.toLowerCase()}`, total));

/**
 * Shows each currency of a report under its own title. Plain units come last.
 * @template {{currency?: string}} C
 * @param {Head & {currencies: C[]}} report
 * @param {Options} options
 * @param {(figures: Figures, c: C) => HTMLElement} show
 */
const byCurrency = (report, options, show) => [...report.currencies].sort((a, b) => Number(!a.currency) - Number(!b.currency))
  .map((c) => el("section", "currency", el("h3", {}, c.currency ?? "Units"), show(new Figures(report, options, c.currency), c)));

/**
 * @param {api.TrialBalance} report
 * @param {Options} options
 */
export const trialBalance = (report, options) => byCurrency(report, options, (figures, c) => trialTable(figures, c.lines, c.total));

/**
 * @param {api.IncomeStatement} report
 * @param {Options} options
 */
export const incomeStatement = (report, options) => byCurrency(report, options, (figures, c) =>
  el("table", "report short", sectionRows(figures, "Revenue", c.revenue), sectionRows(figures, "Expenses", c.expenses),
    el("tfoot", {}, totalRow(figures, "Net income", c.net_income))));

/**
 * @param {api.BalanceSheet} report
 * @param {Options} options
 */
export const balanceSheet = (report, options) => byCurrency(report, options, (figures, c) => {
  const unclassified = c.unclassified.lines.length > 0;
  return el("div", "two half sheet",
    el("table", "report", sectionRows(figures, "Assets", c.assets, "asset")),
    el("div", {},
      el("table", "report", sectionRows(figures, "Liabilities", c.liabilities, "liability"), sectionRows(figures, "Equity", c.equity),
        unclassified && sectionRows(figures, "Unclassified", c.unclassified),
        el("tfoot", {}, totalRow(figures, unclassified ? "Liabilities, equity and unclassified" : "Liabilities and equity", c.claims))),
      el("p", "note soft", c.owed_gross && c.overdrawn
        ? `The liabilities include ${money(c.owed_gross, c.currency)} owed to customers, and the assets ${money(c.overdrawn, c.currency)} overdrawn.`
        : `The liabilities include ${money(c.owed_to_customers, c.currency)} owed to customers, net of overdrawn accounts.`)));
});
