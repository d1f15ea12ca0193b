// The dialogs that refund and reverse a payment.

import { asProblem, invalid, url } from "./api.js";
import { openDialog } from "./dialog.js";
import { button, dot, el, fill, input, labelled, select, update } from "./dom.js";
import { invalidAmount, money, moneyIn, parseMoney, signed, sum } from "./format.js";
import { sendOnce, unansweredOrder } from "./once.js";
import { explainRefusal } from "./pay.js";
import { mayPayFrom, session } from "./session.js";
import { isPayeesFee, shortName, summarize, titleOf } from "./summary.js";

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
 * Returns the parts that the user may refund one by one. An exchange can only be reversed whole.
 * @param {api.Transfer[]} payments
 */
export const refundableParts = (payments) => payments
  .filter((payment) => !summarize(payment).exchange)
  .flatMap(openParts)
  .filter((part) => mayPayFrom(part.to) && !isPayeesFee(part, part.payment.parts ?? []));

/**
 * Returns the payments that the user may reverse.
 * @param {api.Transfer[]} payments
 */
export const reversiblePayments = (payments) =>
  payments.filter((payment) => !session.owner && openParts(payment).length > 0 && openParts(payment).every((part) => mayPayFrom(part.to)));

/**
 * Returns the fees that go back with a refund of an amount of a part. Each is returned in proportion,
 * rounded down, so the last refund returns all that is left.
 * @param {OpenPart} part
 * @param {bigint} amount
 */
function feesReturned(part, amount) {
  const parts = openParts(part.payment);
  const received = sum(parts.filter((p) => p.to === part.to).map((p) => p.left));
  return parts.filter((fee) => fee.to === "@fees" && fee.from === part.to && mayPayFrom(fee.to))
    .map((fee) => ({ index: fee.index, amount: (fee.left * amount) / received }));
}

/**
 * @param {api.Transfer} payment
 * @param {string} id
 */
const refundPath = (payment, id) => url`v1/transfers/${payment.key}/refunds/${id}`;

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
    const { amount, currency } = summarize(await sendOnce(subjectOf(key), create, progress));
    return `Refunded ${moneyIn(amount, currency)}.`;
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
  const paid = sum(payments.map((payment) => summarize(payment).amount));
  const refunded = sum(payments.map(({ parts, refunded }) => summarize({ parts: parts?.map((part, i) => ({ ...part, amount: refunded?.[i] ?? "0" })) }).amount));
  return `${refunded ? money(refunded, currency) : "Nothing"} of ${moneyIn(paid, currency)} has been refunded so far.`;
}

/**
 * Opens the dialog that refunds some or all of one part of an order's payments.
 * @param {string} key
 * @param {api.Transfer[]} payments
 */
export function openRefundDialog(key, payments) {
  const parts = refundableParts(payments);
  const choice = select("part", Object.fromEntries(parts.map((p, i) =>
    [i, `${shortName(p.to, p.currency)}, ${money(p.left, p.currency)} left${payments.length > 1 ? ` of capture ${payments.indexOf(p.payment) + 1}` : ""}`])));
  const field = input("amount", { inputmode: "decimal", required: true, autofocus: true });
  const reference = input("reference", { maxlength: 140, autocapitalize: "sentences", placeholder: "A damaged book" });
  const [limit, code, payer] = [el("span"), el("span"), el("span")];
  const status = el("p", { class: "result", role: "status" });
  const submit = button("confirm-refund", "Refund", null);

  /** Returns the refund that the form describes. Throws a Problem if there is none. */
  const read = () => {
    const part = parts[choice.selectedIndex];
    const amount = parseMoney(field.value, part.currency);
    if (!amount) throw invalid(field.value.trim() ? invalidAmount(field.value, part.currency) : "Enter an amount.");
    if (amount > part.left) throw invalid(`Only ${moneyIn(part.left, part.currency)} can still be refunded.`);
    return { part, amount, fees: feesReturned(part, amount) };
  };
  const preview = () => {
    try {
      const { part: { from, to, currency }, amount, fees } = read();
      const fee = sum(fees.map((f) => f.amount));
      const source = fee ? `: ${money(amount - fee, currency)} from ${shortName(to, currency)}, ${money(fee, currency)} from the fee` : ` from ${shortName(to, currency)}`;
      fill(status, `${shortName(from, currency)} gets ${moneyIn(amount, currency)}${source}.`);
      update(submit, `Refund ${moneyIn(amount, currency)}`);
    } catch (error) {
      fill(status, dot("no", asProblem(error).message));
      update(submit, "Refund");
    }
  };
  const choose = () => {
    const { left, currency, from } = parts[choice.selectedIndex];
    field.value = limit.textContent = money(left, currency);
    fill(code, currency);
    fill(payer, shortName(from, currency));
    preview();
  };
  choice.addEventListener("change", choose);
  field.addEventListener("input", preview);
  choose();
  openDialog({
    title: "Refund", intro: refundedSoFar(payments), status, submit,
    body: [labelled("From", choice), labelled(["Amount (up to ", limit, ")"], el("span", "money", field, code)), labelled(["Reason (visible to ", payer, ")"], reference)],
    run(progress) {
      const { part, amount, fees } = read();
      const amounts = (part.payment.parts ?? []).map((_, i) => String(i === part.index ? amount : fees.find((f) => f.index === i)?.amount ?? 0));
      const body = { amounts, reference: reference.value.trim() || undefined };
      const description = `refund of ${moneyIn(amount, part.currency)}`;
      return sendRefund(key, (id) => ({ path: refundPath(part.payment, id), body, description }), [{ ...part, amount: String(amount) }], progress);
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
    body: [payments.length > 1 && labelled("Payment", choice), el("table", {}, effects), labelled("Reason", reference)],
    submit,
    run(progress) {
      const { payment, parts, total } = read();
      const body = { all: true, reference: reference.value.trim() || undefined };
      return sendRefund(key, (id) => ({ path: refundPath(payment, id), body, description: `refund of ${total}` }), parts, progress);
    },
  });
}

/**
 * Returns how some parts change each account's balance, in order of first appearance.
 * @param {api.Part[]} parts
 */
export function netChanges(parts) {
  /** @type {Map<string, {account: string, currency: string, amount: bigint}>} */
  const changes = new Map();
  for (const { from, to, amount, currency = "" } of parts) {
    for (const account of [from, to]) {
      const change = changes.get(`${account} ${currency}`) ?? { account, currency, amount: 0n };
      change.amount += account === to ? BigInt(amount) : -BigInt(amount);
      changes.set(`${account} ${currency}`, change);
    }
  }
  return [...changes.values()];
}
