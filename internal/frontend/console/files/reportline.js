// Repeats a report's figure on the page that it leads to, as the total of that page's lines. The page's
// address names the report, which is read again with the same moment and options.

import { get } from "./api.js";
import { card, el, headline, update } from "./dom.js";
import { date } from "./format.js";
import { covered } from "./periods.js";
import { Figures, trialTable } from "./reports.js";
import { PagedList } from "./view.js";

/** @typedef {{name: string, kind: string, currency: string, type?: string}} Wanted its type chooses between two lines of one group. */

const titles = new Map([["trial-balance", "the trial balance"], ["income-statement", "the income statement"], ["balance-sheet", "the balance sheet"], ["group", "its group"]]);

/**
 * Returns a card with a line of the report in the page's address, or null if the address names none.
 * @param {import("./view.js").View} view
 * @param {Wanted} wanted
 */
export function reportLineCard({ query, signal }, wanted) {
  const title = titles.get(query.get("report") ?? "");
  if (!title) return null;
  const body = el("div");
  /** @type {PagedList<HTMLElement>} */
  const list = new PagedList({
    empty: "The report has no such line.",
    read: (after) => readLine(query, wanted, after, signal),
    show: (figures) => { update(body, figures); },
  });
  void list.load();
  return card(`Total in ${title}`, null, list.note, body, list.more);
}

/**
 * @param {URLSearchParams} address
 * @param {Wanted} wanted
 * @param {string} after the page of a group on which to look
 * @param {AbortSignal} signal
 * @returns {Promise<import("./view.js").Page<HTMLElement>>}
 */
async function readLine(address, { name, kind, currency, type }, after, signal) {
  const [report, from, to, known_at, groups, year_start] = ["report", "from", "to", "known_at", "groups", "year_start"].map((parameter) => address.get(parameter));
  const period = { from, to, known_at, groups };
  const query = { ...period, year_start };
  /** @param {{currency?: string}} item */
  const inCurrency = (item) => (item.currency ?? "") === currency;
  /** @param {{name: string, kind: string, type?: string}} line */
  const isWanted = (line) => line.name === name && line.kind === kind && (!type || line.type === type);
  /** @param {import("./reports.js").Head} head @param {api.TrialLine[]} lines */
  const table = (head, lines) => lines.filter(isWanted).map((line) => el("div", {}, el("p", "soft lead", covered(head)), trialTable(new Figures(head, null, currency), [line])));
  /** @param {api.ReportSection} section @param {string} ofLines their type */
  const typed = (section, ofLines) => ({ ...section, lines: section.lines.map((line) => ({ ...line, type: ofLines })) });
  /** @param {string} when @param {api.ReportSection[]} sections */
  const amount = (when, sections) => sections.flatMap((section) => section.lines).filter(isWanted).map((line) => headline(line.amount, currency, el("small", {}, when)));

  if (report === "group") {
    const page = await get("/v1/books/group", { query: { ...period, name: address.get("group"), after, limit: 256 }, signal });
    const items = table(page, page.lines.filter(inCurrency));
    return { items, next: items.length ? "" : page.next };
  }
  if (report === "trial-balance") {
    const trial = await get("/v1/books/trial-balance", { query, signal });
    return { items: table(trial, trial.currencies.find(inCurrency)?.lines ?? []) };
  }
  if (report === "income-statement") {
    const income = await get("/v1/books/income-statement", { query, signal });
    return { items: amount(covered(income), income.currencies.filter(inCurrency).flatMap((c) => [c.revenue, c.expenses])) };
  }
  const sheet = await get("/v1/books/balance-sheet", { query: { ...query, gross: address.get("gross") === "true" }, signal });
  return { items: amount(`At the end of ${date(sheet.to)}`, sheet.currencies.filter(inCurrency).flatMap((c) => [typed(c.assets, "asset"), typed(c.liabilities, "liability"), c.equity, c.unclassified])) };
}
