// Reads the amounts that users type, and says what is wrong with them in the units of the form.

import { invalid } from "./api.js";
import { decimalPlaces, parseMoney, splitMoney } from "./format.js";

/** 2^96 − 1 minor units. */
const maxAmount = 79_228_162_514_264_337_593_543_950_335n;

/**
 * Converts a typed amount to minor units. It may name its currency. Throws a Problem.
 * @param {string} typed
 * @param {string | undefined} currency
 * @param {{zero?: boolean}} options zero allows 0
 */
export function readAmount(typed, currency = "", { zero = false } = {}) {
  const { number, named } = splitMoney(typed.trim());
  if (named !== null && named !== currency) throw invalid(`The amount must be in ${currency || "units"}, not in ${named || "units"}.`);
  const amount = parseMoney(number, currency);
  if (amount === null) throw invalid(faultOf(number, currency));
  if (amount === 0n && !zero) throw invalid("The amount must be more than 0.");
  if (amount > maxAmount) throw invalid("The amount is larger than the bank allows.");
  return amount;
}

/**
 * Returns the amount that readAmount would, or null in place of its Problem.
 * @param {string} typed
 * @param {string | undefined} currency
 */
export function previewAmount(typed, currency) {
  try {
    return readAmount(typed, currency);
  } catch {
    return null;
  }
}

/**
 * It gives no example of a whole number, which a user could take for one in cents.
 * @param {string} number that parseMoney has rejected
 * @param {string} currency
 */
function faultOf(number, currency) {
  const places = decimalPlaces.get(currency) ?? 0;
  if (!number) return "Enter an amount.";
  if (/^[-−]/.test(number)) return "The amount must not be negative.";
  if (places === 0) return `${number} is not a whole number, and ${currency || "this account's unit"} has no decimal places.`;
  if (/^[\d,]+\.\d+$/.test(number) && number.split(".")[1].length > places) return `${number} has too many decimal places: ${currency} has ${places}.`;
  return `${number} is not a valid amount. Use digits, and a point before the decimals, as in 12.5${"0".repeat(Math.min(places, 2) - 1)}.`;
}
