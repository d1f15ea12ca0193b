// Builds and updates elements. Text is only ever set as text, so nothing that the bank stores is
// read as HTML.

import { money, rounded } from "./format.js";

/** @typedef {Node | string | false | null | undefined} Content */
/** @typedef {Content | Content[] | Content[][]} Child */
/** @typedef {Record<string, string | number | boolean | undefined>} Attributes */

// The same list as in internal/text/safetext, without tabs and newlines, which are harmless here.
// eslint-disable-next-line no-control-regex
const controls = /[\0-\x08\x0b-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u206f\ufeff\ufff9-\ufffb\ufffe\uffff]/g;

/**
 * Shows control characters as escapes, so that a reference cannot reverse or hide the text around it.
 * @param {string} text
 */
const escapeControls = (text) => text.replace(controls, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`);

/** @param {Child[]} children */
const nodes = (children) => children.flat(2).flatMap((c) => (!c ? [] : typeof c === "string" ? document.createTextNode(escapeControls(c)) : c));

/**
 * @template {Element} E
 * @param {E} element
 * @param {Attributes} attributes
 * @param {Child[]} children
 */
function build(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== false && value !== undefined) element.setAttribute(name, value === true ? "" : String(value));
  }
  element.append(...nodes(children));
  if (element.matches("table, ul, ol")) alignAmounts(element instanceof HTMLTableElement ? [...element.rows] : [...element.children]);
  return element;
}

/** With more characters than this, two numbers do not fit beside a text on a phone. */
const maxShortNumber = "100,000.00".length;

/**
 * Marks right-aligned numbers so that amounts.css aligns them on their decimal points. Each is then
 * followed by the digits that it lacks, which a user can neither see nor copy.
 * @param {HTMLElement[]} column elements that hold anything but a number are left alone
 */
function alignDecimals(column) {
  const numbers = column.filter((cell) => /^[−+]?[\d,]+(\.\d+)?$/.test(cell.textContent));
  const fractions = numbers.map((cell) => cell.textContent.replace(/^[^.]+/, ""));
  const longest = fractions.reduce((a, b) => (b.length > a.length ? b : a), "").replace(/\d/g, "0");
  const isUsual = longest.length <= ".00".length && fractions.every((fraction) => fraction.length === longest.length);
  for (const [i, cell] of numbers.entries()) {
    const padding = longest.slice(fractions[i].length);
    if (!isUsual) cell.dataset.padding = padding;
    cell.toggleAttribute("data-long", cell.textContent.length + padding.length > maxShortNumber);
  }
}

/**
 * Aligns each column of cells with the class "n" in a table's rows, and the elements with the class
 * "amount" in a list's items. It is applied to every new table or list, and to new content of one.
 * @param {Node[]} siblings other nodes are ignored
 */
function alignAmounts(siblings) {
  const cells = siblings.flatMap((row) => (row instanceof HTMLTableRowElement ? [...row.cells] : [])).filter((cell) => cell.matches("td.n"));
  for (const index of new Set(cells.map((cell) => cell.cellIndex))) alignDecimals(cells.filter((cell) => cell.cellIndex === index));
  alignDecimals(siblings.flatMap((item) => (item instanceof HTMLLIElement ? /** @type {HTMLElement[]} */ ([...item.querySelectorAll(".amount")]) : [])));
}

/**
 * Creates an element. A string in place of the attributes is its class: el("p", "soft", "Text").
 * @template {Exclude<keyof HTMLElementTagNameMap, "button">} Tag
 * @param {Tag} tag
 * @param {Attributes | string} attributes
 * @param {Child[]} children
 */
export function el(tag, attributes = {}, ...children) {
  return build(document.createElement(tag), typeof attributes === "string" ? { class: attributes || undefined } : attributes, children);
}

/**
 * Creates an SVG element.
 * @param {keyof SVGElementTagNameMap} tag
 * @param {Attributes} attributes
 * @param {Child[]} children
 */
export const svg = (tag, attributes = {}, ...children) => build(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);

/**
 * Creates a button. Without a handler, it submits its form.
 * @param {string} action names the button in the source. Write it as a literal: lab/suites/browser fails
 *   unless it has pressed a button for each one.
 * @param {Child} label
 * @param {(() => unknown) | null} onClick
 * @param {Attributes} attributes
 */
export function button(action, label, onClick, attributes = {}) {
  const element = build(document.createElement("button"), { type: onClick ? "button" : "submit", "data-action": action, ...attributes }, [label]);
  if (onClick) element.addEventListener("click", () => void onClick());
  return element;
}

/**
 * Returns an element of index.html.
 * @param {string} id
 */
export const byID = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/**
 * Replaces an element's children.
 * @param {Element} parent
 * @param {Child[]} children
 */
export function fill(parent, ...children) {
  const next = nodes(children);
  alignAmounts(next);
  parent.replaceChildren(...next);
}

/**
 * Replaces an element's children only if they would look different, and keeps the keyboard focus on
 * the same link or button. Old children may stay, so their handlers must not capture changing data.
 * @param {Element} parent
 * @param {Child[]} children
 */
export function update(parent, ...children) {
  const next = nodes(children);
  alignAmounts(next);
  if (next.length === parent.childNodes.length && next.every((node, i) => node.isEqualNode(parent.childNodes[i]))) return;
  const focused = parent.contains(document.activeElement) ? document.activeElement : null;
  parent.replaceChildren(...next);
  if (!focused) return;
  const controls = /** @type {HTMLElement[]} */ ([...parent.querySelectorAll("a, button")]);
  (controls.find((c) => c.isEqualNode(focused)) ?? controls.at(0))?.focus({ preventScroll: true });
}

/**
 * Shows a state as a coloured dot and words.
 * @param {"" | "open" | "ended" | "warn" | "no"} kind
 * @param {Child[]} words
 */
export const dot = (kind, ...words) => el("span", `dot ${kind}`, ...words);

/**
 * Shows the amount of a sum in large type, which shrinks until it fits on one line.
 * @param {string} text
 */
export function largeAmount(text) {
  const element = el("strong", { "data-long": text.length > maxShortNumber }, text);
  element.style.setProperty("--characters", String(text.length));
  return element;
}

/**
 * Shows a headline figure with its currency. If it is rounded, the exact amount is below it, where a
 * phone and a keyboard need no tooltip to reach it.
 * @param {string | bigint} amount
 * @param {string} currency
 * @param {Child[]} notes further lines, each a small element
 */
export function headline(amount, currency, ...notes) {
  const exact = money(amount, currency);
  const short = money(rounded(amount, currency), currency);
  return el("p", "sum", largeAmount(short), el("abbr", {}, currency), short !== exact && el("small", "exact", `exactly ${exact}`), ...notes);
}

/**
 * Shows an amount with its currency in an item of a list, which aligns it with those of the other items.
 * @param {string | bigint} amount
 */
export const listAmount = (amount, currency = "") => el("span", {}, el("span", "amount", money(amount, currency)), " ", el("span", "code", currency));

/** Says that a request is under way. The tables of its card are dimmed meanwhile. */
export const loading = () => el("span", "loading", "Loading …");

/**
 * Creates a card with a title, and something small beside the title.
 * @param {string} title
 * @param {Child} aside
 * @param {Child[]} children
 */
export const card = (title, aside, ...children) => el("section", "card", el("div", "head wrap", el("h2", {}, title), aside), ...children);

/**
 * Creates a page's title, with a sentence below it and actions beside it.
 * @param {Child} title
 * @param {Child} sentence
 * @param {Child[]} actions
 */
export const heading = (title, sentence, ...actions) =>
  el("div", "top", el("div", {}, el("h1", {}, title), el("p", {}, sentence)), nodes(actions).length > 0 && el("div", "line", ...actions));

/**
 * Creates a table's header from pairs of a label and a class.
 * @param {[string, string?][]} columns
 */
export const columns = (...columns) => el("thead", {}, el("tr", {}, columns.map(([label, classes = ""]) => el("th", classes, label))));

/**
 * Creates a text field.
 * @param {string} name
 * @param {Attributes} attributes
 */
export const input = (name, attributes = {}) => el("input", { name, autocomplete: "off", autocapitalize: "none", spellcheck: "false", ...attributes });

/**
 * Creates a menu from labels by value.
 * @param {string} name
 * @param {Record<string, string>} options
 * @param {string | null} selected
 */
export const select = (name, options, selected = null) =>
  el("select", { name }, Object.entries(options).map(([value, label]) => el("option", { value, selected: value === selected }, label)));

/**
 * Labels a field.
 * @param {Child} label
 * @param {Child} field
 */
export const labelled = (label, field) => el("label", {}, el("span", {}, label), field);

let toastTimer = 0;

/**
 * Confirms an action at the bottom of the window.
 * @param {Child[]} children
 */
export function toast(...children) {
  fill(byID("toast"), ...children);
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => { fill(byID("toast")); }, 10_000);
}
