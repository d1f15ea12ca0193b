// Formats amounts and times. Amounts are strings or BigInts of minor units, never floating point.

/** @type {Map<string, number>} the decimal places of each currency, as the bank has reported them */
export const decimalPlaces = new Map([["", 0]]);

/**
 * Groups digits: 1234567 is "1,234,567".
 * @param {string | number | bigint} n
 */
export const digits = (n) => String(n).replace(/\B(?=(\d{3})+$)/g, ",").replace("-", "−");

/**
 * A currency is missing only if the bank does not define it, as in a refused transfer.
 * @param {string} currency
 */
const placesOf = (currency) => decimalPlaces.get(currency) ?? 0;

/** The currencies that ISO 4217 divides into thousandths. */
const thousandths = new Set(["BHD", "IQD", "JOD", "KWD", "LYD", "OMR", "TND"]);

/**
 * Returns how many decimal places an amount shows even if they are zeros.
 * @param {string} currency
 */
const usualPlaces = (currency) => Math.min(placesOf(currency), thousandths.has(currency) ? 3 : 2);

/**
 * Formats minor units exactly, without trailing zeros beyond the usual places. 1250 cents are
 * "12.50". With nine places, 12500000000 is "12.50" too, and 4200000 is "0.0042".
 * @param {string | bigint} amount
 */
export function money(amount, currency = "") {
  const places = placesOf(currency);
  const value = BigInt(amount);
  if (!places) return digits(value);
  const padded = String(abs(value)).padStart(places + 1, "0");
  const fraction = padded.slice(-places).replace(/0+$/, "").padEnd(usualPlaces(currency), "0");
  return `${value < 0n ? "−" : ""}${digits(padded.slice(0, -places))}.${fraction}`;
}

/**
 * Rounds minor units to the usual places, half away from zero. It keeps three significant digits, so
 * that a small amount never becomes zero. Only headline figures and the scales of charts may use it.
 * @param {string | bigint} amount
 */
export function rounded(amount, currency = "") {
  const value = BigInt(amount);
  const dropped = Math.min(placesOf(currency) - usualPlaces(currency), String(abs(value)).length - 3);
  if (dropped <= 0) return value;
  const step = BigInt("1".padEnd(dropped + 1, "0"));
  return ((value + (value < 0n ? -step : step) / 2n) / step) * step; // eslint-disable-line amounts/no-arithmetic -- shown with the exact amount
}

/**
 * Formats minor units with their currency: "12.50 EUR".
 * @param {string | bigint} amount
 */
export const moneyIn = (amount, currency = "") => `${money(amount, currency)} ${currency}`.trim();

/**
 * Formats minor units with a sign: "+12.50".
 * @param {string | bigint} amount
 */
export const signed = (amount, currency = "") => (BigInt(amount) > 0n ? "+" : "") + money(amount, currency);

/**
 * Converts a typed amount to minor units. Returns null if it is not an amount in this currency.
 * @param {string} text
 */
export function parseMoney(text, currency = "") {
  const places = placesOf(currency);
  const [, whole = "", fraction = ""] = /^(\d+|[1-9]\d{0,2}(?:,\d{3})+)(?:\.(\d+))?$/.exec(text.trim()) ?? [];
  const ambiguous = places === 3 && !fraction && /^\d+,\d+$/.test(whole); // 12,500 dinars may mean 12.500
  if (!whole || fraction.length > places || ambiguous) return null;
  return BigInt(whole.replaceAll(",", "") + fraction.padEnd(places, "0"));
}

/**
 * Separates a typed amount from its currency, as in "12.50 EUR" or "12 units". The currency is null
 * if it names none.
 * @param {string} typed
 */
export function splitMoney(typed) {
  const [, number = typed, word = ""] = /^(\S+)\s+(units|[a-z][a-z0-9]{0,3})$/i.exec(typed) ?? [];
  return { number, named: word ? word.toUpperCase().replace("UNITS", "") : null };
}

/** @param {bigint} n */
export const abs = (n) => (n < 0n ? -n : n);

/** @param {number} us */
export const duration = (us) => (us < 10_000 ? `${(us / 1000).toFixed(1)} ms` : us < 1e6 ? `${Math.round(us / 1000)} ms` : `${(us / 1e6).toFixed(1)} s`);

/** @typedef {string | number | Date} Moment */

/** @param {number} n */
const pad = (n, width = 2) => String(n).padStart(width, "0");

/**
 * Returns the local time of day, such as "17:42".
 * @param {Moment} at
 * @param {"minutes" | "seconds" | "ms"} precision
 */
export function clock(at, precision = "minutes") {
  const t = new Date(at);
  const seconds = precision === "minutes" ? "" : `:${pad(t.getSeconds())}`;
  return `${pad(t.getHours())}:${pad(t.getMinutes())}${seconds}${precision === "ms" ? `.${pad(t.getMilliseconds(), 3)}` : ""}`;
}

/**
 * Returns the local date as YYYY-MM-DD.
 * @param {Moment} at
 */
export function isoDate(at) {
  const t = new Date(at);
  return `${pad(t.getFullYear(), 4)}-${pad(t.getMonth() + 1)}-${pad(t.getDate())}`;
}

/**
 * Returns the first moment of a local day, or of a day that many days later.
 * @param {string} date YYYY-MM-DD
 */
export function midnight(date, daysLater = 0) {
  const t = new Date(`${date}T12:00`);
  t.setDate(t.getDate() + daysLater);
  t.setHours(0, 0, 0, 0);
  return t;
}

/**
 * Returns the local date in words, with the year unless it is this one.
 * @param {Moment} at
 * @param {"long" | "short"} month
 */
export function day(at, month = "long") {
  const t = new Date(at);
  return t.toLocaleDateString("en-GB", { day: "numeric", month, year: t.getFullYear() === new Date().getFullYear() ? undefined : "numeric" });
}

/**
 * Returns a day of the books in words: "30 November 2026". It is the same in every time zone.
 * @param {string} iso YYYY-MM-DD
 * @param {"long" | "short"} month
 */
export const date = (iso, month = "long") => new Date(`${iso}T00:00Z`).toLocaleDateString("en-GB", { day: "numeric", month, year: "numeric", timeZone: "UTC" });

/**
 * Returns a time for a list: "15:20" today, and "20 Dec, 17:20" on other days.
 * @param {Moment} at
 */
export const when = (at) => (isoDate(at) === isoDate(Date.now()) ? clock(at) : `${day(at, "short")}, ${clock(at)}`);

/**
 * Returns a time for a sentence: "20 December, 17:20".
 * @param {Moment} at
 */
export const moment = (at) => `${day(at)}, ${clock(at)}`;

/**
 * Returns the value of a datetime-local field.
 * @param {Moment} at
 */
export const localTime = (at) => `${isoDate(at)}T${clock(at)}`;

/**
 * Joins words: "a", "a and b", "a, b and c".
 * @param {(string | number)[]} all
 */
export const listed = (all) => new Intl.ListFormat("en-GB").format(all.map(String));

/**
 * Counts things: "1 line", "1,200 lines".
 * @param {number} n
 * @param {string} noun
 */
export const counted = (n, noun) => `${digits(n)} ${noun}${n === 1 ? "" : "s"}`;

/**
 * Turns a code such as no_debits into words.
 * @param {string} code
 */
export const words = (code = "") => code.replaceAll("_", " ");

const reasons = new Map([
  ["no_debits", "the paying account is frozen or allows no debits"],
  ["no_credits", "the receiving account is frozen or allows no credits"],
]);

/**
 * Says why a transfer or a hold was refused.
 * @param {string} code
 */
export const reasonText = (code = "") => reasons.get(code) ?? words(code);

/** @param {string} text */
export const capital = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/**
 * Turns a message of the API into a sentence. A name at its start, such as sso:kim, keeps its case.
 * @param {string} text
 */
export const sentence = (text) => text.replace(/^[a-z]+ /, capital).replace(/\.?$/, ".");

/**
 * Returns the end of a line about a change, such as ", by alice via web", or nothing.
 * @param {api.Actor | undefined} actor
 */
export function byActor(actor) {
  if (!actor) return "";
  return actor.by === actor.via ? `, by ${actor.by}` : `, by ${actor.by} via ${actor.via}`;
}
