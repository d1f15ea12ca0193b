// An account's active holds, and the dialogs that capture, release and extend a hold.

import { call, get, invalid, prepare } from "./api.js";
import { openDialog } from "./dialog.js";
import { button, card, el, input, labelled, listAmount, update } from "./dom.js";
import { invalidAmount, localTime, moment, money, moneyIn, parseMoney } from "./format.js";
import { openAdjustDialog } from "./holdadjust.js";
import { sendOnce } from "./once.js";
import { explainRefusal } from "./pay.js";
import { may, mayPayFrom, session } from "./session.js";
import { holdAddress, holdTitle, shortName, termsMark } from "./summary.js";
import { termsFields } from "./terms.js";
import { PagedList } from "./view.js";

/**
 * Returns a card with the holds that an account has placed, or that others have placed for it.
 * @param {string} account
 * @param {"holds" | "incoming-holds"} kind
 * @param {AbortSignal} signal
 */
export function holdsCard(account, kind, signal) {
  const items = el("ul", "list");
  const incoming = kind === "incoming-holds";
  /** @type {PagedList<api.Hold>} */
  const list = new PagedList({
    empty: "No money is held.",
    async read(after) {
      const page = await get(`/v1/accounts/{account}/${kind}`, { path: { account }, query: { after }, signal });
      return { items: page.holds, next: page.next };
    },
    show(holds, complete) {
      element.hidden = incoming && complete && !holds.length;
      update(items, holds.map((hold) => el("li", {},
        el("div", "row", el("a", { class: "in", href: holdAddress(hold) }, holdTitle(hold)), listAmount(hold.rest, hold.currency)),
        el("p", {}, termsMark(hold), `${incoming ? "From" : "For"} ${shortName(incoming ? hold.from : hold.to, hold.currency)}, until ${moment(hold.expires_at)}`))));
    },
  });
  const element = card(incoming ? `Held for ${session.owner ? account : "this account"}` : "Open holds", null, list.note, items, list.more);
  element.hidden = incoming;
  return { element, refresh: () => list.refresh() };
}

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

/** @param {api.Hold} hold */
function openExtendDialog(hold) {
  const dayMs = 86_400_000;
  const until = input("until", { type: "datetime-local", required: true, max: "9999-12-30T23:59", value: localTime(Date.parse(hold.expires_at) + dayMs) });
  openDialog({
    title: "Extend the hold",
    intro: `It lasts until ${moment(hold.expires_at)}.`,
    body: labelled("New expiry", until),
    submit: button("confirm-extend", "Set expiry", null),
    async run({ signal }) {
      const body = { expires_at: new Date(until.value).toISOString() };
      const after = await call("PUT", "/v1/holds/{id}/expiry", { path: { id: hold.key }, query: { from: hold.from }, body, signal });
      return after.status === "held" ? `The hold lasts until ${moment(after.expires_at)}.` : "The hold has already ended.";
    },
  });
}

/** @param {api.Hold} hold */
function openReleaseDialog(hold) {
  const payer = shortName(hold.from, hold.currency);
  openDialog({
    title: "Release the hold?",
    intro: `The money becomes available to ${payer} again, and can no longer be captured.`,
    submit: button("confirm-release", `Release ${moneyIn(hold.rest, hold.currency)}`, null),
    async run({ signal }) {
      const after = await call("PUT", "/v1/holds/{id}/release", { path: { id: hold.key }, query: { from: hold.from }, signal });
      return `Released ${moneyIn(after.rest, after.currency)}.`;
    },
  });
}

/** @param {api.Hold} hold */
function openCaptureDialog(hold) {
  const { currency, from } = hold;
  const field = input("amount", { inputmode: "decimal", required: true, value: money(hold.rest, currency) });
  const reference = input("reference", { maxlength: 140, value: hold.reference });
  const terms = termsFields({ overdraw: false });
  const submit = button("confirm-capture", "Capture", null);
  const preview = () => {
    const amount = parseMoney(field.value, currency);
    update(submit, amount ? `Capture ${moneyIn(amount, currency)}` : "Capture");
  };
  field.addEventListener("input", preview);
  preview();
  openDialog({
    title: "Capture from the hold",
    intro: `${shortName(from, currency)} pays ${shortName(hold.to, currency)}. The rest stays held.`,
    body: [labelled(`Amount (up to ${money(hold.rest, currency)})`, el("span", "money", field, el("span", {}, currency))), labelled("Reference", reference), terms.element],
    submit,
    async run(progress) {
      const amount = parseMoney(field.value, currency);
      if (!amount) throw invalid(invalidAmount(field.value, currency));
      const { effective_date, force } = terms.read();
      if (!force && amount > BigInt(hold.rest)) throw invalid(`Only ${moneyIn(hold.rest, currency)} is still held.`);
      const body = { amount: String(amount), reference: reference.value.trim() || undefined, effective_date, force, to: force && hold.to };
      try {
        const capture = await sendOnce(`capture ${hold.key}`, (id) => ({
          ...prepare("PUT", "/v1/holds/{id}/captures/{capture}", { path: { id: hold.key, capture: id }, query: { from }, body }),
          description: "capture",
        }), progress);
        return `Captured ${moneyIn(capture.parts?.at(0)?.amount ?? amount, currency)}.`;
      } catch (error) {
        throw explainRefusal(error, [{ from, amount: body.amount, currency }]);
      }
    },
  });
  field.select();
}
