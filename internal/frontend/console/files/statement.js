// An account's statement.

import { get, invalid, prepare, withQuery } from "./api.js";
import { card, columns, el, input, labelled, select, update } from "./dom.js";
import { abs, counted, date, listed, moment, money, signed, when } from "./format.js";
import { reportLineCard } from "./reportline.js";
import { actorLinks, effectiveNote, holdAddress, isBanks, leadingCells, plainUnits, shortName, termsMark, titleOf, transferAddress } from "./summary.js";
import { downloadButtons, filterForm, PagedList, period, withoutNames } from "./view.js";

const kinds = { "": "All kinds", payment: "Payments", refund: "Refunds", world: "Top-ups, payouts", pending: "Holds, pending" };

/** @type {Record<string, string | undefined>} the words for entries that do not change the balance */
const pendingWords = { reserved: "reserved for", announced: "expected from", released: "aborted transfer with", held: "held for", hold_adjusted: "hold decreased for", hold_ended: "hold ended for", hold_lowered: "hold lowered for" };

/** @typedef {api.Entry & {roles: api.Roles}} Line an entry with what its page says */

/** Precedes every effective date. Without any period, the API would go by commit time. */
const earliestDay = "1971-01-01";

/** @param {URLSearchParams} query */
const byEffectiveDate = (query) => query.get("by") === "effective";

/**
 * Returns the parameters that select the statement in a page's address.
 * @param {URLSearchParams} query
 */
function selection(query) {
  const [from, to, known_at, currency, kind, text] = ["from", "to", "known_at", "currency", "kind", "text"].map((name) => query.get(name) ?? "");
  const days = byEffectiveDate(query) ? { effective_from: from || (to ? "" : earliestDay), effective_to: to, known_at } : period(query);
  return { currency: currency === plainUnits ? "" : currency, kind, text, ...days };
}

/**
 * Says that a statement leaves out later payments, like the report that has led to it.
 * @param {URLSearchParams} query
 */
function knownAtNote(query) {
  const knownAt = query.get("known_at");
  const href = withQuery(location.hash.split("?")[0], { ...Object.fromEntries(query), known_at: null, report: null });
  return byEffectiveDate(query) && knownAt && !Number.isNaN(Date.parse(knownAt)) && [`As known at ${moment(knownAt)}. `, el("a", { href }, "Include later payments")];
}

/**
 * Returns the card with an account's statement and its filters.
 * @param {import("./view.js").View} view
 * @param {string} name
 * @param {string[]} currencies the account's own, or all in which a company account has been used
 * @param {() => void} [onFilter] is called after view.query has changed
 */
export function statementCard(view, name, currencies, onFilter) {
  const { query, signal } = view;
  if (currencies.length > 1 && !query.get("currency")) query.set("currency", currencies[0] || plainUnits);
  let currency = "";
  const route = "/console/statement/{account}";
  const path = { account: name };
  const [body, count, balances, known] = [el("tbody"), el("span", "soft"), el("p", "note soft"), el("p", "note soft")];
  const table = el("div", "scroll", el("table", "statement", columns(["Time", "wide"], ["What"], ["Amount", "n"], ["Balance", "n"]), body));
  /** @type {string | undefined} the balance at the end of a period */
  let closing;
  /** @type {PagedList<Line>} */
  const list = new PagedList({
    empty: "No entries.",
    atLeast: 10,
    isMain: true,
    async read(after) {
      const page = await get(route, { path, query: { ...selection(query), after, limit: query.get("text") || query.get("kind") ? 200 : 40 }, signal });
      if (page.currency && query.get("currency") === plainUnits) throw invalid("This account has a statement in plain units only while it has some.");
      currency = page.currency ?? "";
      if (!after) closing = undefined;
      closing ??= page.closing_balance;
      update(balances, [page.opening_balance && `Opening balance ${money(page.opening_balance, currency)}. `, closing && `Closing balance ${money(closing, currency)}.`]);
      /** @type {api.Roles} */
      const roles = { outside_accounts: page.outside_accounts ?? [] };
      const lines = page.entries.map((entry) => ({ ...entry, roles }));
      const warnings = [page.provisional && query.get("to") && "Provisional: this period can still get more entries.", page.names_missing && withoutNames(page.names_missing)];
      return { items: lines, next: page.next, warning: warnings.filter(Boolean).join(" ") };
    },
    show(entries, complete) {
      update(count, entries.length > 0 && `${complete ? "" : "Latest "}${counted(entries.length, "line")}`);
      update(known, knownAtNote(query));
      update(/** @type {HTMLElement} */ (table.querySelector("th")), byEffectiveDate(query) ? "Date" : "Time");
      update(body, entries.map((entry) => {
        const posted = !pendingWords[entry.result];
        return el("tr", {}, entryCells(entry, describe(entry, name, currency), byEffectiveDate(query)),
          el("td", posted ? "n" : "n soft", posted ? signed(entry.amount, currency) : money(abs(BigInt(entry.amount)), currency)),
          el("td", "n", posted && money(entry.balance, currency)));
      }));
    },
  });
  const total = reportLineCard(view, { name, kind: isBanks(name) ? "company" : "customer", currency: isBanks(name) ? selection(query).currency : currencies[0] });
  const reload = () => {
    onFilter?.();
    return list.load();
  };
  const element = card("Statement", count,
    filterForm(view, reload,
      el("label", "grow", "Search", input("text", { type: "search", placeholder: "Order, name or amount" })), labelled("Kind", select("kind", kinds)),
      currencies.length > 1 && labelled("Currency", select("currency", Object.fromEntries(currencies.map((code) => [code || plainUnits, code || "Units"])))),
      el("span", "break"),
      labelled("By", select("by", { "": "Commit time", effective: "Effective date" })),
      labelled("From", input("from", { type: "date" })), labelled("To", input("to", { type: "date" })),
      downloadButtons(() => prepare("GET", route, { path, query: selection(query) }))),
    list.note, table, balances, known, list.more);
  // A report's moment and figure belong to its period and currency.
  element.addEventListener("input", ({ target }) => {
    if (!(target instanceof Element) || target.matches("[name=text], [name=kind]")) return;
    for (const parameter of ["known_at", "report"]) query.delete(parameter);
    total?.remove();
  });
  // By effective date, every read goes through all of the account's rows since the period began.
  addEventListener("bankchange", () => void (byEffectiveDate(query) && list.load()), { signal });
  if (byEffectiveDate(query)) void list.load();
  return { element, total, body, refresh: async () => byEffectiveDate(query) || list.refresh() };
}

/**
 * Returns the first two cells of an entry. They lead with the time by which the statement is sorted.
 * @param {api.Entry} entry
 * @param {ReturnType<typeof describe>} row
 * @param {boolean} effective
 */
function entryCells(entry, row, effective) {
  const detail = [termsMark(entry), row.detail, row.detail && actorLinks(entry.actor)];
  if (!effective || !entry.effective_date) return leadingCells({ ...row, detail, note: effectiveNote(entry) });
  return leadingCells({ ...row, day: date(entry.effective_date, "short"), detail, note: `Committed ${when(row.time)}` });
}

/**
 * @param {Line} entry
 * @param {string} account
 * @param {string} currency
 */
function describe(entry, account, currency) {
  const { id = "", result, counterparty = "", amount } = entry;
  const time = entry.committed_at ?? entry.time;
  if (result === "opening") return { time, address: "", title: amount === "0" ? "Account opened" : "Opening balance", detail: "" };
  const pays = amount.startsWith("-");
  const own = { from: pays ? account : counterparty, to: pays ? counterparty : account, amount: "0", currency };
  const parts = entry.parts?.length ? entry.parts : [own];
  const others = parts.filter((p) => (pays ? p.from : p.to) === account).map((p) => (pays ? p.to : p.from));
  const names = [...new Set(others.length ? others : [counterparty])].map((other) => (other === "@world" ? "outside the bank" : shortName(other, currency)));
  const hold = result === "held" || result === "hold_adjusted" || result === "hold_ended" || result === "hold_lowered";
  const words = result === "hold_adjusted" && pays ? "hold increased for" : pendingWords[result];
  return {
    time,
    address: hold ? holdAddress({ id: entry.hold ?? id, from: account }) : transferAddress({ id }),
    title: titleOf({ id, reference: entry.reference, refund_of: entry.refund_of, parts }, entry.roles).replace(/^Payment$/, hold ? "Hold" : "Payment"),
    detail: `${entry.refund_of ? "refund " : ""}${words ?? (pays ? "to" : "from")} ${listed(names)}`,
  };
}
