// One search for payments, holds and accounts, in a dialog over any page.

import { asProblem, find, get, url, withQuery } from "./api.js";
import { button, dot, el, fill, input, svg } from "./dom.js";
import { day, isoDate, money, moneyIn, splitMoney, when, words } from "./format.js";
import { findHold } from "./order.js";
import { payeeScanSize, searchHolds, searchPayments } from "./payments.js";
import { session } from "./session.js";
import { actorNames, fundsThen, holdAddress, holdEnd, holdTitle, isReadable, shortName, stateMark, summarize, titleOf, transferAddress } from "./summary.js";
import { previewAmount } from "./typedamount.js";

/**
 * @typedef {object} Hit
 * @property {string} address
 * @property {string} title
 * @property {string} detail
 * @property {Node | null} [mark]
 * @property {string} [amount]
 * @property {string} [currency]
 * @property {string} [aside]
 * @property {boolean} [exact] the text is its id or name, so Enter opens it
 */

const maxPayments = 4;
const maxOthers = 3;
const typingPauseMs = 150;

/** Opens the search, with this text in its field. */
export function openSearch(preset = "") {
  const field = input("search", {
    value: preset, placeholder: "Order, name, e-mail, amount or id", enterkeyhint: "search", autofocus: true,
    "aria-label": "Search", role: "combobox", "aria-expanded": "true", "aria-controls": "found",
  });
  const results = el("div", { class: "found", id: "found", role: "listbox", "aria-label": "Results", tabindex: -1 });
  const status = el("span", { role: "status" });
  const close = () => { dialog.close(); };
  const dialog = el("dialog", { id: "search", "aria-label": "Search" },
    el("div", "ask", svg("svg", { viewBox: "0 0 18 18", "aria-hidden": "true" }, svg("circle", { cx: 7.5, cy: 7.5, r: 5.5 }), svg("path", { d: "M12 12l4.5 4.5" })),
      field, button("close-search", "Close", close, { "aria-keyshortcuts": "Escape" })),
    results,
    el("footer", {}, el("span", "wide", el("kbd", {}, "↑"), " ", el("kbd", {}, "↓"), " choose \u00a0 ", el("kbd", {}, "↵"), " open"), status));
  const options = () => [...results.querySelectorAll("a")];
  /** @param {HTMLAnchorElement | undefined} chosen */
  const choose = (chosen) => {
    for (const option of options()) option.ariaSelected = String(option === chosen);
    field.setAttribute("aria-activedescendant", chosen?.id ?? "");
    chosen?.scrollIntoView({ block: "nearest" });
  };
  /**
   * @param {string} text
   * @param {{groups: Record<string, Hit[]>, warnings: string[]}} found
   * @param {number} [chosen] the position of the hit to select
   */
  const show = (text, found, chosen) => {
    fill(results, ...listOf(text, found));
    choose(options().at(chosen ?? Math.max(0, Object.values(found.groups).flat().findIndex((hit) => hit.exact))));
  };

  let current = new AbortController();
  let shown = Promise.resolve();
  /** @param {number} pauseMs */
  const search = async (pauseMs) => {
    current.abort();
    const { signal } = (current = new AbortController());
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
    signal.throwIfAborted();
    const text = field.value.trim().replace(/^#/, "");
    fill(status, "Searching …");
    const byMetadata = findByMetadata(text, signal);
    const found = await findAll(text, signal);
    signal.throwIfAborted();
    // The search by metadata takes seconds in a large bank, so what else was found does not wait for it.
    const early = Object.values(found.groups).flat().length > 0;
    if (early) show(text, found);
    const complete = byMetadata.then(({ hits, warnings }) => {
      if (signal.aborted) return;
      const more = hits.filter((hit) => !found.groups.Accounts.some((a) => a.address === hit.address));
      const chosen = early ? options().findIndex((option) => option.ariaSelected === "true") : undefined;
      if (!early || more.length || warnings.length) {
        show(text, { groups: { ...found.groups, Accounts: [...found.groups.Accounts, ...more] }, warnings: [...new Set([...found.warnings, ...warnings])] }, chosen);
      }
      fill(status, text && `Results for “${text.slice(0, 24)}”`);
    });
    if (!early) await complete;
  };
  field.addEventListener("input", () => { shown = search(typingPauseMs); });
  field.addEventListener("keydown", (event) => {
    const selected = () => options().findIndex((option) => option.ariaSelected === "true");
    if (event.key === "Enter") void shown.then(() => options().at(selected())?.click());
    if (event.key !== "ArrowDown" && event.key !== "ArrowUp") return;
    event.preventDefault();
    choose(options().at((selected() + (event.key === "ArrowDown" ? 1 : -1)) % options().length));
  });
  dialog.addEventListener("click", ({ target }) => {
    if (target === dialog || (target instanceof Element && target.closest("a"))) close();
  });
  dialog.addEventListener("close", () => {
    current.abort();
    dialog.remove();
  });
  for (const type of ["hashchange", "sessionend"]) addEventListener(type, close, { once: true });
  document.body.append(dialog);
  dialog.showModal();
  field.select();
  shown = search(0);
}

/**
 * @param {string} text that was searched for
 * @param {{groups: Record<string, Hit[]>, warnings: string[]}} found
 */
function listOf(text, { groups, warnings }) {
  const hits = Object.values(groups).flat();
  return [warnings.map((warning) => el("p", "soft none", dot("warn", warning))),
    Object.entries(groups).filter(([, list]) => list.length).map(([name, list]) => el("section", { role: "group", "aria-label": name },
      el("h3", { "aria-hidden": "true" }, name), el("ul", { role: "presentation" }, list.map((hit) => option(hit, text, hits.indexOf(hit)))))),
    !hits.length && !warnings.length && el("p", "soft none", "No payments, holds or accounts match. Search finds whole words and whole ids.")];
}

/**
 * @param {Hit} hit
 * @param {string} text that was searched for
 * @param {number} position
 */
function option({ address, title, detail, mark, amount, currency, aside }, text, position) {
  /** @param {string} whole */
  const marked = (whole) => {
    const at = text ? whole.toLowerCase().indexOf(text.toLowerCase()) : -1;
    return at < 0 ? whole : [whole.slice(0, at), el("mark", {}, whole.slice(at, at + text.length)), whole.slice(at + text.length)];
  };
  return el("li", { role: "presentation" }, el("a", { href: address, role: "option", id: `found-${position}`, tabindex: -1 },
    el("span", {}, marked(title)), el("span", "n amount", amount && money(amount, currency)), el("span", "code", currency),
    el("small", {}, mark && [mark, " · "], marked(detail)), el("time", {}, aside)));
}

/**
 * Asks for everything that a text can name. A lookup that fails becomes a warning, because "nothing
 * found" would be untrue. Without a text, it returns the latest payments.
 * @param {string} text
 * @param {AbortSignal} signal
 */
async function findAll(text, signal) {
  /** @type {Set<string>} */
  const warnings = new Set();
  /**
   * @template T
   * @param {Promise<T> | false} lookup
   */
  const attempt = async (lookup) => {
    try {
      return await lookup || null;
    } catch (error) {
      warnings.add(asProblem(error).message);
      return null;
    }
  };
  /** @param {{q: string} | {account: string} | {owner: string} | false} filters */
  const search = async (filters) => {
    const [payments, holds, declined, declinedHolds] = await Promise.all([
      attempt(filters && searchPayments({ ...filters, limit: maxPayments + 1 }, "", signal)),
      attempt(filters && !!text && searchHolds({ ...filters, limit: maxOthers }, "", signal)),
      attempt(filters && !!text && searchPayments({ ...filters, declined: true, limit: maxOthers }, "", signal)),
      attempt(filters && !!text && searchHolds({ ...filters, declined: true, limit: maxOthers }, "", signal)),
    ]);
    if (payments?.warning) warnings.add(payments.warning);
    return { payments: payments?.items ?? [], holds: [...holds?.items ?? [], ...declinedHolds?.items ?? []], declined: declined?.items ?? [] };
  };
  const name = text.toLowerCase().replace(/(?<=\d),(?=\d{3})/g, "");
  const isID = /^(?!\.+$)[\w.:@-]{1,64}$/.test(text);
  const [byWords, transfer, hold, named, account, byAmount] = await Promise.all([
    search((!text || hasWords(text)) && { q: text }),
    attempt(isID && find("/v1/transfers/{id}", { path: { id: text }, signal })), // also finds a refused one
    attempt(isID && findHold(text, null, signal)),
    attempt(isID && find("/v1/accounts", { query: { prefix: name, limit: maxOthers }, signal })),
    attempt(/^(\d+|@[\w.:-]+)$/.test(name) && find("/v1/accounts/{account}", { path: { account: name }, query: { allow_provisional: true }, signal })),
    attempt(amountHits(text, signal)),
  ]);
  const accounts = [...(account ? [account] : []), ...named?.accounts ?? []];
  const isParty = named?.accounts.some((a) => a.name === name || a.name?.startsWith(`${name}:`)) ?? false;
  const party = isParty && (name.includes(":") ? { account: name } : { owner: name });
  const [byParty, toParty] = await Promise.all([search(party), attempt(isParty && searchPayments({ payee: name, declined: true, limit: payeeScanSize }, "", signal))]);
  const declined = distinct([...byParty.declined, ...toParty?.items ?? [], ...byWords.declined]).filter((t) => t.key !== transfer?.key);
  const hasMoreToParty = toParty && (toParty.next ?? (toParty.items.length > 0 && declined.length > maxOthers));
  const transfers = distinct([transfer, ...byParty.payments, ...byWords.payments]);
  /** @type {Record<string, Hit[]>} */
  const groups = {
    [text ? "Payments" : "Latest payments"]: [
      ...transfers.slice(0, maxPayments).map((t) => ({ ...paymentHit(t), exact: t.key === transfer?.key })),
      ...(transfers.length > maxPayments ? [{ address: withQuery("#/transfers", party || { q: text }), title: "More payments", detail: "with filters and CSV" }] : []),
    ],
    "Declined payments": [
      ...declined.slice(0, maxOthers).map(paymentHit),
      ...(hasMoreToParty ? [{ address: withQuery("#/transfers", { kind: "declined", payee: name }), title: `Declined payments to ${name}`, detail: "the whole list" }] : []),
    ],
    Holds: distinct([hold, ...byParty.holds, ...byWords.holds]).slice(0, maxOthers).map((h) => ({ ...holdHit(h), exact: h.key === hold?.key })),
    Accounts: accounts.map((a) => ({ ...accountHit(a), exact: a === account || a.name === name })),
    "By amount": byAmount ?? [],
  };
  return { groups, warnings: [...warnings] };
}

/** Amounts are not indexed, so the search for one begins with a period. */
const amountDays = 30;

/**
 * If a text is an amount, returns the hits that lead to its searches in each currency that it can have.
 * @param {string} text
 * @param {AbortSignal} signal
 * @returns {Promise<Hit[]>}
 */
async function amountHits(text, signal) {
  // A wrong guess only finds other payments, so a search may be more lenient than a form.
  const { number: typed, named } = splitMoney(text.replace(/\s*\p{Sc}\s*/u, "").replace(/(?<=\d)[\s'’](?=\d{3})/g, "")
    .replace(/^([a-z]{3,4})\s*(\d[\d,.]*)$|^(\d[\d,.]*)([a-z]{3,4})$/i, "$2$3 $1$4"));
  const hasDecimalComma = /^(\d+|\d{1,3}(\.\d{3})+),\d\d?$|^\d{1,3}(\.\d{3}){2,}$/.test(typed);
  const number = hasDecimalComma ? typed.replaceAll(".", "").replace(",", ".") : typed;
  if (!/^\d[\d,.]*$/.test(number)) return [];
  const { accounts, currencies } = session.owner
    ? { ...await get("/v1/accounts", { query: { limit: 256 }, signal }), currencies: [] }
    : { ...await get("/console/activity", { signal }), accounts: [] };
  const codes = new Set([...accounts, ...currencies].map(({ currency }) => currency));
  const from = isoDate(new Date().setDate(new Date().getDate() - amountDays));
  return [...codes].flatMap((currency) => {
    const amount = currency && (named ?? currency) === currency && previewAmount(number, currency);
    if (!amount) return [];
    return [["", "Payments"], ["declined", "Declined payments"]].map(([kind, title]) => ({
      address: withQuery("#/transfers", { kind, amount: moneyIn(amount, currency), from }),
      title: `${title} of ${moneyIn(amount, currency)}`, detail: `in the last ${amountDays} days`,
    }));
  });
}

/**
 * Finds the accounts whose metadata has some words. One request may not reach every account, so a
 * last hit then leads to the list that continues the search.
 * @param {string} text
 * @param {AbortSignal} signal
 * @returns {Promise<{hits: Hit[], warnings: string[]}>}
 */
async function findByMetadata(text, signal) {
  if (!hasWords(text)) return { hits: [], warnings: [] };
  try {
    const { accounts, next } = await get("/v1/accounts", { query: { q: text, limit: maxOthers }, signal });
    /** @type {Hit[]} */
    const hits = accounts.map((a) => ({ ...accountHit(a), detail: [words(a.state), ...Object.values(a.metadata ?? {})].join(" · ") }));
    const more = withQuery("#/accounts", { metadata: text.replaceAll("=", "-") }); // there, = would make it a pair
    if (next) hits.push({ address: more, title: "More accounts", detail: "not all accounts were searched" });
    return { hits, warnings: [] };
  } catch (error) {
    return { hits: [], warnings: signal.aborted ? [] : [asProblem(error).message] };
  }
}

/** @param {string} text */
const hasWords = (text) => /[\p{L}\p{N}]/u.test(text);

/**
 * Removes what was not found, and what was found twice.
 * @template {{key: string}} T
 * @param {(T | null)[]} found
 */
const distinct = (found) => [...new Map(found.flatMap((item) => (item ? [/** @type {const} */ ([item.key, item])] : []))).values()];

/**
 * @param {api.Transfer} transfer
 * @returns {Hit}
 */
function paymentHit(transfer) {
  const { payers, payees, amount, currency } = summarize(transfer);
  const time = transfer.committed_at ?? transfer.refused_at;
  return {
    address: transferAddress(transfer), title: titleOf(transfer), mark: stateMark(transfer), amount, currency,
    detail: [payers && `${payers} → ${payees}${fundsThen(transfer)}`, isReadable(transfer.id) && transfer.id, transfer.actor && `by ${actorNames(transfer.actor).join(" via ")}`].filter(Boolean).join(" · "),
    aside: time && when(time),
  };
}

/**
 * @param {api.Hold} hold
 * @returns {Hit}
 */
function holdHit(hold) {
  const { from, to, currency, status, rest, amount } = hold;
  const state = status === "held" ? `until ${day(hold.expires_at)}` : holdEnd(hold);
  return {
    address: holdAddress(hold), title: holdTitle(hold), mark: status === "held" ? dot("open", "held") : null, amount: status === "held" ? rest : status === "declined" ? hold.requested ?? amount : amount, currency,
    detail: from ? `${shortName(from, currency)} → ${shortName(to, currency)} · ${state}` : state, aside: hold.placed_at && when(hold.placed_at),
  };
}

/**
 * @param {api.Account} account
 * @returns {Hit}
 */
const accountHit = ({ account, name, state, balance, currency }) => ({
  address: url`#/accounts/${name ?? account}`, title: name ?? `Account ${account}`, detail: words(state) || "company account",
  amount: balance, currency, aside: balance && "balance",
});
