// The page of one account: its balance now or in the past, statement, holds and settings.

import { accountsTable, blocksDebits, openAccountDialog } from "./accounts.js";
import { definitions, settingsCard } from "./accountsettings.js";
import { asProblem, find, get, url } from "./api.js";
import { balanceCard } from "./balancechart.js";
import { declinedCreditsCard, declinedHoldsCard, declinedTransfersCard } from "./declines.js";
import { button, card, dot, el, fill, heading, input, largeAmount, listAmount, update } from "./dom.js";
import { byActor, capital, localTime, moment, money, moneyIn, words } from "./format.js";
import { openHoldDialog } from "./holdforms.js";
import { holdsCard } from "./holds.js";
import { openPayDialog } from "./pay.js";
import { inUse } from "./payments.js";
import { may, mayPayFrom, session } from "./session.js";
import { statementCard } from "./statement.js";
import { accountLink, amountCells, isBanks, plainUnits } from "./summary.js";
import { every, PagedList, showPage, timestamp } from "./view.js";

/** @typedef {import("./view.js").View} View */

/**
 * @param {View} view
 * @param {string} asked a name or a number
 */
export async function accountPage(view, asked) {
  const { signal } = view;
  const path = { account: asked };
  const query = { allow_provisional: true };
  const found = await find("/v1/accounts/{account}", { path, query, signal });
  if (!found) return missingAccountPage(view, asked);
  const name = found.name ?? found.account;
  if (isBanks(name)) return banksAccountPage(view, name, found.balances ?? {});
  let account = found;
  const currency = account.currency ?? "";
  const title = account.name ?? `Account ${name}`;
  const [state, equation, settings] = [el("span"), el("section", { class: "card equation", "aria-label": "Balance" }), el("div", "stack")];
  const statement = statementCard(view, name, [currency]);
  const lists = [holdsCard(name, "holds", signal), holdsCard(name, "incoming-holds", signal), declinedTransfersCard(name, signal), declinedHoldsCard(name, signal)];
  const chart = balanceCard(name, currency, signal);
  const changes = changesCard(path, currency, signal);
  const others = account.name ? [otherAccountsCard(account.name, signal)] : [];
  const credits = declinedCreditsCard(name, signal);
  const preset = session.paysFrom && session.paysFrom !== name ? { to: name } : { from: name };
  const buttons = [mayPayFrom(name) && button("hold-from", "Place a hold", () => { openHoldDialog(name); }),
    (mayPayFrom(name) || session.paysFrom !== "") && button("pay-from", "Move money", () => { openPayDialog(preset); }, { class: "main" })];
  showPage(view, title,
    heading(title, state, buttons),
    statement.total,
    equation,
    chart.element,
    el("div", "two around",
      el("div", "stack side", lists.map((list) => list.element), credits.element),
      statement.element,
      el("div", "stack", others.map((list) => list.element), pastBalanceCard(path, currency, signal), settings, changes.element)));
  await Promise.all([
    every(2000, signal, async () => {
      account = await get("/v1/accounts/{account}", { path, query, signal });
      update(state, dot(account.state === "open" ? "" : account.state === "closed" ? "no" : "warn", capital(words(account.state))), currency && `, in ${currency}`,
        account.waits_for ? [". ", dot("warn", inDoubt(account))] : account.pending_in !== "0" && `. ${moneyIn(account.pending_in ?? "0", currency)} is on its way in`);
      for (const control of buttons) if (control) control.hidden = account.state === "closed";
      update(equation, equationOf(account));
      update(settings, settingsCard(() => account));
    }),
    every(3000, signal, async () => inUse(statement.body) || statement.refresh()),
    every(10_000, signal, () => Promise.all([...lists, ...others, changes].map((list) => list.refresh()))),
    every(10_000, signal, chart.refresh),
    every(30_000, signal, async () => refusesCredits(account) && credits.refresh()),
  ]);
}

/**
 * Reports whether an account can be the reason why a payment to it is declined. An owner never learns that.
 * @param {api.Account} account
 */
const refusesCredits = ({ state, max_balance }) => !session.owner && (max_balance !== undefined || (state !== "open" && state !== "no_debits"));

/**
 * Links to the other accounts of an account's owner. The card is hidden if there are none.
 * @param {string} name
 * @param {AbortSignal} signal
 */
function otherAccountsCard(name, signal) {
  const [owner] = name.split(":");
  const items = el("ul", "list");
  /** @type {PagedList<api.AccountSummary>} */
  const list = new PagedList({
    empty: "",
    async read(after) {
      const page = await get("/v1/accounts", { query: { owner, after, limit: 10 }, signal });
      return { items: page.accounts.filter((a) => a.name !== name), next: page.next };
    },
    show(accounts, complete) {
      element.hidden = complete && !accounts.length;
      update(items, accounts.map((a) => el("li", {},
        el("div", "row", accountLink(a.name ?? a.account), listAmount(a.balance, a.currency)))));
    },
  });
  const element = card(`Other accounts of ${owner}`, null, list.note, items, list.more);
  element.hidden = true;
  return { element, refresh: () => list.refresh() };
}

/**
 * Says which amounts a settled balance lacks, and why.
 * @param {api.Account} account
 */
function inDoubt({ pending_in = "0", pending_out = "0", held = "0", currency, waits_for = "" }) {
  const amounts = [
    pending_in !== "0" && `${moneyIn(pending_in, currency)} incoming`,
    pending_out !== "0" && `${moneyIn(pending_out, currency)} outgoing`,
    held !== "0" && `any capture of the ${moneyIn(held, currency)} held`,
  ].filter(Boolean);
  return `The balance is not final. In doubt until ${waits_for} answers: ${amounts.join(" and ") || "an unfinished transfer"}.`;
}

/**
 * Shows how the available amount comes about.
 * @param {api.Account} account
 */
function equationOf({ balance = "0", held = "0", pending_out = "0", credit_line = "0", available = "0", shortfall, currency, waits_for, state }) {
  /** @param {string} label @param {string | bigint} amount */
  const term = (label, amount) => el("p", "sum", el("small", {}, label), largeAmount(money(amount, currency)));
  return [
    term(waits_for ? "Settled balance" : "Balance", balance), el("i", {}, "−"),
    term("Held", held),
    ...(pending_out === "0" ? [] : [el("i", {}, "−"), term("On its way out", pending_out)]),
    el("i", {}, "+"), term("Credit line", credit_line),
    el("i", "equals", "="), term(blocksDebits(state) ? "Blocked" : "Available", available),
    ...(shortfall ? [el("i", {}, "−"), term("Shortfall", shortfall)] : []),
  ];
}

/**
 * @param {{account: string}} path
 * @param {string} currency
 * @param {AbortSignal} signal
 */
function changesCard(path, currency, signal) {
  const items = el("ul", "list");
  /** @param {api.AccountChange} change @param {api.AccountChange | undefined} before */
  const describe = ({ version, changed, state, credit_line, max_balance }, before) => (version === 0 ? "Opened" : capital([
    changed.includes("state") && (state === "open" ? "open again" : words(state)),
    changed.includes("credit_line") && `credit line ${before ? `${money(before.credit_line, currency)} ` : ""}→ ${money(credit_line, currency)}`,
    changed.includes("max_balance") && `maximum balance ${max_balance ? `→ ${money(max_balance, currency)}` : "removed"}`,
    changed.includes("metadata") && "metadata changed",
  ].filter(Boolean).join(", ") || "saved without a change"));
  const list = new PagedList({
    empty: "No changes.",
    async read(after) {
      const page = await get("/v1/accounts/{account}/changes", { path, query: { after, limit: 10 }, signal });
      return { items: page.changes, next: page.next };
    },
    show(changes) {
      update(items, changes.map((change, i) => el("li", {}, describe(change, changes.at(i + 1)), el("p", {}, moment(change.time), byActor(change.actor)))));
    },
  });
  return { element: card("Change history", null, list.note, items, list.more), refresh: () => list.refresh() };
}

/**
 * Returns a card that reads the balance at a moment in the past.
 * @param {{account: string}} path
 * @param {string} currency
 * @param {AbortSignal} signal
 */
function pastBalanceCard(path, currency, signal) {
  const at = input("at", { type: "datetime-local", step: "any", required: true, "aria-label": "Moment", value: `${localTime(Date.now()).slice(0, 10)}T00:00` });
  const result = el("div", { class: "note", role: "status" });
  const form = el("form", "filter flush", el("span", "grow", at), button("past-balance", "Show", null));
  const show = async () => {
    try {
      const then = await get("/v1/accounts/{account}", { path, query: { at: timestamp(new Date(at.value), at.value) }, signal });
      const amounts = then.balances ? Object.entries(then.balances).map(([code, n]) => moneyIn(n, code)) : [moneyIn(then.balance ?? "0", currency)];
      /** @type {[string, string][]} */
      const pairs = [["Balance", amounts.join(", ") || "0"], ["Available", then.available ? moneyIn(then.available, currency) : ""],
        ["Credit line", then.credit_line ? moneyIn(then.credit_line, currency) : ""],
        ["Maximum balance", then.max_balance ? moneyIn(then.max_balance, currency) : ""], ["State", words(then.state)]];
      fill(result, definitions(pairs.filter(([, value]) => value)), then.provisional && el("p", "note soft", dot("warn", "Provisional: this moment is not final yet.")));
    } catch (error) {
      fill(result, dot("no", asProblem(error).message));
    }
  };
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    void show();
  });
  return card("Balance in the past", null, form, result);
}

/**
 * One of the bank's own accounts has a balance and a statement in each currency.
 * @param {View} view
 * @param {string} name
 * @param {Record<string, string>} used its balances when the page was opened
 */
async function banksAccountPage(view, name, used) {
  const { signal } = view;
  const body = el("tbody");
  const path = { account: name };
  const books = await get("/v1/books", { signal });
  const type = books.accounts.find((a) => a.name === name)?.type ?? "unclassified";
  const currencies = currenciesOf(used);
  const chartPlace = el("div");
  /** @type {ReturnType<typeof balanceCard>} */
  let chart;
  let charted = "";
  const showChart = () => {
    const currency = currencies.find((code) => (code || plainUnits) === view.query.get("currency")) ?? currencies.at(0) ?? "";
    if (chartPlace.hasChildNodes() && currency === charted) return;
    charted = currency;
    chart = balanceCard(name, currency, signal);
    fill(chartPlace, chart.element);
    void chart.refresh();
  };
  const statement = statementCard(view, name, currencies, showChart);
  showChart();
  const declines = declinedTransfersCard(name, signal);
  showPage(view, name,
    heading(name, [`A company account of the type ${type}. `,
      (type === "asset" || type === "expense") && "What it pays out is negative here, and positive in the reports."],
    (mayPayFrom(name) || session.paysFrom === name) && button("pay-from-company", "Move money", () => { openPayDialog({ from: name }); }, { class: "main" })),
    statement.total,
    chartPlace,
    el("div", "two",
      el("div", "stack side",
        card("Balance", null, el("table", {}, body), el("p", "note soft", "Added up from all clusters, so it can be inexact while transfers run. Reports are exact."),
          el("a", { class: "more", href: url`#/transfers?account=${name}` }, "Search its payments")),
        declines.element,
        pastBalanceCard(path, "", signal)),
      statement.element));
  await Promise.all([
    every(2000, signal, async () => {
      const { balances = {} } = await get("/v1/accounts/{account}", { path, signal });
      if (currenciesOf(balances).some((code) => !currencies.includes(code))) dispatchEvent(new Event("pagechange"));
      update(body, Object.entries(balances).map(([currency, balance]) => el("tr", {}, amountCells(balance, currency))));
    }),
    every(10_000, signal, async () => inUse(statement.body) || statement.refresh()),
    every(10_000, signal, declines.refresh),
    every(10_000, signal, () => chart.refresh()),
  ]);
}

/**
 * Returns the currencies in which a company account has a statement, with plain units last.
 * @param {Record<string, string>} balances
 */
const currenciesOf = (balances) => Object.keys(balances).filter((code) => code || balances[code] !== "0").sort((a, b) => Number(!a) - Number(!b));

/**
 * @param {View} view
 * @param {string} name
 */
async function missingAccountPage(view, name) {
  const page = await find("/v1/accounts", { query: { prefix: name.charAt(0).toLowerCase(), limit: 256 }, signal: view.signal });
  const similar = (page?.accounts ?? []).filter((a) => editDistance(name.toLowerCase(), a.name ?? "") <= 2 || a.name?.startsWith(`${name}:`)).slice(0, 5);
  const canOpen = may("accounts") && /^(?!\d+$)[a-z0-9][a-z0-9._:-]{0,63}$/.test(name);
  showPage(view, "Not found",
    heading(`${session.owner ? "You have" : "There is"} no account ${name}.`, similar.length > 0 && "Did you mean one of these?"),
    similar.length > 0 && el("section", "card", accountsTable(similar)),
    canOpen && el("div", "line", button("open-missing", `Open ${name}`, () => { openAccountDialog(name); }), el("span", "soft", "as a new account. Its name cannot be changed later.")));
  addEventListener("bankchange", () => dispatchEvent(new Event("pagechange")), { signal: view.signal });
}

/**
 * Returns how many characters must be inserted, deleted or replaced to turn one text into another.
 * @param {string} a
 * @param {string} b
 */
function editDistance(a, b) {
  let row = Array.from({ length: b.length + 1 }, (_, j) => j);
  for (let i = 0; i < a.length; i++) {
    const next = [i + 1];
    for (let j = 0; j < b.length; j++) next.push(Math.min(next[j] + 1, row[j + 1] + 1, row[j] + Number(a[i] !== b[j])));
    row = next;
  }
  return row[b.length];
}
