// The overview: how the money moves today, how the servers are, and what needs attention.

import { openAccountDialog } from "./accounts.js";
import { asProblem, get, orNull } from "./api.js";
import { attentionCard } from "./attention.js";
import { button, card, dot, el, heading, update } from "./dom.js";
import { clock, day } from "./format.js";
import { openPayDialog } from "./pay.js";
import { inUse, searchHolds, searchPayments } from "./payments.js";
import { Servers } from "./servers.js";
import { may } from "./session.js";
import { holdRow, paymentRow } from "./summary.js";
import { dayChart, figure, liveChart, maxCurrencies, readTotals, TwoDays } from "./totals.js";
import { every, incomplete, PagedList, showPage } from "./view.js";

const maxLatest = 9;

/** @param {import("./view.js").View} view */
export async function overviewPage(view) {
  const { signal, query } = view;
  const servers = new Servers(signal);
  await servers.detectDemo();
  servers.element.open = servers.demo || query.has("servers");
  const money = new Money(signal);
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
    update(top, fresh ? heading("Your bank is ready.", "It has no payments yet.") : heading("Today", `${date}${money.compared ? " Compared with yesterday at this time." : ""}`));
    update(first, fresh && firstSteps());
    [first.hidden, money.element.hidden, lists.hidden] = [!fresh, fresh, fresh];
  };
  layOut();
  showPage(view, "Today", top, first, money.element, servers.element, lists);
  await Promise.all([
    every(1000, signal, () => servers.refresh()),
    every(servers.demo ? 1000 : 5000, signal, () => money.refresh()),
    every(2000, signal, () => attention.refresh(servers.status)),
    every(2000, signal, async () => {
      if (!inUse(body)) await latest.refresh();
      layOut();
    }),
  ]);
}

const owedTitle = () => el("h2", {}, el("a", { href: "#/books/balance-sheet" }, "Owed to customers"));

/** The three cards of amounts. They keep their last values while a cluster is unavailable, and say so. */
class Money {
  #volume = el("div", "card drawn", el("h2", {}, "Volume"));
  #fees = el("div", "card", el("h2", {}, "Fees"));
  #customers = el("div", "card", owedTitle());
  #note = el("p", { class: "note soft", role: "status" });
  element = el("div", {}, el("section", { class: "sums", "aria-label": "Money" }, this.#volume, this.#fees, this.#customers), this.#note);
  /** Whether yesterday had payments. */
  compared = false;
  /** @type {Map<string, [number, bigint][]>} the volume of each currency whenever it was read */
  #readings = new Map();
  /** @type {{at: number, balances: Map<string, bigint> | null} | undefined} */
  #yesterday;
  #signal;

  /** @param {AbortSignal} signal */
  constructor(signal) {
    this.#signal = signal;
  }

  async refresh() {
    try {
      const totals = await readTotals(1, "15m", this.#signal);
      const days = new TwoDays(totals.totals);
      const warning = incomplete(totals);
      this.compared = days.yesterday.length > 0;
      this.#showFlow(days, !warning);
      update(this.#note, warning && dot("warn", warning));
      if (!totals.silent?.length) await this.#showCustomers(days);
    } catch (error) {
      update(this.#note, dot("warn", `These amounts are not up to date: ${asProblem(error).message}`));
    }
  }

  /**
   * @param {TwoDays} days
   * @param {boolean} complete
   */
  #showFlow(days, complete) {
    const currencies = days.currencies.length ? days.currencies.slice(0, maxCurrencies) : [""];
    /** @param {"volume" | "fees"} field */
    const figures = (field) => currencies.map((currency) => {
      const [today, yesterday] = days.compare(field, currency);
      return figure(today, currency, yesterday);
    });
    const [main] = currencies;
    const readings = this.#readings.get(main) ?? [];
    if (days.young && complete) this.#readings.set(main, [...readings, [days.now, days.compare("volume", main)[0]]]);
    const live = days.young && this.#readings.get(main);
    update(this.#volume, el("h2", {}, "Volume"), figures("volume"), live ? liveChart(live, main) : dayChart(days, main));
    update(this.#fees, el("h2", {}, "Fees"), figures("fees"));
  }

  /** @param {TwoDays} days */
  async #showCustomers(days) {
    const now = await this.#owed("");
    if (this.compared && days.then - (this.#yesterday?.at ?? 0) > 5 * 60_000) {
      // A bank that has not finished its upgrade cannot read its own accounts in the past.
      const balances = await orNull(this.#owed(new Date(days.then).toISOString()));
      this.#yesterday = { at: days.then, balances };
    }
    const then = this.#yesterday?.balances;
    const currencies = [...new Set([...days.currencies, ...now.keys()])].slice(0, days.currencies.length ? Math.min(days.currencies.length, maxCurrencies) : maxCurrencies);
    update(this.#customers, owedTitle(), currencies.map((code) => figure(now.get(code) ?? 0n, code, then ? then.get(code) ?? 0n : undefined)));
  }

  /**
   * Returns what the company owes its customers in each currency.
   * @param {string} at a moment in the past, or "" for now
   */
  async #owed(at) {
    const { balances } = await get("/console/owed", { query: { at }, signal: this.#signal });
    return new Map(Object.entries(balances).map(([code, amount]) => [code, BigInt(amount)]));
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
