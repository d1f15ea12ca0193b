// Remembers what a form has shown of an order, and finds out whether the order has changed since.
// It uses no search, so it works while the search index is behind.

import { get, Problem } from "./api.js";
import { byActor, moneyIn } from "./format.js";
import { holdEnd } from "./summary.js";

/**
 * @typedef {object} Basis
 * @property {{key: string, from: string, state: string}} [hold]
 * @property {{key: string, refunds: string[]}[]} payments with the keys of their refunds
 */

/** @param {api.Hold} hold */
const stateOf = ({ status, amount, rest }) => `${status} ${amount} ${rest}`;

/** @param {api.Transfer} payment */
const refundKeys = ({ refunds }) => (refunds ?? []).map((refund) => refund.key);

/**
 * @param {api.Hold | null} hold
 * @param {api.Transfer[]} payments whose refunds matter
 * @returns {Basis}
 */
export const basisOf = (hold, payments = []) => ({
  hold: hold?.from ? { key: hold.key, from: hold.from, state: stateOf(hold) } : undefined,
  payments: payments.map((payment) => ({ key: payment.key, refunds: refundKeys(payment) })),
});

/**
 * Returns a text that changes with each committed refund of a payment, and never repeats.
 * @param {api.Transfer} payment
 */
export const paymentVersion = ({ key, refunds }) => `refund ${key} ${(refunds ?? []).filter((refund) => refund.status === "committed").length}`;

/**
 * Returns a text that changes with each capture and adjustment of a hold, and never repeats.
 * @param {api.Hold} hold
 */
export const holdVersion = ({ key, from, captured, adjustments }) => `hold ${key} ${from} ${captured} ${adjustments?.at(-1)?.key ?? ""}`;

/**
 * Reads an order again, and says in a sentence what has changed, or returns "". Throws a Problem if
 * it cannot read all of it.
 * @param {Basis} basis
 * @param {AbortSignal} signal
 */
export async function changeSince({ hold, payments }, signal) {
  const changes = await Promise.all([...payments.map((payment) => paymentChange(payment, signal)), hold ? holdChange(hold, signal) : ""]);
  return changes.find(Boolean) ?? "";
}

/**
 * @param {Basis["payments"][number]} before
 * @param {AbortSignal} signal
 */
async function paymentChange({ key, refunds }, signal) {
  const payment = await get("/v1/transfers/{id}", { path: { id: key }, signal });
  if (payment.refunds_unknown) throw new Problem({ detail: "A cluster that has its refunds did not respond.", retry: "same_id" });
  const added = payment.refunds?.find((refund) => !refunds.includes(refund.key));
  if (added) return `The order has been refunded in the meantime${byActor(added.actor)}.`;
  return refundKeys(payment).length < refunds.length ? "A refund of the order has been aborted in the meantime." : "";
}

/**
 * @param {NonNullable<Basis["hold"]>} before
 * @param {AbortSignal} signal
 */
async function holdChange({ key, from, state }, signal) {
  const hold = await get("/v1/holds/{id}", { path: { id: key }, query: { from }, signal });
  if (stateOf(hold) === state) return "";
  return hold.status === "held"
    ? `The hold has changed in the meantime: ${moneyIn(hold.rest, hold.currency)} is held now.`
    : `The hold has ended in the meantime: ${holdEnd(hold)}.`;
}
