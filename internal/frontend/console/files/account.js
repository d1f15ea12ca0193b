// Accounts: find one, see what it has and how that came about, and move money.

import { call, get, newID, pay, Problem } from "./api.js";
import { holdLists } from "./holds.js";
import { account, cents, clock, day, digits, el, every, learn, money, rows, shortID, state, tell } from "./page.js";

export async function accounts(main, signal) {
  const status = await get("v1/status", signal);
  const field = el("input", { name: "n", placeholder: "user-42:eur", "aria-label": "Account name or number", autocomplete: "off", autocapitalize: "none", required: true });
  const body = el("tbody");
  const more = el("button", { hidden: true }, "Show more");
  const dialog = openDialog(signal);
  let next = "";
  const list = async (after) => {
    const asked = new URLSearchParams({ limit: 50 });
    if (field.value) asked.set("prefix", field.value);
    if (after) asked.set("after", after);
    const page = await get(`v1/accounts?${asked}`, signal);
    if (!after) body.replaceChildren();
    body.append(...page.accounts.map((a) => el("tr", {}, el("td", {}, account(a.name)), el("td.n", {}, money(a.balance, a.currency)), el("td.n", {}, money(a.available, a.currency)),
      el("td", {}, a.currency ?? ""), el("td.wide", {}, a.state === "open" ? "" : a.state.replaceAll("_", " ")))));
    next = page.next ?? "";
    more.hidden = !next;
  };
  more.onclick = () => list(next);
  field.addEventListener("input", () => /^[a-z0-9]|^$/.test(field.value) && list(""));
  main.replaceChildren(
    el(".top", {}, el("div", {}, el("h1", {}, "Accounts"), el("p", {}, "Each account belongs to one cluster and is replicated on all of that cluster's servers.")), el("button.main", { onclick: () => dialog.open() }, "Open an account")),
    dialog.element,
    el("form.card.line", { onsubmit: (e) => { e.preventDefault(); location.hash = `#/accounts/${encodeURIComponent(field.value.replaceAll(",", ""))}`; } },
      el("label", {}, "Name or number", field), el("button.main", {}, "Show")),
    el("section.card", {}, el("h2", {}, "Named accounts"), el("table", {}, el("thead", {}, el("tr", {}, el("th", {}, "Name"), el("th.n", {}, "Balance"), el("th.n", {}, "Available"), el("th", {}, "Currency"), el("th.wide", {}, ""))), body), more),
    el("section.card", {}, el("h2", {}, "Founding accounts"), el("table", {}, el("thead", {}, el("tr", {}, el("th", {}, "Cluster"), el("th", {}, "Accounts"))),
      el("tbody", {}, status.shards.map((s) => el("tr", {}, el("td", {}, s.cluster), el("td", {}, account(s.first_account), " to ", account(s.last_account))))))),
  );
  await list("");
  field.focus();
}

/** A dialog that opens an account. The same again finds it. */
function openDialog(signal) {
  const field = (name, label, more) => el("label", {}, label, el("input", { name, autocomplete: "off", ...more }));
  const told = el("p", { role: "status" });
  const form = el("form", { method: "dialog" }, el("h2", {}, "Open an account"), field("name", "Name", { required: true, placeholder: "user-42:eur", autocapitalize: "none" }),
    field("currency", "Currency", { required: true, placeholder: "EUR", pattern: "[A-Z][A-Z0-9]{0,3}" }), told,
    el(".line", {}, el("button.main", {}, "Open"), el("button", { type: "button", onclick: () => dialog.close() }, "Close")));
  const dialog = el("dialog", {}, form);
  form.addEventListener("submit", async (e) => {
    e.preventDefault();
    const { name, currency } = Object.fromEntries(new FormData(form));
    try {
      await call("PUT", `v1/accounts/${encodeURIComponent(name)}`, { body: { currency }, signal });
      location.hash = `#/accounts/${encodeURIComponent(name)}`;
    } catch (p) {
      if (!(p instanceof Problem)) throw p;
      told.replaceChildren(state("no", p.message));
    }
  });
  return {
    element: dialog,
    open() {
      form.reset();
      tell(told, "");
      dialog.showModal();
    },
  };
}

/** An account of the bank itself has a part in each currency. */
async function ownAccount(main, signal, name) {
  const body = el("tbody");
  main.replaceChildren(
    el("div", {}, el("h1", {}, `Account ${name}`), el("p", {}, "This is one of the bank's own accounts, which have a balance on every cluster. The totals below can be inexact while transfers are running; an audit gives exact ones.")),
    el("section.card", {}, el("table", {}, el("thead", {}, el("tr", {}, el("th", {}, "Currency"), el("th.n", {}, "Balance"))), body)));
  await every(2000, signal, async () => {
    const { balances } = await get(`v1/accounts/${encodeURIComponent(name)}`, signal);
    body.replaceChildren(...Object.entries(balances).map(([code, n]) => el("tr", {}, el("td", {}, code || "–"), el("td.n", {}, money(n, code)))));
  });
}

export async function oneAccount(main, signal, n) {
  const figure = (name) => {
    const value = el("strong", {}, "–");
    return { value, card: el(".card", {}, el("small", {}, name), value) };
  };
  const [balance, available, held, out, inward] = ["Balance", "Available", "Held", "Pending out", "Pending in"].map(figure);
  const path = `v1/accounts/${encodeURIComponent(n)}`;
  if (n.startsWith("@")) return ownAccount(main, signal, n);
  const from = el("p");
  const body = el("tbody");
  const older = el("button", { hidden: true }, "Older entries");
  const dialog = payDialog(n, signal, () => look());
  const holds = holdLists(path, signal);
  main.replaceChildren(
    el(".top", {}, el("div", {}, el("h1", {}, `Account ${n}`), from), el("button.main", { onclick: () => dialog.open() }, "New transfer")),
    dialog.element,
    el("section.figures", {}, balance.card, available.card, held.card, out.card, inward.card),
    ...holds.elements,
    el("section.card", {}, el("h2", {}, "Statement"), el("table", {}, el("thead", {}, el("tr", {}, el("th", {}, "Time"), el("th.wide", {}, "Transfer"), el("th", {}, "Details"),
      el("th.n", {}, "Amount"), el("th.n", {}, "Balance"))), body), older),
  );
  document.title = `Account ${n} – raftbank`;
  let currency;
  let first = [];
  let rest = [];
  let next = "";
  const show = () => {
    rows(body, [...first, ...rest], (l) => l.row + l.result, (l) => line(l, currency));
    older.hidden = !next;
  };
  const look = async () => {
    const [a, page] = await Promise.all([get(path, signal), get(`${path}/entries?limit=25`, signal)]);
    currency = a.currency;
    const not = a.state === "open" ? "" : ` State: ${a.state.replaceAll("_", " ")}.`;
    tell(from, `${currency ? `Currency: ${currency}. ` : ""}Read from server ${a.server} at log index ${digits(a.applied)} and confirmed by a majority.${not}`);
    for (const [figure, value] of [[balance, a.balance], [available, a.available], [held, a.held], [out, a.pending_out], [inward, a.pending_in]]) tell(figure.value, money(value, currency));
    // What came since stands above. Older pages stay where they are.
    const known = new Set(page.entries.map((l) => l.row));
    rest = [...first, ...rest].filter((l) => !known.has(l.row));
    first = page.entries;
    if (!rest.length) next = page.next ?? "";
    else rest = rest.filter((l) => l.row < first.at(-1).row);
    show();
  };
  older.onclick = async () => {
    const page = await get(`${path}/entries?limit=100&after=${encodeURIComponent(next)}`, signal);
    rest.push(...page.entries);
    next = page.next ?? "";
    show();
  };
  await Promise.all([every(2000, signal, look), every(2000, signal, holds.look)]);
}

/** One line of a statement. */
function line(l, currency) {
  const words = { opening: "opening balance", reserved: "reserved for ", announced: "expected from ", released: "aborted transfer with ", held: "held for ", hold_ended: "hold ended for " }[l.result];
  const moved = l.result === "posted" || l.result === "opening";
  const pays = l.amount.startsWith("-");
  return el(moved ? "tr" : "tr.soft", {},
    el("td", { title: day(l.time) }, clock(l.time)), el("td.wide", {}, l.id ? shortID(l.id) : ""),
    el("td", {}, words ?? (pays ? "to " : "from "), l.counterparty ? account(l.counterparty) : "", l.reference ? el("span.soft", {}, ` ${l.reference}`) : ""),
    el("td.n", {}, moved && !pays ? "+" : "", money(l.amount, currency)), el("td.n", {}, moved ? money(l.balance, currency) : ""));
}

const maxParts = 16;

/** Turns what was typed for a part into what the API takes: the amount in minor units. */
async function inMinorUnits(part, signal) {
  const customer = part.from.startsWith("@") ? part.to : part.from;
  const { currency } = customer.startsWith("@") ? {} : await get(`v1/accounts/${encodeURIComponent(customer)}`, signal);
  if (currency) learn({ [currency]: (await get(`v1/currencies/${currency}`, signal)).decimal_places }); // never pay by a guess
  const amount = part.amount.trim().toLowerCase() === "all" ? "all" : cents(part.amount, currency);
  if (amount === null) throw new Problem({ title: `${part.amount} is not a valid amount: use a format like ${money("1250", currency)}`, applied: "no" });
  return { ...part, amount, currency };
}

/** A dialog that sends a transfer of one or more parts. The payer is preset to from, which may be "". */
export function payDialog(from, signal, done) {
  const field = (name, label, value) => el("label", {}, label, el("input", { name, value, autocapitalize: "none", required: true, autocomplete: "off" }));
  const list = el(".parts");
  const number = () => {
    [...list.children].forEach((part, i) => {
      part.querySelector("legend").textContent = `Part ${i + 1}`;
    });
    more.disabled = list.children.length === maxParts;
  };
  const addPart = (payer) => {
    const remove = el("button", { type: "button", onclick: () => {
      part.remove();
      number();
      more.focus();
    } }, "Remove part");
    const part = el("fieldset", {}, el("legend"), field("from", "From account", payer), field("to", "To account", ""), field("amount", "Amount", ""), remove);
    part.elements.amount.placeholder = "A number, or all";
    list.append(part);
    number();
    part.elements[payer ? "to" : "from"].focus();
  };
  const more = el("button", { type: "button", title: "All parts take effect, or none does", onclick: () => addPart(from) }, "Add part");
  const told = el("p", { role: "status" });
  const send = el("button.main", {}, "Send");
  const form = el("form", { method: "dialog" }, el("h2", {}, "New transfer"), list,
    told, el(".line", {}, send, more, el("button", { type: "button", onclick: () => dialog.close() }, "Close")));
  const dialog = el("dialog", {}, form);
  let attempt = null; // what was sent under which id: the same again, if in doubt
  form.addEventListener("submit", async (e) => {
    e.preventDefault();
    const typed = [...list.children].map(({ elements: f }) => ({ from: f.from.value, to: f.to.value, amount: f.amount.value }));
    const asked = JSON.stringify(typed);
    if (attempt?.asked !== asked) attempt = { asked, id: newID() };
    send.disabled = true;
    tell(told, "Sending …");
    try {
      const parts = await Promise.all(typed.map((part) => inMinorUnits(part, signal)));
      const t = await pay(attempt.id, parts, (p) => tell(told, `${p.message} Retrying with the same id, which cannot pay twice.`), signal);
      const moved = parts[0].amount === "all" ? ` It moved ${money(t.parts[0].amount, parts[0].currency)}.` : "";
      told.replaceChildren(state("", `Transfer committed.${moved} `, el("a", { href: `#/transfers/${t.key}` }, "View details")));
      attempt = null;
    } catch (p) {
      if (!(p instanceof Problem)) throw p;
      const again = p.retry === "same_id" ? ` The outcome is unknown. Press Send again to retry safely with the same id, ${attempt.id}.` : "";
      told.replaceChildren(state(p.applied === "no" ? "no" : "warn", p.message, p.applied === "no" ? ". No money was moved." : again));
      if (p.applied === "no") attempt = null; // a refused id stays refused: a new attempt takes a new one
    }
    send.disabled = false;
    await done().catch((p) => { // the page looks again by itself, and the dialog must stay
      if (!(p instanceof Problem)) throw p;
    });
  });
  return {
    element: dialog,
    open() {
      list.replaceChildren();
      tell(told, "");
      dialog.showModal();
      addPart(from);
    },
  };
}
