// Puts the bank's refusals into a form's words. The API's own text has minor units and advice for programs.

import { Problem } from "./api.js";
import { money, moneyIn } from "./format.js";

/**
 * Explains why a request did not move money.
 * @param {Problem} problem
 * @param {import("./once.js").Draft["parts"]} parts what the request would have moved
 */
export function explainRefusal(problem, parts) {
  return new Problem({ ...problem.fields, detail: `${causeOf(problem, parts)}. No money was moved.` });
}

/**
 * @param {Problem} problem
 * @param {import("./once.js").Draft["parts"]} parts
 */
function causeOf({ fields, message }, parts) {
  const { code, account, available, refundable } = fields;
  const own = parts.filter((p) => p.from === account);
  const currency = (own.at(0) ?? parts.at(0))?.currency;
  if (code === "insufficient_funds" && account && available) {
    if (own.some((p) => p.amount === "all")) return `account ${account} has no money of its own to send`;
    const requested = own.length === 1 && own[0].amount ? `, ${money(own[0].amount, currency)} requested` : "";
    return `account ${account} has ${moneyIn(available, currency)} available${requested}`;
  }
  if (code === "refund_exceeded" && refundable) return `only ${moneyIn(refundable, currency)} can still be refunded`;
  if (code === "hold_exceeded") return "the hold no longer has that much";
  return message.replace(/^(aborted|parts\.\d+\.\w+): /, "").replace(/; use a new id to try again$|; try again with a new id$|\.$/, ""); // the console chooses the ids
}
