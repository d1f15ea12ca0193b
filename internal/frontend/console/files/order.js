// Reads an order: a payment with its refunds, or a hold with its captures and their refunds.
// If a part of it cannot be read, the order says so.

import { find, get, orNull } from "./api.js";
import { isReadable, wasPlaced } from "./summary.js";

/**
 * @typedef {object} Order
 * @property {string} key of the hold, or else of the payment
 * @property {api.Hold | null} hold
 * @property {api.Transfer[]} payments the payment, or the hold's captures, oldest first
 * @property {api.Transfer[]} refunds oldest first
 * @property {api.PaymentSums | null} sums null if they could not be read
 * @property {boolean} partial some captures were not found
 * @property {string} gap says what may be missing until a cluster responds, or is ""
 * @property {string} [opened] the key of the capture through which the user came to a hold
 */

/** How many of a hold's captures are read, newest first. */
const maxCaptures = 50;

/**
 * Returns the order of which a transfer is a part, or null if the bank has no such transfer.
 * @param {string} id
 * @param {AbortSignal} signal
 * @returns {Promise<Order | null>}
 */
export async function orderOfTransfer(id, signal) {
  const asked = await find("/v1/transfers/{id}", { path: { id }, signal });
  if (!asked) return null;
  const refunded = asked.status !== "aborted" && asked.refund_of;
  const payment = await withSendersID((refunded ? await find("/v1/transfers/{id}", { path: { id: refunded }, signal }) : null) ?? asked, signal);
  /** @type {api.Hold | null} */
  const hold = payment.hold && payment.status !== "aborted" ? await findHold(payment.hold, payment.parts?.at(0)?.from, signal) : null;
  if (hold && wasPlaced(hold)) return orderOfHold(hold, signal, payment);
  const [refunds, sums] = await Promise.all([refundsOf([payment], signal), sumsOf([payment], null, signal)]);
  return { key: payment.key, hold: null, payments: [payment], refunds, sums, partial: false, gap: refundGap([payment]) };
}

/**
 * @param {string} id
 * @param {string | null | undefined} payer is needed only if holds of several payers have the id
 * @param {AbortSignal} signal
 * @returns {Promise<api.Hold | null>}
 */
export const findHold = (id, payer, signal) => find("/v1/holds/{id}", { path: { id }, query: { from: payer }, signal });

/**
 * @param {api.Hold} hold
 * @param {AbortSignal} signal
 * @param {api.Transfer} [known] a capture that has been read already
 * @returns {Promise<Order>}
 */
export async function orderOfHold(hold, signal, known) {
  const page = await orNull(get("/v1/transfers", { query: { hold: hold.key, limit: maxCaptures, allow_partial: true }, signal }));
  const others = (page?.transfers ?? []).filter((t) => t.key !== known?.key && (!hold.from || t.parts?.at(0)?.from === hold.from));
  const payments = [...(known ? [known] : []), ...await Promise.all(others.map((t) => readWhole(t, signal)))].sort(byTime);
  const [refunds, sums] = await Promise.all([refundsOf(payments, signal), sumsOf(payments, hold.from || null, signal)]);
  const partial = BigInt(sums?.captured ?? 0) < BigInt(hold.captured);
  const searched = page && !page.silent?.length && !page.behind?.length;
  const gap = partial && !searched ? "Captures and their refunds may be missing, because not every cluster could be searched." : refundGap(payments);
  const same = isReadable(hold.id) ? null : await orNull(get("/v1/holds", { query: { q: hold.key, allow_partial: true }, signal }));
  const id = same?.holds.find((h) => h.key === hold.key)?.id ?? hold.id;
  return { key: hold.key, hold: { ...hold, id }, payments, refunds, sums, partial: partial && sums !== null, gap, opened: known?.key };
}

/** @param {api.Transfer[]} payments */
const refundGap = (payments) => (payments.some((p) => p.refunds_unknown) ? "Refunds may be missing, because a cluster did not respond." : "");

/**
 * @param {api.Transfer[]} payments
 * @param {string | null} payer of their hold
 * @param {AbortSignal} signal
 */
function sumsOf(payments, payer, signal) {
  const keys = payments.filter((p) => p.status === "committed").map((p) => p.key);
  return orNull(get("/console/order", { query: { payments: keys.join(" "), payer }, signal }));
}

/**
 * Reads a transfer that a list has shown in short.
 * @param {{id: string, key: string}} listed
 * @param {AbortSignal} signal
 * @returns {Promise<api.Transfer>}
 */
const readWhole = async ({ id, key }, signal) => ({ ...await get("/v1/transfers/{id}", { path: { id: key }, signal }), id });

/**
 * @param {api.Transfer[]} payments
 * @param {AbortSignal} signal
 */
const refundsOf = async (payments, signal) => (await Promise.all(payments.flatMap((p) => p.refunds ?? []).map((r) => readWhole(r, signal)))).sort(byTime);

/**
 * A transfer that is read by its key has the key as its id. Only a search returns the sender's id.
 * @param {api.Transfer} transfer
 * @param {AbortSignal} signal
 */
async function withSendersID(transfer, signal) {
  if (transfer.reason === "insufficient_funds") return withFunds(transfer, signal);
  if (isReadable(transfer.id)) return transfer;
  const page = await orNull(get("/v1/transfers", { query: { q: transfer.key, allow_partial: true }, signal }));
  return { ...transfer, id: page?.transfers.find((t) => t.key === transfer.key)?.id ?? transfer.id };
}

/**
 * Orders transfers by commit time. Those that have not committed come last.
 * @param {api.Transfer} a
 * @param {api.Transfer} b
 */
export const byTime = (a, b) => Date.parse(a.committed_at ?? "9999") - Date.parse(b.committed_at ?? "9999");

/**
 * Adds what the payer of a declined transfer had then, which only a search returns.
 * @param {api.Transfer} transfer
 * @param {AbortSignal} signal
 */
async function withFunds(transfer, signal) {
  const page = await orNull(get("/v1/transfers", { query: { q: transfer.key, declined: true, allow_partial: true }, signal }));
  const { available, reason_account } = page?.transfers.find((t) => t.key === transfer.key) ?? {};
  return { ...transfer, available, reason_account };
}
