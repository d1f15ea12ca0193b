// The overview's amounts. overview.go adds them up, and decides which figures a bank has.

import { asProblem, get, orNull, withQuery } from "./api.js";
import { Chart } from "./chart.js";
import { dot, el, headline, update } from "./dom.js";
import { abs, clock, day, midnight, money } from "./format.js";
import { typeTitles } from "./reports.js";
import { amountCells, plainUnits } from "./summary.js";
import { incomplete } from "./view.js";

/** How many of the figures have a chart. */
const maxCharts = 2;

/** How many readings a live chart keeps. The demo has one every second. */
const maxReadings = 600;

const livePeriod = `The charts cover the time that this page has been open, up to ${maxReadings / 60} minutes.`;

/**
 * @param {string} first the date of the first bar
 * @param {string} zone
 */
const dailyPeriod = (first, zone) => [
  `${day(midnight(first))} to today, ${clock(Date.now())}, by commit time in ${zone}. `,
  "Imported payments count on the day of their import; ", el("a", { href: "#/books" }, "the books"), " go by effective date.",
];

const meanings = {
  volume: { title: "Volume", definition: "Paid by customers to each other, less refunds." },
  fees: { title: "Fees", definition: "Paid by customers to @fees, less what came back." },
  revenue: { title: "Revenue", definition: "Paid by customers to revenue accounts, less what came back. The income statement can differ." },
  top_ups: { title: "Money in", definition: "Received by customers from asset accounts: top-ups and returned payouts. Nothing is deducted." },
};

/** The cards of one currency. They keep their last values while a cluster is unavailable, and say so. */
export class Totals {
  #heading = el("div");
  #period = el("p");
  #tabs = el("nav", { class: "tabs", "aria-label": "Currency", hidden: true });
  #charts = el("div", "totals");
  #others = el("div", "totals");
  #note = el("p", { class: "note soft", role: "status" });
  element = el("section", { class: "overview", "aria-label": "Money" }, el("div", "top", this.#heading, this.#tabs), this.#note, this.#charts, this.#others);
  /** @type {api.Activities | undefined} */
  #activities;
  /** @type {Map<string, ChartCard>} by currency and figure */
  #cards = new Map();
  /** Why the figures are incomplete or old. Each card repeats it, since a phone shows only one. */
  #warning = "";
  #owed;
  #view;
  #live;

  /**
   * @param {import("./view.js").View} view
   * @param {boolean} live charts the totals as the page reads them, for a bank that is only minutes old
   */
  constructor(view, live) {
    this.#view = view;
    this.#live = live;
    this.#owed = new Owed(view.signal);
    this.#heading.append(live ? el("h2", {}, "Running totals") : el("h1", {}, "Last 30 days"), this.#period);
  }

  async refresh() {
    const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
    try {
      this.#activities = await get("/console/activity", { query: { time_zone: zone }, signal: this.#view.signal });
    } catch (error) {
      update(this.#note, dot("warn", `These amounts are not up to date: ${asProblem(error).message}`));
      this.#warning = "Not up to date";
      for (const card of this.#cards.values()) card.warn(this.#warning);
      this.#showOthers();
      return;
    }
    const { days, currencies, silent } = this.#activities;
    const warning = incomplete(this.#activities);
    this.#warning = warning && "Incomplete";
    update(this.#period, this.#live ? livePeriod : dailyPeriod(days[0], zone));
    update(this.#note, warning && dot("warn", warning));
    this.#showCharts(days, !warning);
    this.#showOthers();
    if (silent?.length || !currencies.some(({ figures }) => figures.some((figure) => figure.change))) return;
    await this.#owed.readYesterday();
    this.#showOthers();
  }

  async refreshOwed() {
    await this.#owed.read();
    this.#showOthers();
  }

  /** Returns the currencies that have moved or are owed, and the activity of the one that is shown. */
  #selection() {
    const active = this.#activities?.currencies ?? [];
    // A bank can start with numbered accounts in units that it never uses.
    const owed = this.#owed.currencies().filter((code) => code || !active.length);
    const all = [...new Set([...active.map((a) => a.currency), ...owed])];
    const currency = all.find((code) => (code || plainUnits) === this.#view.query.get("currency")) ?? all.at(0) ?? "";
    /** @type {api.Activity} */
    const idle = { currency, figures: [], to_company: {}, from_company: {} };
    return { all, shown: active.find((a) => a.currency === currency) ?? idle };
  }

  /**
   * @param {string[]} days
   * @param {boolean} complete
   */
  #showCharts(days, complete) {
    const { currency, figures } = this.#selection().shown;
    const elements = figures.slice(0, maxCharts).map((figure) => {
      const key = `${currency} ${figure.name}`;
      const card = this.#cards.get(key) ?? new ChartCard(figure.name, currency);
      this.#cards.set(key, card);
      if (this.#live) card.showLive(figure, complete);
      else card.showDays(figure, days);
      card.warn(this.#warning);
      return card.element;
    });
    update(this.#charts, elements);
  }

  #showOthers() {
    const { all, shown } = this.#selection();
    const { currency, figures } = shown;
    this.#tabs.hidden = all.length < 2;
    update(this.#tabs, all.map((code) =>
      el("a", { href: withQuery("#/", { currency: code || plainUnits }), "aria-current": code === currency && "page" }, code || "Units")));
    update(this.#others,
      figures.slice(maxCharts).map((figure) => el("div", "card", el("h2", {}, meanings[figure.name].title),
        headline(figure.total, currency), mark(this.#warning), el("p", "soft", meanings[figure.name].definition))),
      this.#activities && this.#owed.card(currency), companyCard(shown, this.#warning));
  }
}

/** @param {string} warning */
const mark = (warning) => warning && dot("warn", warning);

/** A figure with its chart. */
class ChartCard {
  #total = el("div");
  #mark = el("div");
  #place = el("div", "drawing");
  element;
  /** @type {Chart | undefined} */
  #chart;
  /** @type {import("./chart.js").Point[]} */
  #readings = [];
  #title;
  #currency;

  /**
   * @param {api.Figure["name"]} name
   * @param {string} currency
   */
  constructor(name, currency) {
    const { title, definition } = meanings[name];
    this.#title = title;
    this.#currency = currency;
    this.element = el("div", "card charted", el("h2", {}, title), this.#total, this.#mark, this.#place, el("p", "soft", definition));
  }

  /** @param {string} warning or "" */
  warn(warning) {
    this.#mark.hidden = !warning;
    update(this.#mark, mark(warning));
  }

  /**
   * @param {api.Figure} figure
   * @param {string[]} days
   */
  showDays({ total, days: amounts, change }, days) {
    const last = days.length - 1;
    /** @type {import("./chart.js").Point[]} */
    const points = days.map((date, i) => ({ label: i === last ? "Committed today" : day(midnight(date), "short"), amount: amounts[i] }));
    points[last].remark = change && comparison(BigInt(change), this.#currency);
    this.#show(total, { name: `${this.#title} by day`, currency: this.#currency, shape: "bars", points });
  }

  /**
   * @param {api.Figure} figure
   * @param {boolean} complete a total that lacks a cluster would look like a drop
   */
  showLive({ total }, complete) {
    const now = Date.now();
    if (complete || !this.#readings.length) {
      this.#readings = [...this.#readings, { timeMs: now, label: clock(now, "seconds"), amount: total }].slice(-maxReadings);
    }
    this.#show(total, { name: `${this.#title}, live`, currency: this.#currency, shape: "steps", points: this.#readings });
  }

  /**
   * @param {string} total
   * @param {import("./chart.js").Series} series
   */
  #show(total, series) {
    update(this.#total, headline(total, this.#currency));
    if (this.#chart) {
      this.#chart.show(series);
      return;
    }
    this.#chart = new Chart(series);
    this.#place.append(this.#chart.element);
  }
}

/**
 * @param {bigint} change since yesterday at this time
 * @param {string} currency
 */
const comparison = (change, currency) =>
  `${change ? `${money(abs(change), currency)} ${change > 0n ? "more" : "less"} than` : "the same as"} yesterday by now`;

/**
 * Has one column of amounts, because a phone cannot fit two with nine decimal places.
 * @param {api.Activity} activity
 * @param {string} warning
 */
function companyCard({ currency, to_company, from_company }, warning) {
  /** @param {string} title @param {string} direction @param {string | undefined} amount */
  const row = (title, direction, amount = "0") =>
    (amount === "0" ? [] : [el("tr", {}, el("td", {}, title, " ", el("span", "soft", direction)), amountCells(amount, currency))]);
  const rows = Object.entries(typeTitles).flatMap(([type, title]) =>
    [...row(title, "received from customers", to_company[type]), ...row(title, "paid to customers", from_company[type])]);
  return rows.length > 0 && el("div", "card company", el("h2", {}, "Company accounts"), mark(warning), el("table", {}, el("tbody", {}, rows)));
}

/** What the company owes its customers. */
class Owed {
  /** @type {api.Owed | undefined} */
  #now;
  #isStale = false;
  /** @type {{at: number, owed: api.Owed | null} | undefined} */
  #yesterday;
  #signal;

  /** @param {AbortSignal} signal */
  constructor(signal) {
    this.#signal = signal;
  }

  async read() {
    const owed = await orNull(get("/console/owed", { signal: this.#signal }));
    this.#now = owed ?? this.#now;
    this.#isStale = !owed;
  }

  async readYesterday() {
    const at = new Date().setDate(new Date().getDate() - 1);
    if (at - (this.#yesterday?.at ?? 0) < 5 * 60_000) return;
    // A bank that has not finished its upgrade cannot read its own accounts in the past.
    const owed = await orNull(get("/console/owed", { query: { at: new Date(at).toISOString() }, signal: this.#signal }));
    this.#yesterday = { at, owed };
  }

  /** @param {string} currency */
  #amounts(currency) {
    const { owed = "0", overdrawn = "0" } = this.#now?.gross?.[currency] ?? {};
    return { owed, overdrawn, isZero: owed === "0" && overdrawn === "0" };
  }

  /** Returns the currencies in which customers have balances, with the unnamed one last. */
  currencies() {
    const codes = Object.keys(this.#now?.gross ?? {}).filter((code) => !this.#amounts(code).isZero);
    return codes.sort((a, b) => (a && b ? a.localeCompare(b) : b.length - a.length));
  }

  /** @param {string} currency */
  card(currency) {
    const { owed, overdrawn, isZero } = this.#amounts(currency);
    if (isZero && !this.#isStale) return false;
    const then = this.#yesterday?.owed?.balances;
    const sheet = "#/books/balance-sheet?gross=true";
    const list = currency ? `#/accounts?overdrawn=true&currency=${currency}` : sheet; // the sheet has the numbered accounts
    return el("div", "card", el("h2", {}, el("a", { href: sheet }, "Owed to customers")),
      this.#now && headline(owed, currency,
        overdrawn !== "0" && el("small", {}, el("a", { href: list }, `${money(overdrawn, currency)} ${this.#now.lends ? "lent or overdrawn" : "overdrawn"}`)),
        then && el("small", {}, `${money(then[currency] ?? "0", currency)} net yesterday`)),
      this.#isStale ? dot("warn", "Not up to date") : el("p", "soft", "The sum of their positive balances now."));
  }
}
