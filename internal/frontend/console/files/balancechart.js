// The chart of an account's balance.

import { asProblem, get } from "./api.js";
import { Chart } from "./chart.js";
import { card, dot, el, fill, loading } from "./dom.js";
import { clock, counted, day, moment, when } from "./format.js";

/** How many lines the chart is drawn from. A balance for each day would cost a read of the history. */
const maxLines = 1000;

/** Pages can be short, as when most of an account's entries are about holds. */
const maxPages = 4;

/** A chart of a shorter time than this shows seconds. */
const briefMs = 10 * 60_000;

/** Precedes every entry. With a period, a statement is sorted by commit time, as its export is. */
const earliest = "1971-01-01T00:00:00Z";

/**
 * Returns a card that charts the balances of a statement's newest lines. It is hidden if no money has
 * moved. Once refresh has succeeded, it does nothing more.
 * @param {string} account
 * @param {string} currency
 * @param {AbortSignal} signal
 */
export function balanceCard(account, currency, signal) {
  const period = el("span", "soft");
  const body = el("div", {}, loading());
  const element = card("Balance over time", period, body);
  let drawn = false;
  const draw = async () => {
    const { entries, complete } = await newestEntries(account, currency, signal);
    drawn = true;
    element.hidden = entries.every((entry) => entry.amount === "0");
    if (element.hidden) return;
    const steps = entries.map(stepOf).reverse();
    const startMs = steps[0].timeMs;
    const endMs = Date.now();
    const isBrief = endMs - startMs < briefMs;
    /** @param {number} timeMs */
    const label = (timeMs) => (isBrief ? clock(timeMs, "seconds") : when(timeMs));
    const points = steps.map((step) => ({ ...step, label: label(step.timeMs) }));
    const end = { timeMs: endMs, label: label(endMs) };
    const span = isBrief ? `${day(startMs)}, ${label(startMs)} to ${end.label}` : `${moment(startMs)} to ${moment(endMs)}`;
    const lines = complete ? "Whole statement" : `Newest ${counted(points.length, "line")}`;
    fill(period, `${lines}, from ${span}`);
    fill(body, new Chart({ name: "Balance", currency, shape: "steps", points, end }).element);
  };
  const refresh = async () => {
    try {
      if (!drawn) await draw();
    } catch (error) {
      const problem = asProblem(error);
      fill(body, el("p", { class: "note soft", role: "status" }, dot(problem.temporary ? "warn" : "no", problem.message)));
    }
  };
  return { element, refresh };
}

/**
 * Reads the newest entries that changed the balance, newest first.
 * @param {string} account
 * @param {string} currency
 * @param {AbortSignal} signal
 */
async function newestEntries(account, currency, signal) {
  /** @type {api.Entry[]} */
  const entries = [];
  let after = "";
  for (let pages = 0; pages < maxPages && entries.length < maxLines; pages++) {
    const query = { currency, from: earliest, posted: true, limit: maxLines - entries.length, after };
    const page = await get("/v1/accounts/{account}/entries", { path: { account }, query, signal });
    entries.push(...page.entries);
    if (!page.next) return { entries, complete: true };
    after = page.next;
  }
  return { entries, complete: false };
}

/** @param {api.Entry} entry */
function stepOf({ time, committed_at = time, balance }) {
  return { amount: balance, timeMs: Date.parse(committed_at) };
}
