import { inspect } from "node:util";
import { InvalidArgumentError } from "./errors.js";

// An amount of the API has at most this many digits.
const MAX_DIGITS = 39;

/** Converts "12.50" with 2 places to 1250n. Throws InvalidArgumentError instead of rounding. */
export function toMinor(amount: string, places: number): bigint {
  checkPlaces(places);
  if (typeof amount !== "string" || !/^-?\d+(\.\d+)?$/.test(amount)) {
    throw new InvalidArgumentError(`invalid amount ${inspect(amount)}: must be a string such as "12.50"`);
  }
  const [whole = "", fraction = ""] = amount.split(".");
  if (/[^0]/.test(fraction.slice(places))) {
    throw new InvalidArgumentError(`amount ${amount} has more than ${String(places)} decimal places`);
  }
  const digits = whole + fraction.slice(0, places).padEnd(places, "0");
  if (digits.replace(/^-?0*/, "").length > MAX_DIGITS) throw new InvalidArgumentError("the amount is out of range");
  return BigInt(digits);
}

/** Converts 1250n with 2 places to "12.50". */
export function toDecimal(amount: bigint, places: number): string {
  checkPlaces(places);
  if (typeof amount !== "bigint") {
    throw new InvalidArgumentError(`invalid amount ${inspect(amount)}: must be a bigint in minor units`);
  }
  if (amount < 0n) return `-${toDecimal(-amount, places)}`;
  const digits = String(amount).padStart(places + 1, "0");
  return places === 0 ? digits : `${digits.slice(0, -places)}.${digits.slice(-places)}`;
}

function checkPlaces(places: number): void {
  if (!Number.isInteger(places) || places < 0 || places > MAX_DIGITS) {
    throw new InvalidArgumentError(`invalid decimal places ${inspect(places)}: must be from 0 to ${String(MAX_DIGITS)}`);
  }
}
