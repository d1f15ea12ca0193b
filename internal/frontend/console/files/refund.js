// The dialogs that refund and reverse a payment. The API divides a refund over the parts.

import { asProblem, invalid, prepare } from "./api.js";
import { openDialog } from "./dialog.js";
import { button, dot, el, fill, input, labelled, select, update } from "./dom.js";
import { invalidAmount, money, moneyIn, parseMoney, signed, sum } from "./format.js";
import { sendOnce, unansweredOrder } from "./once.js";
import { explainRefusal } from "./pay.js";
import { mayRefundFrom, session } from "./session.js";
import { isPayeesFee, netChanges, shortName, summarize, titleOf } from "./summary.js";
import { termsFields } from "./terms.js";

/**
 * A part of a payment of which something can still be refunded.
 * @typedef {api.Part & {payment: api.Transfer, index: number, left: bigint}} OpenPart
 */

/**
 * @param {api.Transfer} payment
 * @returns {OpenPart[]}
 */
const openParts = (payment) => (payment.parts ?? [])
  .map((part, index) => ({ ...part, payment, index, left: BigInt(payment.refundable?.[index] ?? 0) }))
  .filter((part) => part.left > 0n);

/**
 * What the user can choose to refund: a whole payment, or one of its parts alone.
 * @typedef {object} Choice
 * @property {api.Transfer} payment
 * @property {string} label
 * @property {bigint} left
 * @property {string} currency
 * @property {api.Part[]} parts that may be refunded
 * @property {(amount: string) => api.RefundRequest} body returns the request for an amount
 */

/**
 * @param {api.Transfer} payment
 * @returns {Choice[]}
 */
function choicesOf(payment) {
  const { refund_limit: limit } = payment;
  const all = payment.parts ?? [];
  // The API leaves out what an owner has not received. Anyone else needs the rights for every part.
  const parts = openParts(payment).filter((part) => !session.owner || mayRefundFrom(part.to));
  const whole = limit && limit.left !== "0" && parts.length > 0 && parts.every((part) => mayRefundFrom(part.to))
    ? [{ payment, parts, label: "The whole payment", left: BigInt(limit.left), currency: limit.currency ?? "", body: (/** @type {string} */ amount) => ({ [limit.field]: amount }) }]
    : [];
  if (whole.length > 0 && parts.length === 1) return whole;
  return [...whole, ...parts.filter((part) => mayRefundFrom(part.to) && !isPayeesFee(part, all)).map((part) => ({
    payment, parts: [part], left: part.left, currency: part.currency ?? "",
    label: `Only ${shortName(part.from, part.currency)} → ${shortName(part.to, part.currency)}`,
    body: (/** @type {string} */ amount) => /** @satisfies {api.RefundRequest} */ ({ amounts: all.map((_, i) => (i === part.index ? amount : "0")) }),
  }))];
}

/**
 * Returns what the user may refund of some payments. An exchange can only be reversed whole.
 * @param {api.Transfer[]} payments
 */
export const refundChoices = (payments) => payments.filter((payment) => !summarize(payment).exchange).flatMap(choicesOf);

/**
 * Returns the payments that the user may reverse.
 * @param {api.Transfer[]} payments
 */
export const reversiblePayments = (payments) =>
  payments.filter((payment) => !session.owner && openParts(payment).length > 0 && openParts(payment).every((part) => mayRefundFrom(part.to)));

const refundRoute = "/v1/transfers/{id}/refunds/{refund}";

/** @param {string} key of the order: a payment, or the hold of several */
const subjectOf = (key) => `refund ${key}`;

/**
 * Reports whether a refund of an order has been sent from this tab without a response.
 * @param {string} key
 */
export const hasUnansweredRefund = (key) => unansweredOrder(subjectOf(key)) !== null;

/**
 * Sends a refund of an order, or the earlier one if its outcome is still unknown.
 * @param {string} key
 * @param {(id: string) => import("./once.js").Order} create
 * @param {api.Part[]} parts of the payment that the refund mirrors
 * @param {import("./dialog.js").Progress} progress
 */
async function sendRefund(key, create, parts, progress) {
  try {
    const refund = await sendOnce(subjectOf(key), create, progress);
    const { amount, currency, exchange } = summarize(refund);
    const shares = (refund.parts ?? []).map((p) => `${money(p.amount, p.currency)} from ${shortName(p.from, p.currency)}`);
    const kept = (refund.not_refunded ?? []).map((p) => ` The ${moneyIn(p.amount, p.currency)} from ${p.from} to ${p.to} is between company accounts, and was not refunded.`);
    return `Refunded ${moneyIn(amount, currency)}${shares.length > 1 && !exchange ? `: ${shares.join(", ")}` : ""}.${kept.join("")}`;
  } catch (error) {
    if (!asProblem(error).fields.applied) throw error;
    throw explainRefusal(error, parts.map((p) => ({ ...p, from: p.to })));
  }
}

/**
 * Opens a dialog that can only resend the refund whose outcome is unknown.
 * @param {string} key
 * @param {api.Transfer[]} payments
 */
export function openRetryDialog(key, payments) {
  const order = unansweredOrder(subjectOf(key));
  if (!order) return;
  const parts = payments.flatMap((payment) => payment.parts ?? []).map((part) => ({ ...part, amount: "" }));
  openDialog({
    title: "Finish the earlier refund",
    intro: `Your ${order.description} got no response, so it may or may not have been made. Sending it again is safe: it keeps its id, and is applied at most once.`,
    submit: button("retry-refund", `Finish the ${order.description}`, null),
    run: (progress) => sendRefund(key, () => order, parts, progress),
  });
}

/** @param {api.Transfer[]} payments */
function refundedSoFar(payments) {
  const { currency } = summarize(payments[0]);
  const paid = sum(payments.map((payment) => payment.refund_limit?.whole ?? "0"));
  const refunded = paid - sum(payments.map((payment) => payment.refund_limit?.left ?? "0"));
  return `${refunded ? money(refunded, currency) : "Nothing"} of ${moneyIn(paid, currency)} has been refunded so far.`;
}

/**
 * Opens the dialog that refunds some or all of one of an order's payments.
 * @param {string} key
 * @param {api.Transfer[]} payments
 */
export function openRefundDialog(key, payments) {
  const choices = refundChoices(payments);
  const choice = select("part", Object.fromEntries(choices.map((c, i) =>
    [i, `${c.label}, ${money(c.left, c.currency)} left${payments.length > 1 ? ` of capture ${payments.indexOf(c.payment) + 1}` : ""}`])));
  const field = input("amount", { inputmode: "decimal", required: true, autofocus: true });
  const reference = input("reference", { maxlength: 140, autocapitalize: "sentences", placeholder: "A damaged book" });
  const [limit, code, payer] = [el("span"), el("span"), el("span")];
  const status = el("p", { class: "result", role: "status" });
  const terms = termsFields({ overdraw: true });
  const submit = button("confirm-refund", "Refund", null);

  /** Returns the refund that the form describes. Throws a Problem if there is none. */
  const read = () => {
    const chosen = choices[choice.selectedIndex];
    const amount = parseMoney(field.value, chosen.currency);
    if (!amount) throw invalid(field.value.trim() ? invalidAmount(field.value, chosen.currency) : "Enter an amount.");
    if (amount > chosen.left) throw invalid(`Only ${moneyIn(chosen.left, chosen.currency)} can still be refunded.`);
    return { ...chosen, amount };
  };
  const preview = () => {
    try {
      const { parts, amount, currency } = read();
      const [{ from, to }] = parts;
      fill(status, parts.length > 1
        ? `${moneyIn(amount, currency)} is refunded. Every part, including any fee, goes back in proportion.`
        : `${shortName(from, currency)} gets ${moneyIn(amount, currency)} from ${shortName(to, currency)}.`);
      update(submit, `Refund ${moneyIn(amount, currency)}`);
    } catch (error) {
      fill(status, dot("no", asProblem(error).message));
      update(submit, "Refund");
    }
  };
  const choose = () => {
    const { left, currency, parts } = choices[choice.selectedIndex];
    field.value = limit.textContent = money(left, currency);
    fill(code, currency);
    fill(payer, summarize({ parts }).payers);
    preview();
  };
  choice.addEventListener("change", choose);
  field.addEventListener("input", preview);
  choose();
  openDialog({
    title: "Refund", intro: refundedSoFar(payments), status, submit,
    body: [labelled("What to refund", choice), labelled(["Amount (up to ", limit, ")"], el("span", "money", field, code)), labelled(["Reason (visible to ", payer, ")"], reference),
      terms.element],
    run(progress) {
      const { payment, parts, amount, currency, body: request } = read();
      const body = { ...request(String(amount)), reference: reference.value.trim() || undefined, ...terms.read() };
      const description = `refund of ${moneyIn(amount, currency)}`;
      const asked = parts.map((part) => ({ ...part, amount: parts.length === 1 ? String(amount) : "" }));
      return sendRefund(key, (id) => ({ ...prepare("PUT", refundRoute, { path: { id: payment.key, refund: id }, body }), description }), asked, progress);
    },
  });
  field.select();
}

/**
 * Opens the dialog that returns all that is left of one of an order's payments.
 * @param {string} key
 * @param {api.Transfer[]} payments
 */
export function openReverseDialog(key, payments) {
  const candidates = reversiblePayments(payments);
  const choice = select("payment", Object.fromEntries(candidates.map((payment, i) => [i, titleOf(payment)])));
  const reference = input("reference", { maxlength: 140, autocapitalize: "sentences", placeholder: "Sent by mistake" });
  const effects = el("tbody");
  const terms = termsFields({ overdraw: true });
  const submit = button("confirm-reverse", "Reverse", null);
  const read = () => {
    const payment = candidates[choice.selectedIndex];
    const parts = openParts(payment).map((part) => ({ ...part, amount: String(part.left) }));
    const { amount, currency } = summarize({ parts });
    return { payment, parts, total: moneyIn(amount, currency) };
  };
  const preview = () => {
    const { parts, total } = read();
    const changes = netChanges(parts).filter((c) => c.amount !== 0n).sort((a, b) => Number(a.amount < 0n) - Number(b.amount < 0n));
    fill(effects, changes.map(({ account, currency, amount }) =>
      el("tr", {}, el("td", {}, shortName(account, currency)), el("td", "n", signed(-amount, currency)), el("td", "code", currency))));
    update(submit, `Reverse ${total}`);
  };
  choice.addEventListener("change", preview);
  preview();
  openDialog({
    title: "Reverse this payment?",
    intro: "Use this if the payment was a mistake. Everyone returns what they received, in one transfer.",
    body: [payments.length > 1 && labelled("Payment", choice), el("table", {}, effects), labelled("Reason", reference), terms.element],
    submit,
    run(progress) {
      const { payment, parts, total } = read();
      const body = { all: true, reference: reference.value.trim() || undefined, ...terms.read() };
      return sendRefund(key, (id) => ({ ...prepare("PUT", refundRoute, { path: { id: payment.key, refund: id }, body }), description: `refund of ${total}` }), parts, progress);
    },
  });
}
