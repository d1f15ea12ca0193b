// What all pages share: polling, paged lists and filters.

import { asProblem, download, orNull, withQuery } from "./api.js";
import { button, byID, dot, el, fill, loading, toast, update } from "./dom.js";
import { listed, midnight, sentence } from "./format.js";
import { savedPages, savePlace } from "./returning.js";

/**
 * @typedef {object} View
 * @property {HTMLElement} main
 * @property {AbortSignal} signal aborts when the user leaves the page
 * @property {URLSearchParams} query the parameters in the page's address
 */

/** @type {Map<unknown, string>} the current reason why each source of data is failing */
const failures = new Map();

/**
 * Reports at the top of the page that a source of data is failing, or, without a message, that it works.
 * @param {unknown} source
 * @param {string} [message]
 */
export function reportFailure(source, message) {
  if (message) failures.set(source, message);
  else failures.delete(source);
  const first = [...failures.values()].at(0);
  update(byID("lost"), first && `${sentence(first)} Retrying …`);
  byID("lost").hidden = !first;
}

/**
 * Runs work now, then at intervals while the page is visible, and at once after the user has changed
 * something. While the bank does not respond, the page keeps what it shows.
 * @param {number} intervalMs
 * @param {AbortSignal} signal
 * @param {() => Promise<unknown>} work
 */
export async function every(intervalMs, signal, work) {
  /** @type {() => void} */
  let wake = () => undefined;
  let changes = 0;
  const onChange = () => {
    changes++;
    wake();
  };
  addEventListener("bankchange", onChange, { signal });
  document.addEventListener("visibilitychange", onChange, { signal });
  signal.addEventListener("abort", () => { reportFailure(work); });
  for (;;) {
    const seen = changes;
    let pauseMs = intervalMs;
    try {
      if (!document.hidden) await work();
      reportFailure(work);
    } catch (error) {
      signal.throwIfAborted();
      if (!asProblem(error).temporary) throw error;
      reportFailure(work, asProblem(error).message);
      pauseMs = Math.min(intervalMs, 1000);
    }
    await new Promise((resolve) => {
      wake = () => { resolve(null); };
      setTimeout(resolve, changes === seen ? pauseMs : 0);
    });
    signal.throwIfAborted();
  }
}

/**
 * Warns that some clusters are missing from a response. Returns "" if none is.
 * @param {{silent?: string[] | null, behind?: string[] | null, names_missing?: string[] | null}} response
 */
export function incomplete({ silent, behind, names_missing }) {
  return [
    silent?.length ? `${listed(silent)} did not respond, so payments may be missing.` : "",
    behind?.length ? `The data from ${listed(behind)} is not up to date, so payments may be missing.` : "",
    names_missing?.length ? withoutNames(names_missing) : "",
  ].filter(Boolean).join(" ");
}

/**
 * Warns that the names of some clusters' accounts are missing.
 * @param {string[]} clusters
 */
export const withoutNames = (clusters) => `${listed(clusters)} did not respond, so some accounts appear by number instead of by name.`;

/**
 * @template T
 * @typedef {{items: T[], next?: string, warning?: string}} Page
 */

/** How many pages a list reads at once to find items for a filter that the API does not have. */
const maxPagesAtOnce = 10;

/**
 * A list that is read page by page. It shows its own errors, so the rest of the page keeps working.
 * @template T
 */
export class PagedList {
  /** @type {T[]} */
  items = [];
  note = el("p", { class: "note soft", role: "status" }, loading());
  more = button("show-more", "Show more", () => this.#readMore(), { class: "more", hidden: true });
  #changed = el("span", "line", dot("open", "This list has changed."), button("update-list", "Update", () => this.load()));
  /** The items of the first page, as JSON. */
  #firstPage = "";
  #next = "";
  #reads = 0;
  #extended = false;
  #pages = 0;
  #options;

  /**
   * @param {object} options
   * @param {(cursor: string) => Promise<Page<T>>} options.read
   * @param {(items: T[], complete: boolean) => void} options.show
   * @param {string} options.empty what to say if there are no items
   * @param {number} [options.atLeast] how many items to look for before stopping at a short page
   * @param {boolean} [options.isMain] after Back, the list is as long as it was. A page can have one such list.
   */
  constructor(options) {
    this.#options = options;
  }

  /** Shows the first page, and until then that it is loading. */
  load() {
    update(this.note, loading());
    this.more.hidden = true;
    return this.#read("");
  }

  /** Reads the first page again in the background. A longer list keeps its lines in place, and says if it has changed. */
  async refresh() {
    if (!this.#extended) return this.#read("");
    const reads = this.#reads;
    const firstPage = this.#firstPage;
    const page = firstPage && await orNull(this.#options.read(""));
    const hasChanged = page && reads === this.#reads && JSON.stringify(page.items) !== firstPage;
    if (hasChanged && !this.#changed.isConnected) this.note.append(this.#changed);
  }

  async #readMore() {
    if (this.more.ariaDisabled) return;
    this.more.ariaDisabled = "true";
    fill(this.more, loading());
    try {
      await this.#read(this.#next);
    } finally {
      this.more.ariaDisabled = null;
      fill(this.more, "Show more");
    }
  }

  /** @param {string} cursor */
  async #read(cursor) {
    const { read, show, empty, atLeast = 1, isMain } = this.#options;
    const mine = ++this.#reads;
    const restored = isMain && !cursor ? savedPages() : 0;
    this.#extended = cursor !== "" || restored > 0;
    if (!cursor) this.#firstPage = "";
    const found = [];
    let [next, warning] = [cursor, ""];
    let pages = 0;
    const wantsMore = () => pages < restored || (found.length < atLeast && pages < maxPagesAtOnce);
    try {
      for (; pages === 0 || (next && wantsMore()); pages++) {
        const page = await read(next);
        if (mine !== this.#reads) return; // a later read has replaced this one
        if (!next) this.#firstPage = JSON.stringify(page.items);
        found.push(...page.items);
        next = page.next ?? "";
        warning ||= page.warning ?? "";
      }
    } catch (error) {
      const problem = asProblem(error);
      if (mine !== this.#reads) return;
      update(this.note, dot(problem.temporary ? "warn" : "no", problem.message));
      if (cursor) return;
      this.#extended = false;
      [this.items, this.more.hidden] = [[], true];
      show([], false);
      return;
    }
    this.items = cursor ? [...this.items, ...found] : found;
    this.#pages = cursor ? this.#pages + pages : pages;
    if (isMain && cursor) savePlace({ pages: this.#pages });
    this.#next = next;
    this.more.hidden = !next;
    update(this.note, warning ? dot("warn", warning) : !this.items.length && (next ? "Nothing found so far." : empty));
    show(this.items, !next);
  }
}

/**
 * Creates a form of filters.
 * @param {View} view
 * @param {() => unknown} onChange is called after view.query has changed
 * @param {import("./dom.js").Child[]} fields
 */
export function filterForm(view, onChange, ...fields) {
  const form = el("form", { class: "filter", role: "search" }, ...fields);
  const controls = bindFilters(view, form, onChange);
  if (controls.slice(1).every((control) => !control.value)) fold(form);
  return form;
}

/**
 * Keeps the values of a form's fields in the page's address, so that it can be shared. Returns the fields.
 * @param {View} view
 * @param {HTMLFormElement} form
 * @param {() => unknown} onChange is called after view.query has changed
 */
export function bindFilters({ query, signal }, form, onChange) {
  const controls = /** @type {HTMLInputElement[]} */ ([...form.querySelectorAll("[name]")]);
  for (const control of controls) control.value = query.get(control.name) ?? "";
  let timer = 0;
  const apply = () => {
    clearTimeout(timer);
    timer = 0;
    if (signal.aborted) return;
    for (const { name, value } of controls) query.set(name, value.trim());
    history.replaceState(null, "", withQuery(location.hash.split("?")[0] || "#/", Object.fromEntries(query)));
    onChange();
  };
  form.addEventListener("input", () => {
    clearTimeout(timer);
    timer = setTimeout(apply, 200);
  });
  // A download must have the filters that were typed just before it.
  form.addEventListener("click", () => {
    if (timer) apply();
  }, { capture: true });
  form.addEventListener("submit", (event) => { event.preventDefault(); });
  return controls;
}

/**
 * Hides all filters but the first on a phone, where they would fill the screen above the list.
 * @param {HTMLFormElement} form
 */
function fold(form) {
  const more = button("more-filters", "More filters", () => {
    form.classList.remove("brief");
    more.remove();
    /** @type {HTMLElement} */ (form.querySelectorAll("[name]")[1]).focus();
  }, { class: "thin" });
  form.classList.add("brief");
  form.firstElementChild?.after(more);
}

/**
 * Converts a time that was typed or found in an address to RFC 3339. Anything else is returned as it
 * is, for the API to reject.
 * @param {Date} time
 * @param {string} typed
 */
export const timestamp = (time, typed) => (Number.isNaN(time.getTime()) ? typed : time.toISOString());

/**
 * Converts the days from and to of a filter, which are both included, to the API's period.
 * @param {URLSearchParams} query
 */
export function period(query) {
  const [from, to] = [query.get("from"), query.get("to")];
  return { from: from && timestamp(midnight(from), from), to: to && timestamp(midnight(to, 1), to) };
}

/**
 * Creates the buttons that download a list as CSV and as a workbook.
 * @param {() => routes.Prepared<"GET"> | Promise<routes.Prepared<"GET">>} list returns the request with the current filters
 * @param {object} options
 * @param {string} [options.prefix] of their labels
 * @param {string} [options.hint]
 * @param {boolean} [options.hledger] adds a button for hledger's journal format
 * @param {string} [options.zone] of the times in the file
 */
export function downloadButtons(list, { prefix = "", hint = "Download the whole list. Times are in this browser's time zone.", hledger = false, zone } = {}) {
  /**
   * @param {HTMLElement} pressed
   * @param {"csv" | "xlsx" | "hledger"} format
   */
  const save = async (pressed, format) => {
    if (pressed.ariaDisabled) return;
    pressed.ariaDisabled = "true";
    try {
      const { namesMissing } = await download(await list(), format, zone);
      if (namesMissing) toast(dot("warn", withoutNames(namesMissing)));
    } catch (error) {
      toast(dot("no", asProblem(error).message));
    } finally {
      pressed.ariaDisabled = null;
    }
  };
  /** @type {HTMLElement} */
  const csv = button("csv", `${prefix}CSV`, () => save(csv, "csv"), { title: hint });
  /** @type {HTMLElement} */
  const xlsx = button("xlsx", `${prefix}Excel`, () => save(xlsx, "xlsx"), { title: hint });
  /** @type {HTMLElement} */
  const journal = button("hledger", "hledger", () => save(journal, "hledger"), { title: hint });
  return el("span", "line", csv, xlsx, hledger && journal);
}

/**
 * Shows a page under a title.
 * @param {View} view
 * @param {string} title for the browser's tab
 * @param {import("./dom.js").Child[]} children
 */
export function showPage({ main, signal }, title, ...children) {
  signal.throwIfAborted();
  reportFailure(main);
  document.title = `${title} – raftbank`;
  fill(main, ...children);
}

/**
 * Reads a field that filters by metadata: "order=4711" is an exact pair, and "4711" a word.
 * @param {string | null} text
 */
export function metadataFilter(text) {
  const [, key, value] = /^(.*?)\s*=\s*(.*)$/.exec(text ?? "") ?? [];
  return value ? { q: null, metadata: { [key]: value } } : { q: text, metadata: null };
}
