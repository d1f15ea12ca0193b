// The list of accounts, now, at a moment in the past or ranked by balance, and the dialogs that open
// one and erase several.

import { call, find, get, invalid, learnCurrency, orNull, prepare, withQuery } from "./api.js";
import { openDialog } from "./dialog.js";
import { button, card, columns, dot, el, heading, input, labelled, select, update } from "./dom.js";
import { money, words } from "./format.js";
import { may } from "./session.js";
import { accountLink, amountCells, withSpace } from "./summary.js";
import { readAmount } from "./typedamount.js";
import { downloadButtons, every, filterForm, metadataFilter, PagedList, showPage, timestamp } from "./view.js";

/** The states of an account, with what they mean. */
export const states = {
  open: "Open", no_debits: "No debits: no payments out", no_credits: "No credits: no payments in", frozen: "Frozen: no payments in or out", closed: "Closed permanently",
};

/** @param {string | undefined} state */
export const blocksDebits = (state) => state === "frozen" || state === "no_debits";

/** How many accounts a page of the list has, and a whole ranking, as in its download. */
const pageSize = 50;

/** @param {import("./view.js").View} view */
export async function accountsPage(view) {
  const { query, signal } = view;
  const filters = () => {
    const at = query.get("at");
    const { q, metadata } = metadataFilter(query.get("metadata"));
    return {
      prefix: query.get("prefix")?.toLowerCase(), owner: query.get("owner"), currency: query.get("currency")?.toUpperCase(),
      state: /** @type {keyof typeof states | null} */ (query.get("state")), // the API rejects any other
      at: at && timestamp(new Date(at), at), q, metadata, overdrawn: query.get("overdrawn") === "true" || undefined,
    };
  };
  const sort = () => /** @type {"balance" | "-balance" | null} */ (query.get("sort")); // the API rejects any other
  const table = el("div");
  const offered = el("datalist", { id: "currencies" });
  /** @type {string[] | undefined} */
  let currencies;
  const offerCurrencies = async () => {
    currencies ??= Object.keys((await orNull(get("/console/owed", { signal })))?.balances ?? {}).filter(Boolean).sort();
    update(offered, currencies.map((value) => el("option", { value })));
  };
  const currencyLinks = () => el("p", "line", (currencies ?? []).map((currency) =>
    el("a", { class: "button", href: withQuery("#/accounts", { ...Object.fromEntries(query), currency }) }, currency)));
  const list = new PagedList({
    empty: "No named accounts match.",
    isMain: true,
    async read(after) {
      if (sort()) await offerCurrencies();
      if (sort() && !filters().currency) return { items: [], warning: "Choose a currency to rank its accounts by balance." };
      const page = await get("/v1/accounts", { query: { ...filters(), sort: sort(), after, limit: pageSize }, signal });
      return { items: page.accounts, next: page.next, warning: page.accounts.some((a) => a.provisional) ? "Provisional: this moment is not final yet." : "" };
    },
    show: (accounts) => { update(table, sort() && currencyLinks(), accounts.length > 0 && [sort() && rankingNote(), accountsTable(accounts)]); },
  });
  const downloads = downloadButtons(() => (sort()
    ? prepare("GET", "/console/ranking", { query: { ...filters(), sort: sort() } })
    : prepare("GET", "/v1/accounts", { query: filters() })));
  const others = el("div", "two half");
  showPage(view, "Accounts",
    heading("Accounts", "Choose an order to see the largest or most overdrawn, or a moment to see past balances.",
      may("accounts") && button("erase-accounts", "Erase text", () => { openErasureDialog(); }),
      may("accounts") && button("open-account", "Open an account", () => { openAccountDialog(); }, { class: "main" })),
    el("section", { class: "card", "aria-label": "Named accounts" },
      filterForm(view, () => list.load(),
        el("label", "grow", "Name starts with", input("prefix", { type: "search" })),
        labelled("Owner", input("owner")), labelled("Metadata", input("metadata", { placeholder: "crm=8841" })),
        labelled("Currency", input("currency", { maxlength: 4, list: "currencies" })), offered,
        labelled("Order", select("sort", { "": "Name", "-balance": "Largest first", balance: "Most overdrawn first" })),
        labelled("State", select("state", { "": "Any", ...Object.fromEntries(Object.keys(states).map((state) => [state, words(state)])) })),
        labelled("Balance", select("overdrawn", { "": "Any", true: "Overdrawn" })),
        labelled("Moment", input("at", { type: "datetime-local", step: "any" })), downloads),
      list.note, table, list.more),
    others);
  await Promise.all([
    every(30_000, signal, () => list.refresh()),
    every(30_000, signal, async () => { update(others, otherAccounts(await get("/v1/status", { signal }), await get("/v1/books", { signal }))); }),
  ]);
}

const rankingNote = () => el("p", "note soft",
  `Up to ${String(pageSize)} accounts are ranked. This is not a snapshot: balances were read one after another, while payments continued.`);

/**
 * @param {api.Status} status
 * @param {api.Chart} chart
 */
const otherAccounts = ({ shards }, { accounts }) => [
  card("Company accounts", el("a", { class: "soft", href: "#/books/accounts" }, accounts.length > maxCompanyRows ? `All ${String(accounts.length)}` : "Chart of accounts"),
    el("table", {}, el("tbody", {}, accounts.slice(0, maxCompanyRows).map(({ name, type }) =>
      el("tr", {}, el("td", {}, accountLink(name)), el("td", "soft", [type, purposes.get(name)].filter(Boolean).join(": "))))))),
  ...foundingCard(shards.filter((s) => s.first_account !== "0")),
];

/**
 * An empty bank has no founding accounts, and so no card.
 * @param {api.Status["shards"]} shards
 */
const foundingCard = (shards) => shards.length === 0 ? [] : [card("Founding accounts", null, el("table", {}, el("tbody", {}, shards.map((s) =>
  el("tr", {}, el("td", {}, accountLink(s.first_account), " to ", accountLink(s.last_account)), el("td", "soft", `on ${s.cluster}`))))))];

// A marketplace can have a company account for each of 1,000 shops.
const maxCompanyRows = 30;

const purposes = new Map([["@world", "everything outside the bank"], ["@fees", "what the bank earns"], ["@fx", "exchanges between currencies"]]);

/** @param {api.AccountSummary[]} accounts */
export const accountsTable = (accounts) => el("table", {}, columns(["Account"], ["Available", "n wide"], ["Balance", "n"], ["", "code"]),
  el("tbody", {}, accounts.map(({ account, name = account, state, metadata = {}, balance, available, currency }) => el("tr", {},
    el("td", {}, accountLink(name), el("small", {}, state !== "open" && withSpace(dot(state === "closed" ? "no" : "warn", words(state))),
      Object.entries(metadata).map(([key, value]) => `${key}: ${value}`).join(", "))),
    el("td", "n wide", blocksDebits(state) ? "blocked" : available && money(available, currency)), amountCells(balance, currency)))));

/** Opens the dialog that opens an account. Sending it twice opens one account. */
export function openAccountDialog(preset = "") {
  const name = input("name", { required: true, placeholder: "mia:eur", value: preset });
  const currency = input("currency", { required: true, placeholder: "EUR", maxlength: 4, value: /:([a-z]{3})$/.exec(preset)?.[1].toUpperCase() });
  const cap = input("max_balance", { inputmode: "decimal", placeholder: "none" });
  let sent = ""; // the name of a request that may have opened its account
  openDialog({
    title: "Open an account",
    intro: "The part of the name before the colon is its owner. Name and currency cannot be changed later.",
    body: [labelled("Name", name), labelled("Currency", currency), labelled("Maximum balance", cap)],
    submit: button("confirm-open", "Open", null),
    async run({ signal }) {
      const code = currency.value.trim().toUpperCase();
      if (cap.value.trim()) await learnCurrency(code);
      const body = { currency: code, max_balance: parseMaxBalance(cap.value, code) };
      const path = { account: name.value.trim() };
      const existing = await find("/v1/accounts/{account}", { path, query: { allow_provisional: true }, signal });
      if (existing?.state && path.account !== sent) throw invalid(`${path.account} exists already, in ${existing.currency ?? "units"}, and its state is ${words(existing.state)}. Nothing was changed.`);
      sent = path.account;
      await call("PUT", "/v1/accounts/{account}", { path, body, signal });
      return ["Opened ", accountLink(path.account), "."];
    },
  });
}

/**
 * Returns a maximum balance in minor units, or undefined for an empty field.
 * @param {string} text
 * @param {string | undefined} currency
 */
export function parseMaxBalance(text, currency) {
  if (["", "none"].includes(text.trim())) return undefined;
  return String(readAmount(text, currency, { zero: true }));
}

/** Opens the dialog that erases all text about several accounts, which the bank searches for at once. */
function openErasureDialog() {
  const names = el("textarea", { name: "accounts", required: true, placeholder: "mia:eur", spellcheck: "false" });
  openDialog({
    title: "Erase all text about several accounts?",
    intro: "Their metadata is erased permanently, and so are the references, value dates and metadata of their payments and holds, " +
      "with their captures and refunds. The other parties lose that text too. Names and amounts are kept, and so are earlier backups.",
    body: labelled("Accounts, one per line", names),
    submit: button("confirm-erase-accounts", "Erase permanently", null),
    async run({ signal, say }) {
      say("Searching the bank's history. Keep this dialog open …");
      const accounts = names.value.split("\n").map((name) => name.trim()).filter(Boolean);
      await call("POST", "/v1/erasures", { body: { accounts }, signal });
      return "All text about these accounts is erased.";
    },
  });
}
