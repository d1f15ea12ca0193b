// An account's statement.

import { get, url, withQuery } from "./api.js";
import { card, columns, el, input, select, update } from "./dom.js";
import { abs, counted, listed, money, signed, sum } from "./format.js";
import { holdAddress, leadingCells, shortName, titleOf, transferAddress } from "./summary.js";
import { downloadButtons, filterForm, PagedList, period } from "./view.js";

const kinds = { "": "All kinds", payment: "Payments", refund: "Refunds", world: "Top-ups, payouts", pending: "Holds, pending" };

/** @type {Record<string, string | undefined>} the words for entries that do not change the balance */
const pendingWords = { reserved: "reserved for", announced: "expected from", released: "aborted transfer with", held: "held for", hold_ended: "hold ended for" };

/** @param {api.Entry} entry */
const kindOf = (entry) => (pendingWords[entry.result] ? "pending" : entry.refund_of ? "refund" : entry.counterparty === "@world" || entry.result === "opening" ? "world" : "payment");

/**
 * Returns the card with an account's statement and its filters.
 * @param {import("./view.js").View} view
 * @param {string} name
 * @param {string} currency
 */
export function statementCard(view, name, currency) {
  const { query, signal } = view;
  const path = url`v1/accounts/${name}/entries`;
  const [body, totals, balances] = [el("tbody"), el("span", "soft"), el("p", "note soft")];
  /** @type {string | undefined} the balance at the end of a period */
  let closing;
  /** @param {api.Entry} entry */
  const matches = (entry) => {
    const { title, detail } = describe(entry, name, currency);
    const text = [title, detail, entry.id, money(entry.amount, currency), ...Object.values(entry.metadata ?? {})].join(" ").toLowerCase();
    const kind = query.get("kind");
    return (kind ? kindOf(entry) === kind : kindOf(entry) !== "pending") && text.includes(query.get("text")?.toLowerCase() ?? "");
  };
  const list = new PagedList({
    empty: "No entries.",
    atLeast: 10,
    async read(after) {
      /** @type {api.StatementPage} */
      const page = await get(withQuery(path, { ...period(query), after, limit: query.get("text") || query.get("kind") ? 200 : 40 }), signal);
      if (!after) closing = undefined;
      closing ??= page.closing_balance;
      update(balances, [page.opening_balance && `Opening balance ${money(page.opening_balance, currency)}. `, closing && `Closing balance ${money(closing, currency)}.`]);
      return { items: page.entries.filter(matches), next: page.next, warning: page.provisional && query.get("to") ? "Provisional: this period can still get more entries." : "" };
    },
    show(entries, complete) {
      const amounts = entries.filter((entry) => kindOf(entry) !== "pending").map((entry) => BigInt(entry.amount));
      const [credits, debits] = [sum(amounts.filter((n) => n > 0n)), sum(amounts.filter((n) => n < 0n))];
      update(totals, amounts.length > 0 && `${complete ? "" : "Latest "}${counted(amounts.length, "line")}: ${money(credits, currency)} in, ${money(-debits, currency)} out`);
      update(body, entries.map((entry) => {
        const posted = kindOf(entry) !== "pending";
        return el("tr", {}, leadingCells(describe(entry, name, currency)),
          el("td", posted ? "n" : "n soft", posted ? signed(entry.amount, currency) : money(abs(BigInt(entry.amount)), currency)),
          el("td", "n", posted && money(entry.balance, currency)));
      }));
    },
  });
  const kind = select("kind", kinds);
  kind.ariaLabel = "Kind";
  const element = card("Statement", totals,
    filterForm(view, () => list.load(),
      input("text", { type: "search", placeholder: "Order, name or amount", "aria-label": "Search this statement" }),
      input("from", { type: "date", "aria-label": "From" }), input("to", { type: "date", "aria-label": "To" }), kind, downloadButtons(path, () => period(query))),
    el("table", {}, columns(["Time", "wide"], ["What"], ["Amount", "n"], ["Balance", "n"]), body), balances, list.note, list.more);
  return { element, body, refresh: () => list.refresh() };
}

/**
 * @param {api.Entry} entry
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
  const hold = result === "held" || result === "hold_ended";
  return {
    time,
    address: hold ? holdAddress({ id, from: account }) : transferAddress({ id }),
    title: titleOf({ id, reference: entry.reference, refund_of: entry.refund_of, parts }).replace(/^Payment$/, hold ? "Hold" : "Payment"),
    detail: `${entry.refund_of ? "refund " : ""}${pendingWords[result] ?? (pays ? "to" : "from")} ${listed(names)}`,
  };
}
