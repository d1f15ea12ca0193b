// The filters above the list of payments. Search and the period are always in view. The others open
// on request, and while they are closed, each one that is set shows as a button that removes it.

import { button, el, fill, input, labelled, select } from "./dom.js";
import { session } from "./session.js";
import { bindFilters } from "./view.js";

/** @typedef {HTMLInputElement | HTMLSelectElement} Field */

/** Returns the filters that open on request, by their labels. */
function otherFields() {
  /** @type {Map<string, Field>} */
  const fields = new Map();
  fields.set("Kind", select("kind", { "": "Payments", holds: "Holds", declined: "Declined payments", "declined-holds": "Declined holds" }));
  fields.set("Account", input("account", { placeholder: "mia:eur" }));
  fields.set("Payee", input("payee", { placeholder: "Account or owner" }));
  if (!session.owner) {
    fields.set("Owner", input("owner", { placeholder: "mia" }));
    fields.set("Actor", input("actor", { placeholder: "Token or user" }));
  }
  fields.set("Amount", input("amount", { placeholder: "12.50 EUR" }));
  fields.set("Net amount", input("net", { placeholder: "12.20 EUR" }));
  fields.set("Metadata", input("metadata", { placeholder: "order=4711" }));
  fields.set("Period by", select("by", { "": "Commit time", effective: "Effective date" }));
  return fields;
}

/**
 * Creates the form.
 * @param {import("./view.js").View} view
 * @param {() => unknown} onChange is called after view.query has changed
 * @param {HTMLElement} downloads
 */
export function paymentFilterForm(view, onChange, downloads) {
  const fields = otherFields();
  const panel = el("div", { id: "other-filters", hidden: true }, [...fields].map(([label, field]) => labelled(label, field)));
  const chips = el("div", { class: "chips", role: "group", "aria-label": "Filters that are set" });
  const toggle = button("toggle-filters", "More filters", () => {
    panel.hidden = !panel.hidden;
    showState();
    if (!panel.hidden) [...fields.values()].at(0)?.focus();
  }, { "aria-controls": panel.id });
  /** @param {Field} field */
  const remove = (field) => {
    field.value = "";
    field.dispatchEvent(new Event("input", { bubbles: true }));
    (chips.querySelector("button") ?? toggle).focus();
  };
  const showState = () => {
    const set = [...fields].filter(([, field]) => field.value.trim());
    fill(chips, set.map(([label, field]) => chip(label, field, () => { remove(field); })));
    chips.hidden = !panel.hidden || set.length === 0;
    toggle.ariaExpanded = String(!panel.hidden);
  };
  const form = el("form", { class: "filter payment-filters", role: "search" },
    el("label", "grow", "Words or id", input("q", { type: "search", placeholder: "4711" })),
    labelled("From", input("from", { type: "date" })),
    labelled("To", input("to", { type: "date" })),
    toggle, downloads, panel, chips);
  bindFilters(view, form, onChange);
  panel.addEventListener("input", showState);
  showState();
  return form;
}

/**
 * Shows a filter that is set.
 * @param {string} label
 * @param {Field} field
 * @param {() => void} remove
 */
function chip(label, field, remove) {
  const value = field instanceof HTMLSelectElement ? field.selectedOptions[0].text : field.value.trim();
  const text = `${label}: ${value}`;
  return button("remove-filter", el("span", {}, text), remove, { "aria-label": `Remove the filter ${text}` });
}
