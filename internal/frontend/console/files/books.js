// The company's books: reports for a period, the chart of accounts and the period lock.
//
// A report reads the bank's whole history. It is therefore read when the user asks, and never polled.

import { get, prepare, send, withQuery } from "./api.js";
import { groupsCard } from "./chartgroups.js";
import { chartCard } from "./chartofaccounts.js";
import { card, dot, el, fill, heading, update } from "./dom.js";
import { date, moment } from "./format.js";
import { journalTable } from "./journal.js";
import { lockButtons, lockCards, lockState } from "./lock.js";
import { covered, periodForm, periodOf } from "./periods.js";
import { reportLineCard } from "./reportline.js";
import { balanceSheet, Figures, incomeStatement, trialBalance, trialTable } from "./reports.js";
import { downloadButtons, every, PagedList, showPage } from "./view.js";

/** @typedef {import("./view.js").View} View */
/** @typedef {import("./reports.js").Head & {closed: boolean, time_zone: string}} Head */

/** The tabs, by the end of their address. Those of reports are also the ends of their routes. */
const tabs = new Map([
  ["trial-balance", "Trial balance"], ["income-statement", "Income statement"], ["balance-sheet", "Balance sheet"], ["journal", "Journal"],
  ["accounts", "Chart of accounts"], ["periods", "Periods"],
]);

/**
 * @param {View} view
 * @param {string} name of a tab, or "group"
 */
export async function booksPage(view, name) {
  const { query, signal } = view;
  if (name === "group") return groupPage(view);
  const tab = name || "trial-balance";
  const title = tabs.get(tab);
  if (!title) throw new URIError(`the books have no page ${name}`);
  let chart = await get("/v1/books", { signal });
  if (!query.get("from") && !query.get("to")) {
    for (const [end, day] of Object.entries(periodOf(chart.today, 1))) query.set(end, day);
  }
  const [top, menu, body] = [el("div"), el("nav", { class: "tabs", "aria-label": "Books" }), el("div")];
  const showMenu = () => {
    update(menu, [...tabs].map(([path, label]) => el("a", { href: withQuery(`#/books/${path}`, Object.fromEntries(query)), "aria-current": path === tab && "page" }, label)));
  };
  const showChart = () => {
    update(top, heading("Books", lockState(chart), lockButtons(() => chart)));
    if (tab === "accounts") update(body, chartCard(chart), groupsCard(chart));
    if (tab === "periods") update(body, lockCards(chart));
  };
  showMenu();
  showChart();
  showPage(view, title, top, menu, body);
  if (tab === "trial-balance" || tab === "income-statement" || tab === "balance-sheet" || tab === "journal") {
    const report = new Report(view, tab, chart.time_zone);
    const isSheet = tab === "balance-sheet";
    const form = periodForm(query, { today: chart.today, hasFrom: !isSheet, hasGroups: report.hasGroups, hasSums: tab !== "journal", hasGross: isSheet }, () => {
      showMenu();
      return report.load();
    });
    body.append(el("section", { class: "card", "aria-label": title }, form, report.elements));
    addEventListener("bankchange", () => void report.load(), { signal });
    void report.load();
  }
  await every(30_000, signal, async () => {
    chart = await get("/v1/books", { signal });
    showChart();
  });
}

/**
 * Says whether a report can still change, and which payments it has.
 * @param {Head} head
 */
const standing = ({ closed, time_zone, known_at }) =>
  [dot(closed ? "" : "open", closed ? "Closed: these amounts are final." : "Open: these amounts can still change."), ` Days in ${time_zone}. As known at ${moment(known_at)}.`];

/**
 * @param {URLSearchParams} query
 * @returns {import("./reports.js").Options}
 */
const optionsIn = (query) => Object.fromEntries(["groups", "year_start", "subtotals", "gross"].map((name) => [name, query.get(name) || null]));

/** One of the four reports, for the period in the page's address. */
class Report {
  #title = el("div");
  #tables = el("div", "stack");
  /** @type {Head | undefined} of what is shown */
  #head;
  /** @type {{from?: string | null, to?: string | null, known_at?: string | null}} the period that it was asked for */
  #period = {};
  /** @type {{groups?: string | null, year_start?: string | null, subtotals?: boolean}} the options that it was asked with */
  #options = {};
  #gross = false;
  #reading = new AbortController();
  #view;
  #name;
  #downloads;
  /** @type {PagedList<HTMLElement> | PagedList<api.JournalPayment>} */
  #list;

  /**
   * @param {View} view
   * @param {"trial-balance" | "income-statement" | "balance-sheet" | "journal"} name
   * @param {string} zone the bank's
   */
  constructor(view, name, zone) {
    this.#view = view;
    this.#name = name;
    this.hasGroups = name === "trial-balance" || name === "balance-sheet";
    this.#downloads = downloadButtons(() => this.#export(), { hint: `Download this report. Times are in ${zone}.`, hledger: name === "journal", zone });
    this.#downloads.hidden = true;
    this.#list = name === "journal" ? this.#journal() : this.#sums();
    this.elements = [el("div", "head wrap", this.#title, this.#downloads), this.#list.note, this.#tables, this.#list.more];
  }

  /** Reads the report, and cancels an earlier read. */
  load() {
    const { query } = this.#view;
    this.#reading.abort();
    this.#reading = new AbortController();
    this.#period = { from: this.#name === "balance-sheet" ? null : query.get("from"), to: query.get("to"), known_at: query.get("known_at") };
    this.#options = { groups: this.hasGroups ? query.get("groups") : null, year_start: query.get("year_start"), subtotals: query.get("subtotals") === "true" };
    this.#gross = query.get("gross") === "true";
    this.#head = undefined;
    this.#downloads.hidden = true;
    return this.#list.load();
  }

  /** Returns the request for a download. With the time of the report on the page, it has the same amounts. */
  #export() {
    const query = { ...this.#period, known_at: this.#head?.known_at };
    if (this.#name === "journal") return prepare("GET", "/v1/books/journal", { query });
    if (this.#name === "balance-sheet") return prepare("GET", "/v1/books/balance-sheet", { query: { ...query, ...this.#options, gross: this.#gross } });
    return prepare("GET", `/v1/books/${this.#name}`, { query: { ...query, ...this.#options } });
  }

  /**
   * @template {Head} T
   * @param {routes.Prepared<"GET", T>} request
   * @returns {Promise<T>}
   */
  async #read(request) {
    const response = await send(request, AbortSignal.any([this.#view.signal, this.#reading.signal]));
    this.#head = response;
    return response;
  }

  /** @param {import("./dom.js").Child} tables */
  #show(tables) {
    const head = this.#head;
    update(this.#title, head && [el("h2", {}, this.#name === "balance-sheet" ? `At the end of ${date(head.to)}` : covered(head)), el("p", "soft", standing(head))]);
    update(this.#tables, tables);
    this.#downloads.hidden = !head;
  }

  #sums() {
    const read = async () => {
      const options = { ...optionsIn(this.#view.query), report: this.#name };
      if (this.#name !== "balance-sheet") options.gross = null;
      const query = { ...this.#period, ...this.#options };
      if (this.#name === "trial-balance") return trialBalance(await this.#read(prepare("GET", "/v1/books/trial-balance", { query })), options);
      if (this.#name === "income-statement") return incomeStatement(await this.#read(prepare("GET", "/v1/books/income-statement", { query })), options);
      return balanceSheet(await this.#read(prepare("GET", "/v1/books/balance-sheet", { query: { ...query, gross: this.#gross } })), options);
    };
    /** @type {PagedList<HTMLElement>} a table for each currency */
    const list = new PagedList({
      empty: this.#name === "income-statement" ? "No revenue or expenses in this period." : "No account had money by then.",
      read: async () => ({ items: await read() }),
      show: (tables) => { this.#show(tables); },
    });
    return list;
  }

  #journal() {
    /** @type {PagedList<api.JournalPayment>} */
    const list = new PagedList({
      empty: "No payments in this period.",
      isMain: true,
      read: async (after) => {
        const page = await this.#read(prepare("GET", "/v1/books/journal", { query: { ...this.#period, after, limit: 50 } }));
        return { items: page.payments, next: page.next };
      },
      show: (payments) => { this.#show(this.#head && payments.length > 0 && journalTable(this.#head, payments)); },
    });
    return list;
  }
}

/**
 * Lists the accounts behind a group's figures.
 * @param {View} view
 */
async function groupPage(view) {
  const { query, signal } = view;
  const [name, currency, groups, type] = ["name", "currency", "groups", "account_type"].map((parameter) => query.get(parameter) ?? "");
  const period = { from: query.get("from"), to: query.get("to"), groups };
  const known_at = query.get("known_at");
  const overdrawn = query.get("overdrawn") === "true";
  const inCredit = query.get("overdrawn") === "false"; // the other line of a gross balance sheet
  const selection = { name, currency, ...period, overdrawn, in_credit: inCredit, account_type: type };
  const [sentence, state, table, downloads] = [el("span"), el("p", "soft lead"), el("div"), el("span")];
  /** @type {Head | undefined} */
  let head;
  /** @type {PagedList<api.TrialLine>} */
  const list = new PagedList({
    empty: overdrawn ? "No account of this group was overdrawn." : "No account of this group had money in this period.",
    atLeast: 20,
    isMain: true,
    async read(after) {
      const page = await get("/console/group", { query: { ...selection, known_at, after, limit: 100 }, signal });
      head = page;
      return { items: page.lines, next: page.next };
    },
    show(lines) {
      update(sentence, head && `${covered(head)}.`);
      update(state, head && standing(head));
      update(table, head && lines.length > 0 && trialTable(new Figures(head, { report: "group", group: name, groups }, currency), lines));
      const request = prepare("GET", "/console/group", { query: { ...selection, known_at: head?.known_at } });
      fill(downloads, head && downloadButtons(() => request, { hint: "Download all of these accounts.", zone: head.time_zone }));
    },
  });
  // In a group of assets, a debit balance is the normal one.
  const kind = type === "asset" ? (inCredit ? "overpaid" : "group") : (overdrawn ? "overdrawn" : "group");
  const title = `${kind === "overdrawn" ? "Overdrawn customers" : inCredit ? "Customers with a credit balance" : "Customers"} in ${name}`;
  const report = query.get("report") ?? (query.get("gross") ? "balance-sheet" : "trial-balance");
  const back = withQuery(`#/books/${report}`, { ...period, known_at, ...optionsIn(query) });
  showPage(view, `Group ${name}`, heading(title, sentence, el("a", { class: "button", href: back }, tabs.get(report))),
    reportLineCard(view, { name, kind, currency, type: kind === "group" ? type : "" }),
    card(`Accounts in ${currency || "units"}`, downloads, state, list.note, table, list.more));
  await list.load();
}
