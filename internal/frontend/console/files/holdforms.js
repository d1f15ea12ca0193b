// The dialogs that place, capture, adjust, extend and release a hold.

import { call, invalid, prepare } from "./api.js";
import { basisOf, holdVersion } from "./basis.js";
import { confirmation, openDialog, Warning } from "./dialog.js";
import { button, dot, el, input, labelled, update } from "./dom.js";
import { localTime, moment, money, moneyIn } from "./format.js";
import { requireUnchanged, sendOnce } from "./once.js";
import { describePart, toPart } from "./pay.js";
import { may, mayPayFrom, session } from "./session.js";
import { holdAddress, holdEnd, holdTitle, shortName } from "./summary.js";
import { termsFields } from "./terms.js";
import { previewAmount, readAmount } from "./typedamount.js";
import { openMoneyDialog } from "./unfinished.js";

const dayMs = 86_400_000;

/**
 * Returns the buttons of what the user can do with a hold. Of the owners, the payee can capture,
 * decrease and release it, and the payer can extend and increase it.
 * @param {() => api.Hold} current
 */
export function holdButtons(current) {
  const { status, from, to } = current();
  if (status !== "held") return [];
  const payee = session.owner ? mayPayFrom(to) : may("transfer");
  return [
    mayPayFrom(from) && button("extend", "Extend", () => { openExtendDialog(current()); }),
    mayPayFrom(from) && button("increase", "Increase", () => { openAdjustDialog(current(), "increase"); }),
    payee && button("decrease", "Decrease", () => { openAdjustDialog(current(), "decrease"); }),
    (payee || may("support")) && button("release", "Release", () => { openReleaseDialog(current()); }),
    payee && button("capture", "Capture", () => { openCaptureDialog(current()); }),
  ];
}

/** @param {number} timeMs */
const expiryField = (timeMs) => input("until", { type: "datetime-local", required: true, max: "9999-12-30T23:59", value: localTime(timeMs) });

/**
 * Repeats a field's amount on the button that sends it.
 * @param {HTMLButtonElement} submit
 * @param {HTMLInputElement} field
 * @param {string | undefined} currency
 */
function confirming(submit, field, currency) {
  const verb = submit.textContent;
  const preview = () => {
    const amount = previewAmount(field.value, currency);
    update(submit, amount ? `${verb} ${moneyIn(amount, currency)}` : verb);
  };
  field.addEventListener("input", preview);
  preview();
  return submit;
}

/** @param {api.Hold} hold */
const tooMuch = ({ rest, currency }) => invalid(`Only ${moneyIn(rest, currency)} is held.`);

/** @param {api.Hold} hold */
const nameOf = (hold) => `the hold “${holdTitle(hold)}” on ${hold.from}`;

/** @param {string} payer is filled in */
export function openHoldDialog(payer = "") {
  const from = input("from", { value: payer, required: true });
  const to = input("to", { required: true, autofocus: Boolean(payer) });
  const amount = input("amount", { required: true, placeholder: "12.50" });
  const until = expiryField(Date.now() + 7 * dayMs);
  const reference = input("reference", { maxlength: 140, placeholder: "Optional", autocapitalize: "sentences" });
  const submit = button("confirm-hold", "Hold", null);
  amount.addEventListener("input", () => { update(submit, `Hold ${amount.value}`.trim()); });
  openMoneyDialog({
    title: "Place a hold",
    intro: "The money is set aside until it is captured or released, or the hold expires.",
    body: [el("div", "pair", labelled("From", from), labelled("For", to)), labelled("Amount", amount), labelled("Expires", until), labelled("Reference", reference)],
    submit,
    async run(progress) {
      const part = await toPart({ from: from.value.trim(), to: to.value.trim(), amount: amount.value.trim() }, progress.signal);
      const expiry = new Date(until.value);
      if (part.amount === "all") throw invalid("A hold needs an amount in digits.");
      if (expiry.getTime() <= Date.now()) throw invalid("The expiry must be in the future.");
      const body = { from: part.from, to: part.to, amount: part.amount, expires_at: expiry.toISOString(), reference: reference.value.trim() || undefined };
      const hold = await sendOnce((id) => ({
        kind: "hold", parts: [part],
        prepared: prepare("PUT", "/v1/holds/{id}", { path: { id }, body }),
        description: `hold of ${describePart(part)}`,
        subject: `${part.from} holds for ${part.to}`,
      }), progress);
      return [`Held ${moneyIn(hold.amount, hold.currency)}. `, el("a", { href: holdAddress(hold) }, "View details")];
    },
  });
}

/** @param {api.Hold} hold */
function openExtendDialog(hold) {
  const until = expiryField(Date.parse(hold.expires_at) + dayMs);
  openDialog({
    title: "Extend the hold",
    intro: `It lasts until ${moment(hold.expires_at)}.`,
    body: labelled("New expiry", until),
    submit: button("confirm-extend", "Set expiry", null),
    async run({ signal }) {
      const body = { expires_at: new Date(until.value).toISOString() };
      const after = await call("PUT", "/v1/holds/{id}/expiry", { path: { id: hold.key }, query: { from: hold.from }, body, signal });
      return after.status === "held" ? `The hold lasts until ${moment(after.expires_at)}.` : alreadyEnded(after);
    },
  });
}

/** @param {api.Hold} hold */
const alreadyEnded = (hold) => new Warning(`Nothing changed, because the hold has already ended: ${holdEnd(hold)}.`);

/**
 * A release has no id and no amount, so the bank cannot refuse it if the hold has changed. The hold is
 * read again before every attempt.
 * @param {api.Hold} hold
 */
function openReleaseDialog(hold) {
  const payer = shortName(hold.from, hold.currency);
  openMoneyDialog({
    subject: hold.key,
    title: "Release the hold?",
    intro: `The money becomes available to ${payer} again, and can no longer be captured.`,
    submit: button("confirm-release", `Release ${moneyIn(hold.rest, hold.currency)}`, null),
    async run({ signal }) {
      await requireUnchanged(basisOf(hold), signal);
      const after = await call("PUT", "/v1/holds/{id}/release", { path: { id: hold.key }, query: { from: hold.from }, signal });
      if (after.ended_by !== "released") return alreadyEnded(after);
      const released = `Released ${moneyIn(after.rest, after.currency)}.`;
      return after.rest === hold.rest ? released : new Warning(`The hold was changed while the release was on its way. ${released}`);
    },
  });
}

/** @param {api.Hold} hold */
function openCaptureDialog(hold) {
  const { key, currency, from, to } = hold;
  const field = input("amount", { inputmode: "decimal", required: true, value: money(hold.rest, currency) });
  const reference = input("reference", { maxlength: 140, value: hold.reference });
  const terms = termsFields({ overdraw: false });
  const label = el("span");
  const beyond = el("p", { role: "status" });
  const preview = () => {
    const { force } = terms.read();
    const excess = (previewAmount(field.value, currency) ?? 0n) - BigInt(hold.rest); // eslint-disable-line amounts/no-arithmetic -- only the form knows the typed amount
    update(label, force ? `Amount (${money(hold.rest, currency)} is held)` : `Amount (up to ${money(hold.rest, currency)})`);
    update(beyond, dot("warn", `${moneyIn(excess, currency)} is beyond the hold. ${shortName(from, currency)} pays it too, even without sufficient funds.`));
    beyond.hidden = !force || excess <= 0n;
  };
  field.addEventListener("input", preview);
  if (terms.element) terms.element.addEventListener("input", preview);
  preview();
  openMoneyDialog({
    subject: key,
    title: "Capture from the hold",
    intro: `${shortName(from, currency)} pays ${shortName(to, currency)}. What is not captured stays held.`,
    body: [labelled(label, el("span", "money", field, el("span", {}, currency))), beyond, labelled("Reference", reference), terms.element],
    submit: confirming(button("confirm-capture", "Capture", null), field, currency),
    opened: () => { field.select(); },
    async run(progress) {
      const amount = readAmount(field.value, currency);
      const { effective_date, force } = terms.read();
      if (!force && amount > BigInt(hold.rest)) throw tooMuch(hold);
      const body = { amount: String(amount), reference: reference.value.trim() || undefined, effective_date, force, to: force && to };
      await sendOnce((capture, metadata) => ({
        kind: "capture", subject: key, basis: basisOf(hold), parts: [{ from, to, amount: body.amount, currency }],
        prepared: prepare("PUT", "/v1/holds/{id}/captures/{capture}", { path: { id: key, capture }, query: { from }, body: { ...body, metadata } }),
        description: `capture of ${moneyIn(amount, currency)} from ${nameOf(hold)}`,
      }), progress, holdVersion(hold));
      return `Captured ${moneyIn(amount, currency)}.`;
    },
  });
}

/**
 * @param {api.Hold} hold
 * @param {"increase" | "decrease"} direction
 */
function openAdjustDialog(hold, direction) {
  const { key, currency, from, to } = hold;
  const increases = direction === "increase";
  const verb = increases ? "Increase" : "Decrease";
  const field = input("amount", { inputmode: "decimal", required: true });
  const reference = input("reference", { maxlength: 140 });
  const force = input("force", { type: "checkbox" });
  const ending = confirmation();
  openMoneyDialog({
    subject: key,
    title: `${verb} the hold`,
    intro: `${moneyIn(hold.rest, currency)} is held.`,
    body: [labelled(`${verb} by`, el("span", "money", field, el("span", {}, currency))), labelled("Reference", reference),
      increases && may("accounts") && el("label", "check", force, "Force: skip the checks of funds and freezes"), ending.element],
    submit: confirming(button("confirm-adjust", `${verb} by`, null), field, currency),
    async run(progress) {
      const amount = readAmount(field.value, currency);
      if (!increases && amount > BigInt(hold.rest)) throw tooMuch(hold);
      if (!increases && amount === BigInt(hold.rest)) ending.require("End the hold permanently", "That is all that is held, so the hold would end. Confirm it above.");
      const change = increases ? { increase: String(amount), force: force.checked || undefined } : { decrease: String(amount) };
      const body = { ...change, reference: reference.value.trim() || undefined };
      const applied = await sendOnce((adjustment, metadata) => ({
        kind: "adjustment", subject: key, basis: basisOf(hold), parts: [{ from, to, amount: "", currency }],
        prepared: prepare("PUT", "/v1/holds/{id}/adjustments/{adjustment}", { path: { id: key, adjustment }, query: { from }, body: { ...body, metadata } }),
        description: `${direction} by ${moneyIn(amount, currency)} of ${nameOf(hold)}`,
      }), progress, holdVersion(hold));
      return `${verb}d the hold by ${moneyIn(applied[direction] ?? "0", currency)}.`;
    },
  });
}
