// The dialog that sends a transfer, and the words for a refusal.

import { asProblem, get, invalid, learnCurrency, prepare, Problem } from "./api.js";
import { openDialog } from "./dialog.js";
import { button, el, input, labelled, update } from "./dom.js";
import { invalidAmount, money, moneyIn, parseMoney, splitMoney } from "./format.js";
import { sendOnce, unansweredOrder } from "./once.js";
import { isBanks, summarize, transferAddress } from "./summary.js";
import { session } from "./session.js";
import { termsFields } from "./terms.js";

const maxParts = 16;

/**
 * Explains why a request did not move money. The API's own text has amounts in minor units.
 * @param {unknown} error
 * @param {Pick<api.Part, "from" | "amount" | "currency">[]} parts what the request would have moved
 */
export function explainRefusal(error, parts) {
  const problem = asProblem(error);
  const { code, account, available, refundable, applied } = problem.fields;
  const own = parts.filter((p) => p.from === account);
  const currency = (own.at(0) ?? parts.at(0))?.currency;
  let text = problem.message.replace(/; use a new id to try again$|; try again with a new id$|\.$/, ""); // the console chooses the ids
  if (code === "insufficient_funds" && account && available && own.every((p) => p.amount !== "all")) {
    text = `account ${account} has ${moneyIn(available, currency)} available`;
    if (own.length === 1 && own[0].amount) text += `, ${money(own[0].amount, currency)} requested`;
  } else if (code === "refund_exceeded" && refundable) {
    text = `only ${moneyIn(refundable, currency)} can still be refunded`;
  }
  const outcome = applied === "no" ? " No money was moved." : problem.temporary ? " The outcome is unknown. Send it again: it keeps its id, so it cannot be applied twice." : "";
  return new Problem({ ...problem.fields, detail: `${text}.${outcome}` });
}

/** @typedef {{from: string, to: string, amount: string}} TypedPart */

/**
 * Converts a typed part to what the API takes: minor units of the currency of its customer account.
 * An amount may name its currency, as in "12.50 EUR", and must if both accounts are the bank's own.
 * @param {TypedPart} part
 * @param {AbortSignal} signal
 * @returns {Promise<api.Part>}
 */
async function toPart({ from, to, amount: typed }, signal) {
  const { number, named } = splitMoney(typed);
  const customer = [from, to].find((name) => !isBanks(name));
  let currency = named;
  if (currency) await learnCurrency(currency);
  else if (customer) currency = (await get("/v1/accounts/{account}", { path: { account: customer }, query: { allow_provisional: true }, signal })).currency ?? "";
  const amount = number.toLowerCase() === "all" ? "all" : parseMoney(number, currency);
  if (amount === null) throw invalid(invalidAmount(typed, currency));
  return { from, to, amount: String(amount), currency: currency || undefined };
}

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
  openDialog({
    title: "Move money",
    intro: introduction(),
    body: [list, labelled("Reference", reference), terms.element],
    submit,
    extra: more,
    async run(progress) {
      const parts = await Promise.all(typedParts().map((part) => toPart(part, progress.signal)));
      const body = { parts, reference: reference.value.trim() || undefined, ...terms.read() };
      const subject = JSON.stringify(parts);
      const repeated = unansweredOrder(subject) !== null;
      try {
        const transfer = await sendOnce(subject, (id) => ({ ...prepare("PUT", "/v1/transfers/{id}", { path: { id }, body }), description: "transfer" }), progress);
        const { amount, currency } = summarize({ parts, total: transfer.total });
        return [`Moved ${amount ? moneyIn(amount, currency) : "the money"}${repeated ? " once: this was the transfer that had no response earlier" : ""}. `,
          el("a", { href: transferAddress(transfer) }, "View details")];
      } catch (error) {
        throw explainRefusal(error, parts);
      }
    },
  });
  addPart(to);
}
