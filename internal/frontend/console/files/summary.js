// Describes a transfer in a few words, and links to transfers, holds and accounts.

import { url, withQuery } from "./api.js";
import { dot, el } from "./dom.js";
import { date, listed, moment, money, moneyIn, when } from "./format.js";
import { clientServer, session } from "./session.js";

/** Stands for the currency without a name in the address of a statement. */
export const plainUnits = "units";

/** @param {string} account */
export const isBanks = (account) => account.startsWith("@");

/**
 * Returns a short name for an account in a place that shows the currency: "mia" for mia:eur.
 * @param {string} account
 */
export function shortName(account, currency = "") {
  if (/^\d+$/.test(account)) return `account ${account}`;
  const suffix = `:${currency.toLowerCase()}`;
  return account.endsWith(suffix) ? account.slice(0, -suffix.length) : account;
}

/**
 * Links to an account, if the user may see it.
 * @param {string} account
 */
export function accountLink(account, label = account) {
  const visible = !session.owner || account.split(":")[0] === session.owner;
  return visible ? el("a", { href: url`#/accounts/${account}` }, label) : label;
}

/** @param {{id: string}} transfer */
export const transferAddress = ({ id }) => url`#/transfers/${id}`;

/** @param {{id: string, from: string}} hold */
export const holdAddress = ({ id, from }) => url`#/holds/${id}?from=${from}`;

/**
 * Reports whether an id was chosen to be read, unlike a key or a ULID.
 * @param {string} id
 */
export const isReadable = (id) => !/^[0-9A-Z]{26}$/.test(id);

/** @type {api.Roles} for a transfer that comes without a summary, such as the response to a payment */
const builtInRoles = { outside_accounts: ["@world"], fee_accounts: ["@fees"] };

/**
 * Names a part that moves a customer's money into or out of the bank. It returns "" for any other.
 * @param {Pick<api.Part, "from" | "to">} part
 * @param {api.Roles} roles
 */
export function outsideKind({ from, to }, { outside_accounts: outside = [] } = builtInRoles) {
  if (outside.includes(from) && !isBanks(to)) return "Top-up";
  return outside.includes(to) && !isBanks(from) ? "Payout" : "";
}

/**
 * Reports whether a part is a fee that a payee of the same transfer pays, or gets back in a refund.
 * @param {api.Part} part
 * @param {api.Part[]} parts
 * @param {api.Roles} roles
 */
export const isPayeesFee = ({ from, to }, parts, { fee_accounts: fees = [] } = builtInRoles) =>
  (fees.includes(to) && parts.some((p) => p.to === from)) || (fees.includes(from) && parts.some((p) => p.from === to));

/**
 * Describes a transfer by the API's summary. The response to a payment has only a total, and the
 * amount is empty if there is neither.
 * @param {Pick<api.Transfer, "parts" | "total" | "summary">} transfer
 */
export function summarize({ parts: all, total, summary }) {
  const parts = all ?? [];
  const currency = (summary ?? parts.at(0))?.currency ?? "";
  const exchange = parts.some((p) => p.from === "@fx") && parts.some((p) => p.to === "@fx");
  /** @param {string[]} accounts */
  const names = (accounts = []) => listed(accounts.map((account) => (exchange ? account : shortName(account, currency))));
  return {
    currency, exchange,
    amount: (summary ?? total?.find((m) => (m.currency ?? "") === currency))?.amount ?? "",
    payers: names(summary?.from),
    payees: names(summary?.to),
  };
}

/**
 * Returns the reference of a transfer, or else its sender's id, or else what kind of transfer it is.
 * @param {Pick<api.Transfer, "id" | "reference" | "parts" | "refund_of" | "summary">} transfer
 * @param {api.Roles | undefined} roles
 */
export function titleOf(transfer, roles = transfer.summary) {
  if (transfer.reference) return transfer.reference;
  if (isReadable(transfer.id)) return transfer.id;
  if (transfer.refund_of) return "Refund";
  if (summarize(transfer).exchange) return "Exchange";
  const first = transfer.parts?.at(0);
  const kind = first ? outsideKind(first, roles) : "";
  return kind || "Payment";
}

/** @param {api.Hold} hold */
export const holdTitle = (hold) => hold.reference ?? (isReadable(hold.id) ? hold.id : "Hold");

/**
 * Says how a hold has ended.
 * @param {api.Hold} hold
 */
export const holdEnd = ({ status, ended_by }) => (ended_by === "captured" ? "captured in full" : ended_by ?? status);

/**
 * Reports whether a hold has ever set money aside, unlike one that was declined or cancelled.
 * @param {api.Hold} hold
 */
export const wasPlaced = ({ status }) => status !== "declined" && status !== "cancelled";

/**
 * Returns the mark of a transfer that is not an ordinary, completed payment.
 * @param {api.Transfer} transfer
 */
export function stateMark({ status, refund_of }) {
  if (status === "in-doubt") return dot("warn", "in doubt");
  if (status === "aborted") return dot("no", "refused");
  return refund_of ? dot("open", "refund") : null;
}

/**
 * Returns a mark that words can follow, if there is one.
 * @param {HTMLElement | null} mark
 */
export const withSpace = (mark) => mark && el("span", {}, mark, " ");

/**
 * Returns the mark of a payment or hold that skipped checks, if it did.
 * @param {{overdraw?: boolean | undefined, forced?: boolean | undefined}} terms
 */
export const termsMark = ({ overdraw, forced }) => (forced || overdraw) && withSpace(dot("warn", forced ? "forced" : "overdraw"));

/**
 * Returns the line below the description of a payment with an effective date.
 * @param {{effective_date?: string}} payment
 */
export const effectiveNote = ({ effective_date }) => (effective_date ? `Effective ${date(effective_date, "short")}` : "");

/**
 * Returns the names of an actor that a list shows. This client server's own token would be on nearly every line.
 * @param {api.Actor} actor
 */
export const actorNames = ({ by, via }) => (via === by || via === clientServer.token ? [by] : [by, via]);

/**
 * Returns an actor's names, such as "alice via web", each of which leads to its payments.
 * @param {api.Actor} actor
 * @param {Record<string, string>} filters the other filters of that list
 */
export const actorFilterLinks = (actor, filters) =>
  actorNames(actor).flatMap((name, i) => [i > 0 && " via ", el("a", { href: withQuery("#/transfers", { ...filters, actor: name }) }, name)]);

/**
 * Returns the end of a line in a list, such as ", by alice".
 * @param {api.Actor | undefined} actor
 * @param {Record<string, string>} filters the other filters of that list
 */
export const actorLinks = (actor, filters = {}) => actor && el("span", {}, ", by ", actorFilterLinks(actor, filters));

/**
 * @typedef {object} Row
 * @property {string} [time]
 * @property {string} [day] is shown in place of the time
 * @property {string} [note] a further line
 * @property {string} address
 * @property {string} title
 * @property {import("./dom.js").Child} detail
 */

/**
 * Returns the first two cells of a row in a list of payments. On a phone, the time is part of the second.
 * @param {Row} row
 */
export const leadingCells = ({ time, day = time && when(time), address, title, detail, note }) => [
  el("td", "when wide", day),
  el("td", {}, address ? el("a", { href: address }, title) : title, el("small", {}, detail, day && el("span", "thin", `${[detail].flat(2).some(Boolean) ? ", " : ""}${day}`)),
    note && el("small", {}, note)),
];

/**
 * Returns the cells of an amount and its currency.
 * @param {string | bigint} amount
 */
export const amountCells = (amount, currency = "") => [el("td", "n", amount !== "" && money(amount, currency)), el("td", "code", currency)];

/**
 * @param {api.Transfer} transfer
 * @param {Record<string, string>} [filters] of the list, which a click on the actor keeps
 */
export function paymentRow(transfer, filters) {
  const { payers, payees, amount, currency } = summarize(transfer);
  const detail = [withSpace(stateMark(transfer)), termsMark(transfer), `${payers} → ${payees}${fundsThen(transfer)}`, actorLinks(transfer.actor, filters)];
  return el("tr", {}, leadingCells({ time: transfer.committed_at ?? transfer.refused_at, address: transferAddress(transfer), title: titleOf(transfer), detail, note: effectiveNote(transfer) }),
    amountCells(amount, currency));
}

/**
 * @param {api.Hold} hold
 * @param {Record<string, string>} [filters] of the list, which a click on the actor keeps
 */
export function holdRow(hold, filters) {
  const { from, to, currency, status } = hold;
  const detail = [status === "held" ? withSpace(dot("open", "held")) : `${holdEnd(hold)}: `, `${shortName(from, currency)} → ${shortName(to, currency)}${fundsThen(hold)}`,
    actorLinks(hold.actor, { ...filters, kind: "holds" })];
  const note = status === "held" ? `Expires ${moment(hold.expires_at)}` : "";
  return el("tr", {}, leadingCells({ time: hold.placed_at ?? hold.refused_at, address: holdAddress(hold), title: holdTitle(hold), detail, note }),
    amountCells(holdAmount(hold), currency));
}

/**
 * Returns the amount that a list shows for a hold: what is left of it, what was requested, or what it was.
 * @param {api.Hold} hold
 */
export const holdAmount = (hold) => (hold.status === "held" ? hold.rest : hold.status === "declined" ? hold.requested ?? "0" : hold.amount);

/**
 * Returns what the payer had when it lacked funds, such as "12.50 EUR", or "" if the response does not say.
 * @param {api.Transfer | api.Hold} declined
 */
export function availableThen(declined) {
  if (!declined.available) return "";
  const currency = "expires_at" in declined ? declined.currency : declined.parts?.find((p) => p.from === declined.reason_account)?.currency;
  return moneyIn(declined.available, currency);
}

/**
 * Is availableThen as the end of a sentence.
 * @param {api.Transfer | api.Hold} declined
 */
export const fundsThen = (declined) => (declined.available ? ` (${availableThen(declined)} available then)` : "");
