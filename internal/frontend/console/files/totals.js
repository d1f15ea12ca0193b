// Today's totals, compared with yesterday's, and the chart of the volume.

import { get } from "./api.js";
import { el, svg } from "./dom.js";
import { abs, clock, isoDate, midnight, money, sum } from "./format.js";

const periodMs = 15 * 60_000;

/** How many currencies a card shows. */
export const maxCurrencies = 3;

/**
 * Reads the totals of the bank, or of the signed-in owner, up to today.
 * @param {number} daysBack
 * @param {"day" | "15m"} interval
 * @param {AbortSignal} signal
 * @returns {Promise<api.Totals>}
 */
export function readTotals(daysBack, interval, signal) {
  const today = isoDate(Date.now());
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  return get("/v1/totals", { query: { from: isoDate(midnight(today, -daysBack)), to: today, interval, time_zone: zone }, signal });
}

/**
 * Shows one amount in a card, and how it compares with yesterday's.
 * @param {bigint} amount
 * @param {string} currency
 * @param {bigint} [yesterday]
 */
export function figure(amount, currency, yesterday) {
  const change = yesterday === undefined ? null : amount - yesterday;
  return el("p", "sum", el("strong", {}, money(amount, currency)), el("abbr", {}, currency),
    change === 0n && el("small", {}, "the same", el("span", "wide", " as yesterday")),
    !!change && el("small", {}, `${money(abs(change), currency)} ${change > 0n ? "more" : "less"}`, el("span", "wide", " than yesterday")));
}

/** The totals of today and yesterday in periods of 15 minutes. */
export class TwoDays {
  /** @param {api.Period[]} periods */
  constructor(periods) {
    this.now = Date.now();
    const date = isoDate(this.now);
    this.today = periods.filter((p) => p.date === date);
    this.yesterday = periods.filter((p) => p.date < date);
    this.starts = { yesterday: midnight(date, -1).getTime(), today: midnight(date).getTime(), tomorrow: midnight(date, 1).getTime() };
    /** The same time of day yesterday. A comparison includes the whole period that contains it. */
    this.then = new Date(this.now).setDate(new Date(this.now).getDate() - 1);
    /** @param {string} currency */
    const count = (currency) => periods.reduce((n, p) => n + ((p.currency ?? "") === currency ? p.payments : 0), 0);
    /** The currencies, busiest first. */
    this.currencies = [...new Set(periods.map((p) => p.currency ?? ""))].sort((a, b) => Number(!a) - Number(!b) || count(b) - count(a));
  }

  /**
   * Returns today's sum of a field, and yesterday's by the same time if it had any payments.
   * @param {"volume" | "fees"} field
   * @param {string} currency
   * @returns {[bigint, bigint | undefined]}
   */
  compare(field, currency) {
    /** @param {api.Period[]} periods */
    const total = (periods) => sum(periods.filter((p) => (p.currency ?? "") === currency).map((p) => p[field]));
    return [total(this.today), this.yesterday.length ? total(this.yesterday.filter((p) => Date.parse(p.start) <= this.then)) : undefined];
  }

  /** Whether all payments are so recent that periods of 15 minutes cannot show their course. */
  get young() {
    return !this.yesterday.length && this.today.length > 0 && Date.parse(this.today[0].start) > this.now - 2 * periodMs;
  }
}

/** @typedef {[fraction: number, volume: bigint]} Point a share of the chart's width, and the volume by then */

/**
 * Draws the volume through the day, with yesterday's behind it.
 * @param {TwoDays} days
 * @param {string} currency
 */
export function dayChart({ today, yesterday, starts, now }, currency) {
  /** @param {api.Period[]} periods @param {number} start @param {number} end */
  const accumulate = (periods, start, end) => {
    /** @type {Point[]} */
    const points = [[0, 0n]];
    let total = 0n;
    for (const period of periods.filter((p) => (p.currency ?? "") === currency)) {
      points.push([(Date.parse(period.start) - start) / (end - start), total += BigInt(period.volume)]);
    }
    points.push([Math.min(1, (now - start) / (end - start)), total]);
    return points;
  };
  const earlier = yesterday.length ? accumulate(yesterday, starts.yesterday, starts.today) : [];
  return chart(accumulate(today, starts.today, starts.tomorrow), earlier, currency,
    ["00:00", el("span", {}, el("span", "key", "today"), earlier.length > 0 && [" \u00a0 ", el("span", "key then", "yesterday")]), "24:00"]);
}

/**
 * Draws the volume as the page has read it since it was opened.
 * @param {[timeMs: number, volume: bigint][]} readings
 * @param {string} currency
 */
export function liveChart(readings, currency) {
  const start = readings[0][0];
  const spanMs = Math.max(60_000, 1.1 * (readings[readings.length - 1][0] - start));
  return chart(readings.map(([time, volume]) => [(time - start) / spanMs, volume]), [], currency,
    [clock(start, "seconds"), el("span", "key", "live"), clock(start + spanMs, "seconds")]);
}

/**
 * @param {Point[]} points
 * @param {Point[]} earlier
 * @param {string} currency
 * @param {import("./dom.js").Content[]} legend left, middle and right
 */
function chart(points, earlier, currency, legend) {
  const volumes = [...points, ...earlier].map(([, volume]) => volume);
  const [low, high] = [volumes.reduce((a, b) => (b < a ? b : a), 0n), volumes.reduce((a, b) => (b > a ? b : a), 1n)];
  /** @param {bigint} volume */
  const y = (volume) => (1000 - Number((940n * (volume - low)) / (high - low))) / 10;
  /** @param {Point[]} list */
  const line = (list) => list.map(([x, volume], i) => `${i ? `H${(100 * x).toFixed(1)}V` : "M0 "}${y(volume)}`).join("");
  const [lastX, last] = points[points.length - 1];
  return el("div", "chart",
    svg("svg", { role: "img", "aria-label": `Today's volume over time, now ${money(last, currency)} ${currency}` },
      svg("line", { x1: 0, x2: "100%", y1: "100%", y2: "100%" }),
      svg("svg", { viewBox: "0 0 100 100", preserveAspectRatio: "none", width: "100%", height: "100%", overflow: "visible" },
        svg("path", { class: "under", d: `${line(points)}V100H0Z` }), svg("path", { class: "then", d: line(earlier) }), svg("path", { class: "now", d: line(points) })),
      svg("circle", { cx: `${(100 * lastX).toFixed(1)}%`, cy: `${y(last)}%`, r: 5 })),
    el("p", "soft", legend.map((part) => el("span", {}, part))));
}
