// The overview: how the money moves today, how the servers are, and what needs attention.

import { openAccountDialog } from "./accounts.js";
import { asProblem, get, orNull } from "./api.js";
import { attentionCard } from "./attention.js";
import { button, card, columns, dot, el, heading, largeAmount, update } from "./dom.js";
import { clock, day, money } from "./format.js";
import { openPayDialog } from "./pay.js";
import { inUse, searchHolds, searchPayments } from "./payments.js";
import { typeTitles } from "./reports.js";
import { Servers } from "./servers.js";
import { may } from "./session.js";
import { holdRow, paymentRow } from "./summary.js";
import { dayChart, figure, isYoung, liveChart, maxCurrencies } from "./totals.js";
import { every, incomplete, PagedList, showPage } from "./view.js";

const maxLatest = 9;

/** @param {import("./view.js").View} view */
export async function overviewPage(view) {
  const { signal, query } = view;
  const servers = new Servers(signal);
  await servers.detectDemo();
  servers.element.open = servers.demo || query.has("servers");
  const amounts = new Money(signal);
  const attention = attentionCard(signal);
  const [top, first, body] = [el("div"), el("div", { hidden: true }), el("tbody")];
  const latest = new PagedList({
    empty: "No payments yet.",
    async read() {
      const [payments, holds] = await Promise.all([searchPayments({ limit: maxLatest }, "", signal), searchHolds({ limit: maxLatest }, "", signal)]);
      fresh = !servers.demo && !payments.items.length && !payments.next && !payments.warning;
      const rows = [
        ...payments.items.map((t) => ({ time: t.committed_at, row: paymentRow(t) })),
        ...holds.items.filter((h) => h.status === "held").map((h) => ({ time: h.placed_at, row: holdRow(h) })),
      ].sort((a, b) => Date.parse(b.time ?? "9999") - Date.parse(a.time ?? "9999"));
      return { items: rows.slice(0, maxLatest).map(({ row }) => row), warning: payments.warning };
    },
    show: (rows) => { update(body, rows); },
  });
  const lists = el("div", "two", attention.element, card("Latest payments", null, latest.note, el("table", {}, body), el("a", { class: "more", href: "#/transfers" }, "All payments")));
  let fresh = false;
  const layOut = () => {
    const now = new Date();
    const date = `${now.toLocaleDateString("en-GB", { weekday: "long" })}, ${day(now)}, ${clock(now)}.`;
    update(top, fresh ? heading("Your bank is ready.", "It has no payments yet.") : heading("Today", `${date}${amounts.compared ? " Compared with yesterday at this time." : ""}`));
    update(first, fresh && firstSteps());
    [first.hidden, amounts.element.hidden, lists.hidden] = [!fresh, fresh, fresh];
  };
  layOut();
  showPage(view, "Today", top, first, amounts.element, servers.element, lists);
  await Promise.all([
    every(1000, signal, () => servers.refresh()),
    every(servers.demo ? 1000 : 5000, signal, () => amounts.refresh()),
    // The servers add up all accounts for this one.
    every(servers.demo ? 1000 : 15_000, signal, () => amounts.refreshOwed()),
    every(2000, signal, () => attention.refresh(servers.status)),
    every(2000, signal, async () => {
      if (!inUse(body)) await latest.refresh();
      layOut();
    }),
  ]);
}

/** @param {boolean} net */
const owedTitle = (net) => el("h2", {}, el("a", { href: net ? "#/books/balance-sheet" : "#/books/balance-sheet?gross=true" }, "Owed to customers", net && ", net"));

/** @type {api.Activity} */
const noActivity = { currency: "", volume: { amount: "0", change: "0" }, fees: { amount: "0", change: "0" }, to_company: {}, from_company: {} };

/** @param {api.Activity} activity */
const hasCompanyActivity = ({ to_company, from_company }) => [...Object.values(to_company), ...Object.values(from_company)].some((amount) => amount !== "0");

/** The cards of amounts. They keep their last values while a cluster is unavailable, and say so. */
class Money {
  #volume = el("div", "card drawn", el("h2", {}, "Volume"));
  #fees = el("div", "card", el("h2", {}, "Fees"));
  #customers = el("div", "card", owedTitle(false));
  #company = el("div", { class: "card whole", hidden: true });
  #note = el("p", { class: "note soft", role: "status" });
  element = el("div", {}, el("section", { class: "sums", "aria-label": "Money" }, this.#volume, this.#fees, this.#customers, this.#company), this.#note);
  /** Whether yesterday had payments. */
  compared = false;
  /** @type {string[]} those with payments, busiest first */
  #currencies = [];
  /** @type {Map<string, [number, bigint][]>} the volume of each currency whenever it was read */
  #readings = new Map();
  /** @type {api.Owed | undefined} */
  #owed;
  #owedIsStale = false;
  /** @type {{at: number, owed: api.Owed | null} | undefined} */
  #yesterday;
  #signal;

  /** @param {AbortSignal} signal */
  constructor(signal) {
    this.#signal = signal;
  }

  async refresh() {
    try {
      const today = await get("/console/today", { query: { time_zone: Intl.DateTimeFormat().resolvedOptions().timeZone }, signal: this.#signal });
      const warning = incomplete(today);
      const shown = today.currencies.slice(0, maxCurrencies);
      this.compared = today.compared;
      this.#currencies = today.currencies.filter((a) => shown.includes(a) || hasCompanyActivity(a)).map(({ currency }) => currency);
      this.#showFlow(shown.length ? shown : [noActivity], !warning);
      this.#showCompany(today.currencies);
      update(this.#note, warning && dot("warn", warning));
      if (this.compared && !today.silent?.length) await this.#readYesterday();
      this.#showOwed();
    } catch (error) {
      update(this.#note, dot("warn", `These amounts are not up to date: ${asProblem(error).message}`));
    }
  }

  async refreshOwed() {
    try {
      this.#owed = await get("/console/owed", { signal: this.#signal });
      this.#owedIsStale = false;
    } catch {
      this.#owedIsStale = true;
    }
    this.#showOwed();
  }

  async #readYesterday() {
    const at = new Date().setDate(new Date().getDate() - 1);
    if (at - (this.#yesterday?.at ?? 0) < 5 * 60_000) return;
    // A bank that has not finished its upgrade cannot read its own accounts in the past.
    const owed = await orNull(get("/console/owed", { query: { at: new Date(at).toISOString() }, signal: this.#signal }));
    this.#yesterday = { at, owed };
  }

  /**
   * @param {api.Activity[]} activities
   * @param {boolean} complete
   */
  #showFlow(activities, complete) {
    /** @param {"volume" | "fees"} field */
    const figures = (field) => activities.map((a) => figure(a[field].amount, a.currency, this.compared ? BigInt(a[field].change) : undefined));
    const [main] = activities;
    const readings = this.#readings.get(main.currency) ?? [];
    if (isYoung(main) && complete) this.#readings.set(main.currency, [...readings, [Date.now(), BigInt(main.volume.amount)]]);
    const live = isYoung(main) && this.#readings.get(main.currency);
    update(this.#volume, el("h2", {}, "Volume"), figures("volume"), live ? liveChart(live, main.currency) : dayChart(main));
    update(this.#fees, el("h2", {}, "Fees"), figures("fees"));
  }

  /** @param {api.Activity[]} activities */
  #showCompany(activities) {
    const rows = activities.flatMap(({ currency, to_company, from_company }) => Object.entries(typeTitles)
      .filter(([type]) => type in to_company && (to_company[type] !== "0" || from_company[type] !== "0"))
      .map(([type, title]) => el("tr", {}, el("td", {}, title),
        el("td", "n", money(to_company[type], currency)), el("td", "n", money(from_company[type], currency)), el("td", "code", currency))));
    this.#company.hidden = rows.length === 0;
    update(this.#company, el("div", "scroll", el("table", {},
      columns(["Company accounts"], ["From customers", "n"], ["To customers", "n"], ["", "code"]), el("tbody", {}, rows))));
  }

  #showOwed() {
    const { balances = {}, gross } = this.#owed ?? {};
    const then = this.#yesterday?.owed?.balances;
    const currencies = this.#currencies.length ? this.#currencies : Object.keys(gross ?? balances).slice(0, maxCurrencies);
    const figures = currencies.map((code) => {
      const { owed = "0", overdrawn = "0" } = gross ? gross[code] ?? {} : { owed: balances[code] };
      const list = code ? `#/accounts?overdrawn=true&currency=${code}` : "#/books/balance-sheet?gross=true"; // it has the numbered accounts
      return el("p", "sum", largeAmount(money(owed, code)), el("abbr", {}, code),
        overdrawn !== "0" && el("small", {}, el("a", { href: list }, `${money(overdrawn, code)} overdrawn`)),
        then && el("small", {}, `${money(then[code] ?? "0", code)} net yesterday`));
    });
    update(this.#customers, owedTitle(!!this.#owed && !gross), this.#owed && figures, this.#owedIsStale && dot("warn", "Not up to date"));
  }
}

function firstSteps() {
  /** @param {string} title @param {import("./dom.js").Child} text @param {string} command @param {HTMLElement | false} action */
  const step = (title, text, command, action) => el("li", {}, el("b", {}, title), el("p", {}, text), el("pre", {}, command), action);
  return card("Make your first payment", null, el("ol", "steps",
    step("Open two accounts", "Give each one a name and a currency.", "raftbank account open mia:eur\nraftbank account open bakery:eur",
      may("accounts") && button("first-account", "Open an account", () => { openAccountDialog(); }, { class: "main" })),
    step("Pay money in", [el("code", {}, "@world"), " stands for everything outside the bank."], "raftbank transfer @world mia:eur 50.00",
      may("accounts") && button("first-top-up", "Pay in", () => { openPayDialog({ from: "@world" }); })),
    step("Pay", "The payment and its fee are applied together, or not at all.", "raftbank transfer mia:eur bakery:eur 6.83 + bakery:eur @fees 0.13",
      may("transfer") && button("first-payment", "Move money", openPayDialog))));
}
