// The dialogs that refund and reverse a payment. The API divides a refund over the parts.

import { asProblem, invalid, prepare } from "./api.js";
import { basisOf, paymentVersion } from "./basis.js";
import { button, dot, el, fill, input, labelled, select, update } from "./dom.js";
import { money, moneyIn } from "./format.js";
import { sendOnce } from "./once.js";
import { companyQuestion, earlyDateQuestion } from "./refundquestions.js";
import { may, mayRefundFrom, session } from "./session.js";
import { isPayeesFee, shortName, summarize, titleOf } from "./summary.js";
import { termsFields } from "./terms.js";
import { readAmount } from "./typedamount.js";
import { openMoneyDialog } from "./unfinished.js";

/** @typedef {import("./order.js").Order} Order */

/**
 * A part of a payment of which something can still be refunded.
 * @typedef {api.Part & {payment: api.Transfer, index: number, left: bigint}} OpenPart
 */

/**
 * @param {api.Transfer} payment
 * @param {string[] | null} [left] by part; by default, for a refund without company_parts
 * @returns {OpenPart[]}
 */
const openParts = (payment, left = payment.refundable) => (payment.parts ?? [])
  .map((part, index) => ({ ...part, payment, index, left: BigInt(left?.[index] ?? 0) }))
  .filter((part) => part.left > 0n);

/** @param {api.Part} part */
const isCompanyPart = ({ from, to }) => from.startsWith("@") && to.startsWith("@");

/**
 * Returns the parts that go back only with company_parts.
 * @param {api.Transfer} payment
 */
const optionalParts = (payment) => openParts(payment, payment.refundable_with_company_parts ?? []).filter(isCompanyPart);

/** @param {OpenPart} part */
const mayRefund = ({ payment, to }) => (payment.parts?.every(isCompanyPart) ? may("accounts") : mayRefundFrom(to));

/** @param {api.Transfer} payment @param {string} payee */
const passesOn = ({ parts }, payee) => parts?.some((part) => part.from === payee);

/** @param {api.Part} part */
const partLabel = (part) => `Only ${shortName(part.from, part.currency)} → ${shortName(part.to, part.currency)}`;

/**
 * What the user can choose to refund: a whole payment, or one of its parts alone.
 * @typedef {object} Choice
 * @property {api.Transfer} payment
 * @property {string} label
 * @property {bigint} left
 * @property {string} currency
 * @property {api.Part[]} parts that may be refunded
 * @property {OpenPart[]} optional the parts that company_parts adds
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
  const parts = openParts(payment).filter((part) => !session.owner || mayRefund(part));
  const optional = optionalParts(payment);
  const whole = limit && limit.left !== "0" && parts.length > 0 && parts.every(mayRefund)
    ? [{ payment, parts, optional, label: "The whole payment", left: BigInt(limit.left), currency: limit.currency ?? "", body: (/** @type {string} */ amount) => ({ [limit.field]: amount }) }]
    : [];
  const single = whole.length > 0 && parts.length === 1 ? [] : parts.filter((part) => !isPayeesFee(part, all, payment.summary));
  return [...whole, ...[...single, ...optional].filter(mayRefund).map((part) => ({
    payment, parts: [part], optional: [], left: part.left, currency: part.currency ?? "",
    label: partLabel(part),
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
export const reversiblePayments = (payments) => payments.filter((payment) => {
  const open = openParts(payment);
  const needed = open.length > 0 ? open : optionalParts(payment);
  return !session.owner && needed.length > 0 && needed.every(mayRefund);
});

/**
 * @typedef {object} Refund
 * @property {api.Transfer} payment
 * @property {api.RefundRequest} body
 * @property {string} total in words
 * @property {api.Part[]} parts of the payment that the refund mirrors
 * @property {(amounts: string[]) => string} advise says how to refund the response's company_amounts
 */

/**
 * Sends a refund, unless its order is incomplete or has changed.
 * @param {Order} order
 * @param {Refund} wanted
 * @param {import("./dialog.js").Progress} progress
 */
async function sendRefund(order, { payment, body, total, parts, advise }, progress) {
  if (order.gap) throw invalid(`${order.gap} Nothing was sent. Close this dialog, and refund when the order is complete.`);
  const refund = await sendOnce((id, metadata) => ({
    kind: "refund", subject: order.key, basis: basisOf(order.hold, order.payments),
    prepared: prepare("PUT", "/v1/transfers/{id}/refunds/{refund}", { path: { id: payment.key, refund: id }, body: { ...body, metadata } }),
    description: `refund of ${total} of “${titleOf(payment)}” to ${summarize(payment).payers}`,
    parts: parts.map((p) => ({ ...p, from: p.to, to: p.from })),
  }), progress, paymentVersion(payment));
  const { amount, currency, exchange } = summarize(refund);
  const shares = (refund.parts ?? []).map((p) => `${money(p.amount, p.currency)} from ${shortName(p.from, p.currency)}`);
  const kept = (refund.not_refunded ?? []).map((p) => ` The ${moneyIn(p.amount, p.currency)} from ${p.from} to ${p.to} is between company accounts, and was not refunded.`);
  if (refund.company_amounts && optionalParts(payment).every(mayRefund)) kept.push(advise(refund.company_amounts));
  return `Refunded ${amount ? moneyIn(amount, currency) : "the money"}${shares.length > 1 && !exchange ? `: ${shares.join(", ")}` : ""}.${kept.join("")}`;
}

/**
 * Returns a part's own fields, which can be stored, with an amount.
 * @param {api.Part} part
 * @param {string} amount
 */
const withAmount = ({ from, to, currency }, amount) => ({ from, to, currency, amount });

/**
 * Says how to refund some amounts of a payment's parts, and nothing else.
 * @param {api.Transfer} payment
 * @param {string[]} amounts by part
 */
function shareAdvice(payment, amounts) {
  const steps = (payment.parts ?? []).flatMap((part, i) => (amounts[i] === "0" ? [] : `${moneyIn(amounts[i], part.currency)} of “${partLabel(part)}”`));
  return ` To pay back this refund's share, refund ${steps.join(" and ")}.`;
}

/**
 * Selects the first option of the capture that the user has opened. Returns a warning if it has none.
 * @param {HTMLSelectElement} choice
 * @param {api.Transfer[]} payments of the options
 * @param {string | undefined} opened
 */
function preselect(choice, payments, opened) {
  const index = payments.findIndex((payment) => payment.key === opened);
  choice.selectedIndex = Math.max(index, 0);
  return opened && index < 0 && el("p", {}, dot("warn", "The capture that you opened cannot be refunded any further. This is another one."));
}

/**
 * Opens the dialog that refunds some or all of one of an order's payments.
 * @param {Order} order
 */
export function openRefundDialog(order) {
  const { key, payments, opened } = order;
  const choices = refundChoices(payments);
  const choice = select("part", Object.fromEntries(choices.map((c, i) =>
    [i, `${c.label}, ${money(c.left, c.currency)} left${payments.length > 1 ? ` of capture ${payments.indexOf(c.payment) + 1}` : ""}`])));
  const other = preselect(choice, choices.map((c) => c.payment), opened);
  const field = input("amount", { inputmode: "decimal", required: true, autofocus: true });
  const reference = input("reference", { maxlength: 140, autocapitalize: "sentences", placeholder: "A damaged book" });
  const [limit, code, readers] = [el("span"), el("span"), el("span")];
  const status = el("p", { class: "result", role: "status" });
  const terms = termsFields({ overdraw: true });
  const submit = button("confirm-refund", "Refund", null);

  /** Returns the refund that the form describes. Throws a Problem if there is none. */
  const read = () => {
    const chosen = choices[choice.selectedIndex];
    const amount = readAmount(field.value, chosen.currency);
    if (amount > chosen.left) throw invalid(`Only ${moneyIn(chosen.left, chosen.currency)} can still be refunded.`);
    return { ...chosen, amount };
  };
  const preview = () => {
    try {
      const { payment, parts, optional, amount, currency } = read();
      const [{ from, to }] = parts;
      const which = optional.length > 0 && !company.included() ? "Every part with a customer" : "Every part";
      fill(status, parts.length > 1 || company.included()
        ? `${moneyIn(amount, currency)} is refunded. ${which}, including any fee, goes back in proportion.`
        : `${shortName(from, currency)} gets ${moneyIn(amount, currency)} from ${shortName(to, currency)}.${passesOn(payment, to) ? ` What ${shortName(to, currency)} passed on, such as a fee, stays paid.` : ""}`);
      update(submit, `Refund ${moneyIn(amount, currency)}`);
    } catch (error) {
      fill(status, dot("no", asProblem(error).message));
      update(submit, "Refund");
    }
  };
  const company = companyQuestion(preview);
  const early = earlyDateQuestion();
  const choose = () => {
    const { payment, left, currency, parts, optional } = choices[choice.selectedIndex];
    company.ask(optional, optional.every(mayRefund));
    field.value = limit.textContent = money(left, currency);
    fill(code, currency);
    const payers = parts.length > 1 ? summarize(payment).payers : shortName(parts[0].from, currency);
    fill(readers, !payers.startsWith("@") && ` (visible to ${payers})`);
    preview();
  };
  choice.addEventListener("change", choose);
  field.addEventListener("input", preview);
  choose();
  openMoneyDialog({
    subject: key, title: "Refund", status, submit,
    opened: () => { field.select(); },
    body: [other, labelled("What to refund", choice), labelled(["Amount (up to ", limit, ")"], el("span", "money", field, code)), labelled(["Reason", readers], reference),
      company.element, terms.element, early.element],
    async run(progress) {
      const { payment, parts, amount, currency, body: request } = read();
      const body = { ...request(String(amount)), company_parts: company.read(), reference: reference.value.trim() || undefined, ...terms.read() };
      await early.check(payment, body.effective_date, progress.signal);
      const asked = parts.map((part) => withAmount(part, parts.length === 1 ? String(amount) : ""));
      return sendRefund(order, { payment, body, total: moneyIn(amount, currency), parts: asked, advise: (amounts) => shareAdvice(payment, amounts) }, progress);
    },
  });
}

/**
 * Opens the dialog that returns all that is left of one of an order's payments.
 * @param {Order} order
 */
export function openReverseDialog(order) {
  const { key, payments, opened } = order;
  const candidates = reversiblePayments(payments);
  const choice = select("payment", Object.fromEntries(candidates.map((payment, i) => [i, `Capture ${payments.indexOf(payment) + 1}: ${titleOf(payment)}`])));
  const other = preselect(choice, candidates, opened);
  const reference = input("reference", { maxlength: 140, autocapitalize: "sentences", placeholder: "Sent by mistake" });
  const effects = el("tbody");
  const terms = termsFields({ overdraw: true });
  const submit = button("confirm-reverse", "Reverse", null);
  const read = () => {
    const payment = candidates[choice.selectedIndex];
    const { refund_limit: limit } = payment;
    const onlyOptional = openParts(payment).length === 0;
    const parts = [...openParts(payment), ...(onlyOptional || company.included() ? optionalParts(payment) : [])];
    const total = limit && limit.left !== "0" ? moneyIn(limit.left, limit.currency) : "the rest";
    return { payment, onlyOptional, total, parts: parts.map((part) => withAmount(part, String(part.left))) };
  };
  const preview = () => {
    const { parts, total } = read();
    fill(effects, parts.map(({ from, to, amount, currency }) =>
      el("tr", {}, el("td", {}, `${shortName(to, currency)} → ${shortName(from, currency)}`), el("td", "n", money(amount, currency)), el("td", "code", currency))));
    update(submit, `Reverse ${total}`);
  };
  const company = companyQuestion(preview);
  const early = earlyDateQuestion();
  const choose = () => {
    const { payment, onlyOptional } = read();
    const optional = onlyOptional ? [] : optionalParts(payment);
    company.ask(optional, optional.every(mayRefund));
    preview();
  };
  choice.addEventListener("change", choose);
  choose();
  openMoneyDialog({
    subject: key,
    title: "Reverse this payment?",
    intro: "Use this if the payment was a mistake. These amounts go back, in one transfer.",
    body: [other, payments.length > 1 && labelled("Payment", choice), el("table", {}, effects), company.element, labelled("Reason", reference), terms.element, early.element],
    submit,
    async run(progress) {
      const { payment, parts, total, onlyOptional } = read();
      const body = { all: true, company_parts: onlyOptional || company.read(), reference: reference.value.trim() || undefined, ...terms.read() };
      await early.check(payment, body.effective_date, progress.signal);
      return sendRefund(order, { payment, body, total, parts, advise: () => " To pay back only that, reverse the payment again." }, progress);
    },
  });
}
