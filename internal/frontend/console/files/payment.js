// The page of a payment or a hold: the whole order as a story.

import { asProblem, call } from "./api.js";
import { openDialog } from "./dialog.js";
import { button, card, columns, dot, el, heading, listAmount, update } from "./dom.js";
import { byActor, moment, money, moneyIn, reasonText, signed, when } from "./format.js";
import { holdButtons } from "./holdforms.js";
import { markKey } from "./once.js";
import { byTime, findHold, orderOfHold, orderOfTransfer } from "./order.js";
import { openRefundDialog, openReverseDialog, refundChoices, reversiblePayments } from "./refund.js";
import { openSearch } from "./search.js";
import { isDemo, learnRefundable, may, session } from "./session.js";
import { accountLink, effectiveNote, fundsThen, holdTitle, isPayeesFee, shortName, stateMark, summarize, termsMark, titleOf, wasPlaced } from "./summary.js";
import { timelineCard } from "./timeline.js";
import { every, showPage } from "./view.js";

/** @typedef {import("./order.js").Order} Order */
/** @typedef {import("./view.js").View} View */

/** How often a page with missing captures is read again: the search index may be a moment behind. */
const maxRereads = 3;

/**
 * @param {View} view
 * @param {string} id of a transfer, or of a hold
 */
export const paymentPage = (view, id) => showOrder(view, id, async () => await orderOfTransfer(id, view.signal) ?? readHold(view, id));

/**
 * @param {View} view
 * @param {string} id
 */
export const holdPage = (view, id) => showOrder(view, id, () => readHold(view, id));

/**
 * @param {View} view
 * @param {string} id
 */
async function readHold({ query, signal }, id) {
  const hold = await findHold(id, query.get("from"), signal);
  return hold && orderOfHold(hold, signal);
}

/**
 * @param {View} view
 * @param {string} id
 * @param {() => Promise<Order | null>} read
 */
async function showOrder(view, id, read) {
  const [top, details] = [el("div"), el("div", "stack")];
  /** @type {Order} */
  let order;
  let shown = "";
  let rereads = 0;
  let rereading = 0;
  const demo = !session.owner && await isDemo(view.signal);
  /** @type {HTMLDetailsElement | null} */
  let timeline = null;
  await every(30_000, view.signal, async () => {
    const [found] = await Promise.all([read(), learnRefundable(view.signal)]);
    if (!found) {
      showPage(view, "Not found", heading(`There is no payment or hold ${id}.`, "A payment that is still on its way to the bank can appear later.",
        button("search-instead", "Search", () => { openSearch(id); })));
      return;
    }
    order = found;
    const transfers = [...order.payments, ...order.refunds].sort(byTime);
    const isSettling = transfers.some((t) => t.status === "in-doubt") || (order.partial && rereads++ < maxRereads);
    clearTimeout(rereading);
    if (isSettling || order.gap || !order.sums) {
      rereading = setTimeout(() => view.signal.aborted || dispatchEvent(new Event("bankchange")), isSettling ? 1000 : 3000);
    }
    const title = order.hold ? holdTitle(order.hold) : titleOf(order.payments[0]);
    if (!top.isConnected) showPage(view, title, top, details);
    document.title = `${title} – raftbank`;
    update(top, heading(title, [sentence(order), order.gap && " ", order.gap && dot("warn", order.gap)].flat(), actions(() => order)));
    if (shown === JSON.stringify(order)) return; // keeps the selected tab
    shown = JSON.stringify(order);
    const steps = transfers.map((transfer) => ({ transfer, label: labelOf(transfer, order) }));
    const open = timeline?.open ?? demo;
    timeline = session.owner ? null : timelineCard(steps, id, view.signal);
    if (timeline) timeline.open = open;
    details.replaceChildren();
    update(details, el("div", "two half", storyCard(order, steps), sharesCard(order, steps)), timeline, textCard(order, transfers));
  });
}

/** @typedef {{transfer: api.Transfer, label: string}} Step */

/**
 * @param {api.Transfer} transfer
 * @param {Order} order
 */
function labelOf(transfer, { hold, payments, refunds }) {
  const [peers, name] = refunds.includes(transfer) ? [refunds, "Refund"] : [payments, hold ? "Capture" : transfer.refund_of ? "Refund" : "Payment"];
  return peers.length > 1 ? `${name} ${peers.indexOf(transfer) + 1}` : name;
}

/**
 * Returns the buttons of what the user can do with an order.
 * @param {() => Order} current
 */
function actions(current) {
  const { hold, payments, refunds } = current();
  const undecided = [...payments, ...refunds].find((t) => t.status === "in-doubt");
  return [
    undecided && may("transfer") && !session.owner && resolveButton(undecided.key),
    ...(hold ? holdButtons(() => current().hold ?? hold) : []),
    reversiblePayments(payments).length > 0 && button("reverse", "Reverse", () => { openReverseDialog(current()); }),
    refundChoices(payments).length > 0 && button("refund", "Refund", () => { openRefundDialog(current()); }, { class: "main" }),
  ];
}

/**
 * Returns a button that ends a transfer that is in doubt.
 * @param {string} key
 */
export const resolveButton = (key) => button("resolve", "Resolve", () => {
  openDialog({
    title: "Resolve this payment?",
    intro: "If every cluster has voted for it, it is committed. Otherwise it is aborted, and the money is available to the payer again. " +
      "The servers do the same by themselves once they can reach each other.",
    submit: button("confirm-resolve", "Resolve now", null),
    async run({ signal }) {
      try {
        await call("DELETE", "/v1/transfers/{id}", { path: { id: key }, signal });
        return "The payment is aborted. No money was moved.";
      } catch (error) {
        if (asProblem(error).fields.code !== "committed") throw error;
        return "The payment is committed.";
      }
    },
  });
}, { "data-key": key });

/** @param {api.Hold} hold that has ended without being captured in full */
const endOf = ({ ended_by }) => `The hold ${ended_by === "released" ? "was released" : ended_by === "expired" ? "expired" : "has ended"}`;

/**
 * Sums up an order in one sentence.
 * @param {Order} order
 */
function sentence({ hold, payments, refunds, sums, partial }) {
  const first = payments.at(0);
  const { payers, payees, currency, amount, exchange } = summarize(first ?? {});
  const unsummed = !sums && refunds.length > 0 ? " and was refunded, as listed below" : "";
  const back = sums && BigInt(sums.refunded) > 0n ? ` and was refunded ${money(sums.refunded, sums.currency)}` : unsummed;
  if (hold) {
    const payer = shortName(hold.from, hold.currency);
    const paid = sums && !partial && BigInt(sums.paid) > 0n ? `${payer} paid ${moneyIn(sums.paid, sums.currency)}${back}.`
      : hold.captured === "0" ? "" : `${moneyIn(hold.captured, hold.currency)} was captured.`;
    if (hold.status === "declined") return [dot("no", "Declined"), `: ${reasonText(hold.reason)}. No money was held. ${hold.from && paid}`];
    if (hold.status === "cancelled") return [dot("no", "Cancelled"), " before it was placed. No money was held."];
    if (hold.amount === "0") return paid || "The hold was decreased to nothing, and has ended.";
    if (hold.status === "held") return [dot("open", "Held"), `: ${moneyIn(hold.rest, hold.currency)} until ${moment(hold.expires_at)}. ${paid}`];
    return paid || `${endOf(hold)}, and ${moneyIn(hold.rest, hold.currency)} is available to ${payer} again.`;
  }
  if (first?.status === "aborted") {
    const parties = payers && ` from ${payers} to ${payees}`; // a cancelled transfer may have no parts
    const failed = first.reason === "condition_failed" && first.reason_account;
    const why = failed ? `the balance of ${failed} did not meet a condition` : reasonText(first.reason);
    return [dot("no", "Refused"), `: ${why}${fundsThen(first)}. No money was moved${parties}.`];
  }
  if (first?.status === "in-doubt") return [dot("warn", "In doubt"), ": not every cluster has voted yet. The money is set aside until they have."];
  if (exchange) return `${payers} exchanged ${moneyIn(amount, currency)}${back}.`;
  return `${payers} paid ${moneyIn(amount, currency)} to ${payees}${back}.`;
}

/**
 * @param {Order} order
 * @param {Step[]} steps
 */
function storyCard({ hold, payments, partial, gap }, steps) {
  const hasAccounts = Boolean(hold?.from) || steps.some(({ transfer }) => transfer.parts?.length);
  if (!hasAccounts && hold?.status !== "cancelled") {
    return card("What happened", null, el("p", "soft", "The request did not reach any account, so the bank has not stored its accounts or its amount."));
  }
  const shared = /^[^:]+: /.exec((hold ?? payments[0]).reference ?? "")?.[0] ?? ""; // such as "Order 4711: ", which the page's title has
  /**
   * @param {string} kind
   * @param {[string, import("./dom.js").Child]} text
   * @param {[bigint | string, string | undefined]} amount
   * @param {string} [time]
   */
  const item = (kind, [title, detail], [amount, currency], time) => el("li", kind, el("div", {}, el("b", {}, title), el("p", {}, detail)),
    el("span", "n", listAmount(amount, currency), time && el("time", { datetime: time, title: time }, when(time))));
  const payer = hold && shortName(hold.from, hold.currency);
  const stories = steps.filter(({ transfer }) => transfer.parts?.length).map(({ transfer, label }) => {
    const { amount, currency } = summarize(transfer);
    const kind = transfer.status === "aborted" ? "failed" : transfer.status !== "committed" ? "held" : transfer.refund_of ? "back" : "";
    const { reference = "" } = transfer;
    const own = reference.slice(reference.startsWith(shared) ? shared.length : 0);
    const title = own && steps.length + Number(!!hold) > 1 ? `${label}: ${own}` : label;
    const marks = [transfer.status !== "committed" && stateMark(transfer), " ", termsMark(transfer)];
    const notes = [transfer.effective_date && el("span", "each", effectiveNote(transfer)), ...(transfer.conditions ?? []).map(conditionNote)];
    const element = item(kind, [title, [...marks, describeParts(transfer), byActor(transfer.actor), ...notes]],
      [transfer.refund_of ? -BigInt(amount) : amount, currency], transfer.committed_at);
    return { time: transfer.committed_at ?? "9999", element };
  });
  for (const { increase, decrease, forced, reference, currency, actor, adjusted_at: time } of hold?.adjustments ?? []) {
    const title = increase ? "Hold increased" : "Hold decreased";
    stories.push({ time, element: item("held", [title + byActor(actor), [termsMark({ forced }), reference]], [increase ?? `-${decrease ?? ""}`, currency], time) });
  }
  stories.sort((a, b) => Date.parse(a.time) - Date.parse(b.time));
  return card("What happened", null, el("ol", "story",
    hold && wasPlaced(hold) && item("held", [`Held for ${shortName(hold.to, hold.currency)}`, ["Set aside on ", accountLink(hold.from), ` until ${moment(hold.expires_at)}`, byActor(hold.actor),
      hold.requested && `. Up to ${money(hold.requested, hold.currency)} was requested`]],
      [hold.initial ?? hold.amount, hold.currency], hold.placed_at),
    hold && !wasPlaced(hold) && item("failed", [`The hold was ${hold.status}${fundsThen(hold)}`,
      [...(hold.from ? [accountLink(hold.from), ` for ${shortName(hold.to, hold.currency)}`] : ["Before it arrived"]), byActor(hold.actor)]],
      [hold.requested ?? "0", hold.currency], hold.refused_at),
    stories.map((story) => story.element),
    hold?.status === "ended" && hold.rest !== "0" && item("ended", [endOf(hold) + byActor(hold.end_actor), `The rest is available to ${payer ?? ""} again`], [hold.rest, hold.currency])),
  hold?.more_adjustments && el("p", "note soft", dot("warn", "Earlier adjustments are in the payer's statement.")),
  (gap || partial) && el("p", "note soft", dot("warn", gap || "Some captures of this hold are not listed.")));
}

/**
 * Lists a transfer's parts: "38.00 to bookshop, 4.90 to courier, fee 0.76".
 * @param {api.Transfer} transfer
 */
function describeParts({ parts: all, refund_of, summary }) {
  const parts = all ?? [];
  const mixed = parts.some((p) => p.currency !== parts[0].currency);
  const side = refund_of ? "to" : "from";
  return parts.map((p) => {
    const amount = (mixed ? moneyIn : money)(p.amount, p.currency);
    const [from, to] = [`from ${shortName(p.from, p.currency)}`, `to ${shortName(p.to, p.currency)}`];
    if (isPayeesFee(p, parts, summary)) return refund_of ? `${amount} of the fee returned` : `fee ${amount}`;
    return `${amount} ${p[side] !== parts[0][side] ? `${from} ${to}` : refund_of ? from : to}`;
  }).join(", ");
}

/** @param {api.Condition} condition */
function conditionNote({ account, min, max, currency }) {
  const [lowest, highest] = [min, max].map((bound) => (bound ? moneyIn(bound, currency) : ""));
  const range = !max ? `at least ${lowest}` : !min ? `at most ${highest}` : `from ${lowest} to ${highest}`;
  return el("span", "each", "Only if the balance of ", accountLink(account), ` is ${min === max ? lowest : range}`);
}

/** With more transfers than this, only the totals fit. */
const maxShareColumns = 4;

/**
 * Shows what each account has gained or lost, in a table for each currency.
 * @param {Order} order
 * @param {Step[]} steps
 */
function sharesCard({ sums, gap, partial }, steps) {
  if (!sums || gap) return card("Who got what", null, el("p", "soft", dot("warn", "The totals cannot be read at the moment.")));
  const committed = steps.filter((s) => s.transfer.status === "committed");
  const shown = committed.length > 1 && committed.length <= maxShareColumns ? committed : [];
  /** @param {api.Share} share */
  const row = ({ account, currency, changes, total }) => el("tr", {},
    el("td", {}, accountLink(account, shortName(account, currency))),
    shown.map((s) => changes[s.transfer.key]).map((change) => el("td", "n wide", change && signed(change, currency))),
    el("td", "n", el("b", {}, signed(total, currency))));
  const tables = [...new Set(sums.shares.map((s) => s.currency))].map((currency) => el("table", {},
    columns([currency ?? "Account"], ...shown.map((s) => /** @type {[string, string]} */ ([s.label, "n wide"])), ["Total", "n"]),
    el("tbody", {}, sums.shares.filter((s) => s.currency === currency).map(row))));
  return card("Who got what", null, tables.length ? el("div", "stack scroll", tables) : !partial && el("p", "soft", "No money has moved."),
    partial && el("p", "note soft", dot("warn", "Only the listed captures are counted.")));
}

/**
 * @param {Order} order
 * @param {api.Transfer[]} transfers
 */
function textCard({ key, hold }, transfers) {
  const records = hold ? [hold, ...hold.adjustments ?? [], ...transfers] : transfers;
  /** @type {Map<string, Set<string>>} the values of each field and metadata key */
  const texts = new Map();
  for (const [name, value] of records.flatMap((r) => [["Reference", r.reference ?? ""], ["Value date", r.date ?? ""], ...Object.entries(r.metadata ?? {})])) {
    if (value && name !== markKey) texts.set(name, (texts.get(name) ?? new Set()).add(value));
  }
  const erase = () => {
    openDialog({
      title: "Erase the text?",
      intro: "The references, value dates and metadata on this page are erased permanently, and searches no longer find them. " +
        "Keys are then shown instead of ids. The amounts and accounts are kept, and so are earlier backups.",
      submit: button("confirm-erase", "Erase", null),
      async run({ signal }) {
        try {
          if (hold) await call("DELETE", "/v1/holds/{id}/text", { path: { id: hold.key }, query: { from: hold.from }, signal });
        } catch (error) {
          if (asProblem(error).fields.code !== "hold_not_found") throw error; // the answer for a declined hold, whose text is erased too
        }
        for (const transfer of transfers) await call("DELETE", "/v1/transfers/{id}/text", { path: { id: transfer.key }, signal });
        return "The text is erased.";
      },
    });
  };
  /** @param {string} name @param {import("./dom.js").Child} value */
  const row = (name, value) => el("tr", {}, el("td", "field", name), el("td", {}, value));
  const uuid = records.find((r) => r.key === key)?.uuid;
  const ids = records.map((r) => r.id).filter((id) => id !== key);
  return card("Ids and text", texts.size > 0 && may("accounts") && button("erase", "Erase the text", erase), el("table", {}, el("tbody", {},
    [...texts].map(([name, values]) => row(name, [...values].map((value) => el("span", "each", value)))),
    ids.length > 0 && row(ids.length > 1 ? "Ids" : "Id", ids.map((id, i) => [i > 0 && ", ", el("code", {}, id)])),
    row("Key", el("code", {}, key)),
    uuid && row("Key as a UUID", el("code", {}, uuid)))));
}
