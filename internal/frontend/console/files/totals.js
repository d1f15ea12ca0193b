// Today's totals, compared with yesterday's, and the chart of the volume.

import { el, largeAmount, svg } from "./dom.js";
import { abs, clock, isoDate, midnight, money } from "./format.js";

const periodMs = 15 * 60_000;

/** How many currencies a card shows. */
export const maxCurrencies = 3;

/**
 * Shows one amount in a card, and how it compares with yesterday's.
 * @param {bigint | string} amount
 * @param {string} currency
 * @param {bigint} [change] since yesterday
 */
export function figure(amount, currency, change) {
  return el("p", "sum", largeAmount(money(amount, currency)), el("abbr", {}, currency),
    change === 0n && el("small", {}, "the same", el("span", "wide", " as yesterday")),
    !!change && el("small", {}, `${money(abs(change), currency)} ${change > 0n ? "more" : "less"}`, el("span", "wide", " than yesterday")));
}

/**
 * Reports whether all payments are so recent that periods of 15 minutes cannot show their course.
 * @param {api.Activity} activity
 */
export const isYoung = ({ today, yesterday }) => !yesterday && !!today && Date.parse(today[0].start) > Date.now() - 2 * periodMs;

/** @typedef {[fraction: number, volume: bigint]} Point a share of the chart's width, and the volume by then */

/**
 * Draws the volume through the day, with yesterday's behind it.
 * @param {api.Activity} activity
 */
export function dayChart({ today = [], yesterday, currency }) {
  const now = Date.now();
  /** @param {api.VolumeStep[]} steps @param {number} day 0 for today */
  const pointsOf = (steps, day) => {
    const [start, end] = [day, day + 1].map((days) => midnight(isoDate(now), days).getTime());
    /** @param {number} time @param {string} volume @returns {Point} */
    const point = (time, volume) => [Math.min(1, (time - start) / (end - start)), BigInt(volume)];
    return [point(start, "0"), ...steps.map((step) => point(Date.parse(step.start), step.volume)), point(now, steps.at(-1)?.volume ?? "0")];
  };
  const earlier = yesterday ? pointsOf(yesterday, -1) : [];
  return chart(pointsOf(today, 0), earlier, currency,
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
  const y = (volume) => (1000 - Number((940n * (volume - low)) / (high - low))) / 10; // eslint-disable-line amounts/no-arithmetic -- a coordinate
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
