// The period of a report: days in the bank's time zone, which never pass through the browser's.

import { withQuery } from "./api.js";
import { button, el, input, labelled, select } from "./dom.js";
import { clock, date, isoDate } from "./format.js";
import { timestamp } from "./view.js";

/** @typedef {{from: string, to: string}} Days */

/**
 * Returns some whole months.
 * @param {number} year
 * @param {number} month the first, counted from 0; it may be outside the year
 * @param {number} count
 * @returns {Days}
 */
function months(year, month, count) {
  /** @param {number} ms */
  const dayOf = (ms) => new Date(ms).toISOString().slice(0, 10);
  return { from: dayOf(Date.UTC(year, month, 1)), to: dayOf(Date.UTC(year, month + count, 0)) };
}

/**
 * Returns the month, quarter or year of a day, or an earlier one.
 * @param {string} day
 * @param {1 | 3 | 12} length in months
 */
export function periodOf(day, length, back = 0) {
  const [year, month] = day.split("-").map(Number);
  return months(year, month - 1 - ((month - 1) % length) - back * length, length);
}

/**
 * Describes what a report covers: "1 November 2026 to 30 November 2026".
 * @param {{from?: string, to: string}} head
 */
export const covered = ({ from, to }) => (from ? `${date(from)} to ${date(to)}` : `Through ${date(to)}`);

/** @param {Days} days */
const valueOf = ({ from, to }) => `${from}/${to}`;

/** @param {string} today */
function presets(today) {
  /** @param {string} label @param {1 | 3 | 12} length @param {number} count @param {(from: string) => string} name */
  const group = (label, length, count, name) => el("optgroup", { label }, Array.from({ length: count }, (_, back) => {
    const days = periodOf(today, length, back);
    return el("option", { value: valueOf(days) }, name(days.from));
  }));
  return el("select", { name: "period" },
    el("option", { value: "", hidden: true }, "Custom"),
    group("Months", 1, 13, (from) => date(from).replace(/^1 /, "")),
    group("Quarters", 3, 5, (from) => `Q${(Number(from.slice(5, 7)) + 2) / 3} ${from.slice(0, 4)}`),
    group("Years", 12, 3, (from) => from.slice(0, 4)),
    el("option", { value: valueOf({ from: "", to: today }) }, "All time"));
}

/**
 * Creates the form that chooses a report's period and keeps it in the page's address. A report reads
 * the whole history, so typed values apply only when the form is submitted.
 * @param {URLSearchParams} query
 * @param {{today: string, hasFrom: boolean, hasGroups: boolean, hasSums: boolean, hasGross: boolean}} options
 * @param {() => unknown} onChange is called after the query has changed
 */
export function periodForm(query, { today, hasFrom, hasGroups, hasSums, hasGross }, onChange) {
  const preset = presets(today);
  const [from, to] = ["from", "to"].map((name) => input(name, { type: "date", value: query.get(name) ?? "" }));
  const groups = input("groups", { value: query.get("groups") ?? "", placeholder: "*:wallet", title: "Patterns that group the customers' accounts" });
  const given = query.get("known_at");
  const knownAt = input("known_at", { type: "datetime-local", step: "any", title: "Leaves out the payments that were committed later",
    value: given ? `${isoDate(given)}T${clock(given, "seconds")}` : "" });
  const yearStart = input("year_start", { placeholder: "MM-DD", pattern: "[0-9]{2}-[0-9]{2}", title: "Earlier financial years count as retained earnings" });
  const subtotals = select("subtotals", { "": "No", true: "Yes" });
  const gross = select("gross", { "": "Deducted", true: "As assets" });
  const layout = [yearStart, subtotals, gross];
  for (const field of layout) field.value = query.get(field.name) ?? "";
  const matchPreset = () => {
    preset.value = valueOf({ from: from.value, to: to.value });
    if (preset.selectedIndex < 0) preset.value = "";
  };
  const apply = () => {
    if (!hasFrom && to.value && from.value > to.value) from.value = periodOf(to.value, 1).from; // the other reports need a period
    query.set("from", from.value);
    query.set("to", to.value || (from.value ? "" : today)); // without either, the page shows this month
    query.set("groups", groups.value.split(/[\s,]+/).filter(Boolean).join(","));
    for (const field of layout) query.set(field.name, field.value);
    history.replaceState(null, "", withQuery(location.hash.split("?")[0], Object.fromEntries(query)));
    matchPreset();
    onChange();
  };
  // A moment that came with a link belongs to the link's period.
  const dropLinkedMoment = () => {
    if (query.get("typed")) return;
    query.delete("known_at");
    knownAt.value = "";
  };
  for (const field of [preset, from, to]) field.addEventListener("change", dropLinkedMoment);
  preset.addEventListener("change", () => {
    [from.value, to.value] = preset.value.split("/");
    apply();
  });
  // The field has whole seconds, so an address keeps its exact time until the field is changed.
  knownAt.addEventListener("change", () => {
    query.set("known_at", knownAt.value && timestamp(new Date(knownAt.value), knownAt.value));
    query.set("typed", knownAt.value && "known_at");
  });
  const form = el("form", { class: "filter", "aria-label": "Period" },
    el("label", hasFrom ? "long" : "", "Period", preset), hasFrom && labelled("From", from), labelled(hasFrom ? "To" : "At the end of", to),
    hasGroups && labelled("Groups", groups), hasSums && [labelled("Year starts", yearStart), labelled("Subtotals", subtotals)],
    hasGross && labelled("Overdrawn", gross), el("label", "long", "Known at", knownAt), button("show-report", "Show", null));
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    apply();
  });
  matchPreset();
  return form;
}
