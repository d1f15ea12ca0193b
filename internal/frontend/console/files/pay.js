// The dialog that sends a transfer.

import { get, invalid, learnCurrency, prepare } from "./api.js";
import { button, el, input, labelled, update } from "./dom.js";
import { listed, moneyIn, splitMoney } from "./format.js";
import { sendOnce } from "./once.js";
import { session } from "./session.js";
import { isBanks, summarize, transferAddress } from "./summary.js";
import { termsFields } from "./terms.js";
import { readAmount } from "./typedamount.js";
import { openMoneyDialog } from "./unfinished.js";

const maxParts = 16;

/** @typedef {{from: string, to: string, amount: string}} TypedPart */

/**
 * Converts a typed part to what the API takes: minor units of the currency of its customer account.
 * An amount may name its currency, as in "12.50 EUR", and must if both accounts are the bank's own.
 * @param {TypedPart} part
 * @param {AbortSignal} signal
 * @returns {Promise<api.Part>}
 */
export async function toPart({ from, to, amount: typed }, signal) {
  const { number, named } = splitMoney(typed);
  const customer = [from, to].find((name) => !isBanks(name));
  const account = customer && await get("/v1/accounts/{account}", { path: { account: customer }, query: { allow_provisional: true }, signal });
  const currency = account && !account.balances ? account.currency ?? "" : named;
  if (currency === null) throw invalid(`${from} and ${to} take every currency. Add one to the amount, as in ${number} EUR, or write “units” for none.`);
  await learnCurrency(currency);
  const amount = number.toLowerCase() === "all" ? "all" : readAmount(typed, currency);
  return { from, to, amount: String(amount), currency: currency || undefined };
}

/** @param {api.Part} part */
export const describePart = ({ from, to, amount, currency }) => `${amount === "all" ? "everything" : moneyIn(amount, currency)} from ${from} to ${to}`;

function introduction() {
  if (session.paysFrom) return `You can pay customers from ${session.paysFrom}${session.upTo && `, up to ${session.upTo} at a time`}.`;
  return session.owner ? "To pay out, send money to @world." : "@world stands for everything outside the bank.";
}

/**
 * Opens the dialog, with these accounts filled in.
 * @param {{from?: string, to?: string}} preset
 */
export function openPayDialog({ from = session.paysFrom, to = "" } = {}) {
  const limited = Boolean(session.paysFrom);
  const list = el("fieldset");
  const reference = input("reference", { maxlength: 140, placeholder: "Optional", autocapitalize: "sentences" });
  const terms = termsFields({ overdraw: true });
  const submit = button("send", "Send", null);
  const typedParts = () => [...list.children].map((part) => {
    const [from, to, amount] = [...part.querySelectorAll("input")].map((field) => field.value.trim());
    return { from, to, amount };
  });
  const refresh = () => {
    const parts = typedParts();
    more.disabled = parts.length === maxParts;
    update(submit, parts.length > 1 ? `Send ${parts.length} parts` : `Send ${parts[0].amount}`.trim());
  };
  /** @param {string} payee */
  const addPart = (payee) => {
    const fields = [input("from", { value: from, required: true, readonly: limited }), input("to", { value: payee, required: true }),
      input("amount", { required: true, placeholder: limited ? "12.50" : "12.50, or all" })];
    const remove = button("remove-part", "Remove part", () => {
      part.remove();
      refresh();
      more.focus();
    });
    const part = el("fieldset", { class: "part", "aria-label": "Part" },
      el("div", "pair", labelled("From", fields[0]), labelled("To", fields[1])), labelled("Amount", fields[2]), remove);
    list.append(part);
    refresh();
    fields.find((field) => !field.value)?.focus();
  };
  const more = button("add-part", "Add part", () => { addPart(""); }, { title: "All parts take effect, or none does", hidden: limited });
  list.addEventListener("input", refresh);
  openMoneyDialog({
    title: "Move money",
    intro: introduction(),
    body: [list, labelled("Reference", reference), terms.element],
    submit,
    extra: more,
    opened: () => { addPart(to); },
    async run(progress) {
      const parts = await Promise.all(typedParts().map((part) => toPart(part, progress.signal)));
      const body = { parts, reference: reference.value.trim() || undefined, ...terms.read() };
      const transfer = await sendOnce((id) => ({
        kind: "payment", parts,
        prepared: prepare("PUT", "/v1/transfers/{id}", { path: { id }, body }),
        description: `payment of ${listed(parts.map(describePart))}${body.reference ? ` (“${body.reference}”)` : ""}`,
        subject: parts.map((part) => `${part.from} pays ${part.to}`).sort().join(),
      }), progress);
      const { amount, currency } = summarize({ parts, total: transfer.total });
      return [`Moved ${amount ? moneyIn(amount, currency) : "the money"}. `, el("a", { href: transferAddress(transfer) }, "View details")];
    },
  });
}
