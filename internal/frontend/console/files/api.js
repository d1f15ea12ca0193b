// Calls the HTTP API, which is the console's only way to the bank.

import { decimalPlaces } from "./format.js";

/** An error response of the API (RFC 9457), a request without a response, or invalid input. */
export class Problem extends Error {
  /** @param {Partial<api.Problem>} fields */
  constructor(fields) {
    super(fields.detail ?? fields.title);
    this.fields = fields;
  }

  /** Whether the same request may succeed later. */
  get temporary() {
    return this.fields.retry === "same_id";
  }
}

/**
 * Returns the Problem of input that was not sent.
 * @param {string} detail
 */
export const invalid = (detail) => new Problem({ detail, retry: "no" });

/**
 * Returns a caught value if it is a Problem, and throws it again if not.
 * @param {unknown} error
 */
export function asProblem(error) {
  if (error instanceof Problem) return error;
  throw error;
}

/**
 * Returns a response, or null if its request fails, for something that a page can do without.
 * @template T
 * @param {Promise<T>} response
 */
export async function orNull(response) {
  try {
    return await response;
  } catch (error) {
    asProblem(error);
    return null;
  }
}

/** @param {string} detail */
const unanswered = (detail) => new Problem({ title: "No response", detail, applied: "unknown", retry: "same_id" });

// Behind a proxy the console may have a path prefix. The server limits the cookie to it.
const consolePath = { "Raftbank-Console-Path": new URL(".", location.href).pathname };

/** @type {(() => Promise<void>) | undefined} */
let signIn;

/**
 * Sets the function that obtains a token. A request that needed one is repeated when it resolves.
 * @param {() => Promise<void>} handler
 */
export function onUnauthorized(handler) {
  signIn = handler;
}

/** @typedef {{body?: object, signal?: AbortSignal}} Options */

/**
 * Sends a request and returns its successful response. Throws a Problem.
 * @param {string} method
 * @param {string} path
 * @param {Options} options
 * @returns {Promise<{headers: Headers, content: Blob}>}
 */
async function request(method, path, { body, signal }) {
  let response, content;
  try {
    const headers = body ? { ...consolePath, "Content-Type": "application/json" } : consolePath;
    response = await fetch(path, { method, signal, headers, body: body && JSON.stringify(body) });
    content = await response.blob();
  } catch {
    signal?.throwIfAborted();
    throw unanswered("The server is not responding.");
  }
  if (response.ok) return { headers: response.headers, content };
  if (response.status === 401 && signIn && !(method === "POST" && path === "console/login")) {
    await signIn();
    return request(method, path, { body, signal });
  }
  throw new Problem(/** @type {api.Problem} */ (await parse(content, `${path} returned status ${response.status}`)));
}

/**
 * Parses a response, and reads the decimal places of every currency that it mentions. Amounts can
 * therefore be formatted without waiting, and never by a guess.
 * @param {Blob} content
 * @param {string} what describes the response in an error
 * @returns {Promise<unknown>}
 */
async function parse(content, what) {
  /** @type {Set<string>} */
  const currencies = new Set();
  /** @param {unknown} value */
  const collect = (value) => {
    if (!value || typeof value !== "object") return;
    for (const [key, inner] of Object.entries(/** @type {Record<string, unknown>} */ (value))) {
      if (key === "currency") currencies.add(String(inner));
      else if (key === "balances") Object.keys(inner ?? {}).forEach((code) => currencies.add(code));
      else if (key !== "metadata") collect(inner);
    }
  };
  /** @type {unknown} */
  let value;
  try {
    value = JSON.parse(await content.text());
  } catch {
    throw unanswered(`${what} with a body that is not JSON.`);
  }
  collect(value);
  await Promise.all([...currencies].map((code) => unlessMissing(learnCurrency(code))));
  return value;
}

/**
 * Reads a currency's decimal places, unless they are known.
 * @param {string} code
 */
export async function learnCurrency(code) {
  if (decimalPlaces.has(code)) return;
  const { content } = await request("GET", url`v1/currencies/${code}`, {});
  /** @type {unknown} */
  const currency = JSON.parse(await content.text());
  decimalPlaces.set(code, /** @type {api.Currency} */ (currency).decimal_places);
}

/**
 * Sends a request and returns the body of its response. Throws a Problem.
 * @template T
 * @param {string} method
 * @param {string} path
 * @param {Options} options
 * @returns {Promise<T>}
 */
export async function call(method, path, options = {}) {
  const value = await parse((await request(method, path, options)).content, `${path} responded`);
  options.signal?.throwIfAborted();
  return /** @type {T} */ (value);
}

/**
 * @template T
 * @param {string} path
 * @param {AbortSignal} [signal]
 * @returns {Promise<T>}
 */
export const get = (path, signal) => call("GET", path, { signal });

/**
 * Like get, but returns null if the thing does not exist or cannot have such a name.
 * @template T
 * @param {string} path
 * @param {AbortSignal} [signal]
 * @returns {Promise<T | null>}
 */
export const find = (path, signal) => unlessMissing(get(path, signal));

/**
 * @template T
 * @param {Promise<T>} response
 */
async function unlessMissing(response) {
  try {
    return await response;
  } catch (error) {
    if ([400, 404].includes(asProblem(error).fields.status ?? 0)) return null;
    throw error;
  }
}

/**
 * A template tag that escapes the values in a path: url`v1/accounts/${name}`.
 * @param {TemplateStringsArray} parts
 * @param {string[]} values
 */
export const url = (parts, ...values) => String.raw(parts, ...values.map((v) => encodeURIComponent(v).replace(/%3A|%40/g, decodeURIComponent)));

/** @typedef {Record<string, string | number | null | undefined>} Query */

/**
 * Appends the parameters that have a value to a path.
 * @param {string} path
 * @param {Query} parameters
 */
export function withQuery(path, parameters) {
  const query = new URLSearchParams(Object.entries(parameters).flatMap(([name, value]) => (value ? [[name, String(value)]] : []))).toString();
  return query ? `${path}?${query}` : path;
}

/**
 * Saves a whole list as a file, with its times in the browser's time zone unless the filters have one.
 * Throws a Problem, which a plain link could not show.
 * @param {string} path
 * @param {Query} filters
 * @param {"csv" | "xlsx" | "hledger"} format
 */
export async function download(path, filters, format) {
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  const { headers, content } = await request("GET", withQuery(path, { time_zone: zone, ...filters, format }), {});
  const link = document.createElement("a");
  link.download = /filename="?([^";]+)/.exec(headers.get("Content-Disposition") ?? "")?.[1] ?? `raftbank.${format}`;
  link.href = URL.createObjectURL(content);
  link.click();
  setTimeout(() => { URL.revokeObjectURL(link.href); }, 60_000);
}
