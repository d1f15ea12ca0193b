// Draws amounts over time. chart.css has the styles.
//
// Positions are floating point, but every amount in words is exact. To a keyboard and a screen reader,
// a chart is a slider over its points.

import { el, svg, update } from "./dom.js";
import { money, moneyIn } from "./format.js";

/**
 * @typedef {object} Point
 * @property {string} label its day or time, in words
 * @property {string | bigint} amount in minor units
 * @property {string} [remark] is shown below the amount
 * @property {number} [timeMs] places a step; without it, the points are evenly spaced
 */

/**
 * @typedef {object} Series
 * @property {string} name what the amounts are, such as "Balance"
 * @property {string} currency
 * @property {"bars" | "steps"} shape bars for the sums of periods, and steps for an amount that lasts until the next
 * @property {Point[]} points at least one, oldest first
 * @property {{timeMs: number, label: string}} [end] of the time axis, if that is after the last step
 */

/** A chart, whose series can be replaced without losing the keyboard's place in it. */
export class Chart {
  #readout = el("p", { class: "readout", "aria-hidden": "true" });
  #drawing = svg("svg", { viewBox: "0 0 100 100", preserveAspectRatio: "none", width: "100%", height: "100%" });
  #marker = svg("g");
  #area = el("div", { class: "area", role: "slider", tabindex: 0, "aria-valuemin": 1 }, svg("svg", { "aria-hidden": "true" }, this.#drawing, this.#marker));
  #scale = el("div", { class: "scale", "aria-hidden": "true" });
  #axis = el("p", { class: "axis", "aria-hidden": "true" });
  element = el("div", "plot", this.#readout, this.#area, this.#scale, this.#axis);
  #series;
  /** @type {Position[]} */
  #positions = [];
  /** @type {number | undefined} the point that the user has chosen; by default the last is shown */
  #chosen;

  /** @param {Series} series */
  constructor(series) {
    this.#series = series;
    this.#area.addEventListener("keydown", (event) => { this.#press(event); });
    this.#area.addEventListener("pointerdown", (event) => { this.#point(event); });
    this.#area.addEventListener("pointermove", (event) => { this.#point(event); });
    this.#area.addEventListener("pointerleave", () => { if (document.activeElement !== this.#area) this.#choose(undefined); });
    this.#area.addEventListener("blur", () => { this.#choose(undefined); });
    this.show(series);
  }

  /** @param {Series} series */
  show(series) {
    const { points, currency, shape, end } = series;
    const values = points.map((point) => Number(point.amount)); // eslint-disable-line amounts/no-arithmetic -- for coordinates
    const { ticks, top, bottom } = scaleOf(values);
    /** @param {number} value */
    const y = (value) => (100 * (top - value)) / (top - bottom);
    this.#series = series;
    this.#positions = horizontal(series).map((x, i) => ({ x, y: y(values[i]) }));
    update(this.#drawing,
      ticks.map((tick) => svg("path", { class: tick ? "grid" : "zero", d: `M0 ${y(Number(tick))}H100` })),
      shape === "bars" ? bars(this.#positions, y(0)) : steps(this.#positions, y(0)));
    update(this.#scale, tickLabels(ticks, currency).map((label, i) => {
      const element = el("span", {}, label);
      element.style.top = `${y(Number(ticks[i]))}%`;
      return element;
    }));
    update(this.#axis, el("span", {}, points[0].label), el("span", {}, (end ?? points[points.length - 1]).label));
    this.#area.ariaLabel = describe(series);
    this.#area.ariaValueMax = String(points.length);
    this.#choose(this.#chosen);
  }

  /** @param {number | undefined} wanted the index of a point, which may be out of range */
  #choose(wanted) {
    const { points, currency, shape } = this.#series;
    const index = Math.max(0, Math.min(wanted ?? Infinity, points.length - 1));
    const { label, amount, remark } = points[index];
    const { x, y } = this.#positions[index];
    this.#chosen = wanted === undefined ? undefined : index;
    this.#area.ariaValueNow = String(index + 1);
    this.#area.ariaValueText = `${label}: ${moneyIn(amount, currency)}${remark ? `, ${remark}` : ""}`;
    update(this.#readout, el("span", {}, label), " ", el("b", {}, moneyIn(amount, currency)),
      points.some((point) => point.remark) && el("span", "remark", remark)); // keeps its line, so that the chart does not jump
    update(this.#marker,
      wanted !== undefined && svg("line", { x1: `${x}%`, x2: `${x}%`, y1: 0, y2: "100%" }),
      (wanted !== undefined || shape === "steps") && svg("circle", { cx: `${x}%`, cy: `${y}%`, r: 4.5 }));
  }

  /** @param {KeyboardEvent} event */
  #press(event) {
    const last = this.#positions.length - 1;
    const page = Math.ceil(last / 10);
    /** @type {Partial<Record<string, number>>} */
    const moves = { ArrowLeft: -1, ArrowDown: -1, ArrowRight: 1, ArrowUp: 1, PageDown: -page, PageUp: page, Home: -last, End: last };
    const move = moves[event.key];
    if (move === undefined || event.altKey || event.metaKey) return;
    event.preventDefault();
    this.#choose((this.#chosen ?? last) + move);
  }

  /** @param {PointerEvent} event */
  #point(event) {
    const { left, width } = this.#area.getBoundingClientRect();
    const x = (100 * (event.clientX - left)) / width;
    const isBars = this.#series.shape === "bars";
    this.#choose(isBars ? Math.floor((x * this.#positions.length) / 100) : this.#positions.findLastIndex((position) => position.x <= x));
  }
}

/** @typedef {{x: number, y: number}} Position in percent of the drawing, from its top left corner */

/**
 * Returns the middle of each bar, or the beginning of each step.
 * @param {Series} series
 */
function horizontal({ points, shape, end }) {
  if (shape === "bars") return points.map((_, i) => (100 * (i + 0.5)) / points.length);
  // Clusters have clocks of their own, so a later point can have a slightly earlier time.
  let latest = -Infinity;
  const times = points.map(({ timeMs }, i) => (latest = Math.max(latest, timeMs ?? i)));
  const span = Math.max(latest, end?.timeMs ?? latest) - times[0];
  return times.map((time, i) => 100 * (span ? (time - times[0]) / span : (i + 1) / times.length));
}

/**
 * Returns a range that has some values and zero, and its ticks: round amounts at equal distances.
 * @param {number[]} values
 */
function scaleOf(values) {
  const low = values.reduce((a, b) => Math.min(a, b), 0);
  const high = values.reduce((a, b) => Math.max(a, b), low ? 0 : 1);
  const leastStep = Math.max(1, (high - low) / 3);
  const zeros = Math.floor(Math.log10(leastStep));
  const leading = [1, 2, 5].find((n) => n * 10 ** zeros >= leastStep) ?? 10;
  const step = leading * 10 ** zeros;
  // A value that barely passes a tick gets no further one, which would leave much of the chart empty.
  const first = Math.ceil(high / step - 0.3);
  const last = Math.floor(low / step + 0.3);
  const ticks = Array.from({ length: first - last + 1 }, (_, i) => BigInt(`${(first - i) * leading}${"0".repeat(zeros)}`));
  return { ticks, top: Math.max(high, first * step), bottom: Math.min(low, last * step) };
}

/**
 * Leaves out the decimal places if no tick needs them.
 * @param {bigint[]} ticks
 * @param {string} currency
 */
function tickLabels(ticks, currency) {
  const exact = ticks.map((tick) => money(tick, currency));
  const whole = exact.map((label) => label.replace(/\.0+$/, ""));
  return whole.some((label) => label.includes(".")) ? exact : whole;
}

/**
 * @param {Position[]} positions
 * @param {number} zero its height
 */
function bars(positions, zero) {
  const width = 70 / positions.length;
  return positions.map(({ x, y }) => {
    const height = y === zero ? 0 : Math.max(1, Math.abs(y - zero)); // a small amount must not look like none
    return svg("rect", { class: y > zero && "negative", x: x - width / 2, y: y > zero ? zero : zero - height, width, height });
  });
}

/**
 * @param {Position[]} positions
 * @param {number} zero its height
 */
function steps(positions, zero) {
  const line = `M0 ${positions[0].y}${positions.map(({ x, y }) => `H${x.toFixed(2)}V${y.toFixed(2)}`).join("")}H100`;
  return [svg("path", { class: "under", d: `${line}V${zero}H0Z` }), svg("path", { class: "course", d: line })];
}

/**
 * Returns the text alternative of a chart.
 * @param {Series} series
 */
function describe({ name, currency, points }) {
  const lowest = points.reduce((a, b) => (BigInt(b.amount) < BigInt(a.amount) ? b : a));
  const highest = points.reduce((a, b) => (BigInt(b.amount) > BigInt(a.amount) ? b : a));
  /** @param {Point} point */
  const inWords = ({ amount, label }) => `${moneyIn(amount, currency)} (${label})`;
  return `Chart: ${name}, ${points[0].label} to ${points[points.length - 1].label}. Lowest ${inWords(lowest)}, highest ${inWords(highest)}.`;
}
