// Calls the HTTP API, which is the console's only way to the bank.
//
// Callers name a route as the OpenAPI document does. lint/routes.d.ts derives from it the types of
// the parameters, the body and the response.

import { decimalPlaces, moment } from "./format.js";

/**
 * Rewrites the UTC times in a message of the API as the pages show times. An example of the format stays.
 * @param {string} text
 */
const withLocalTimes = (text) => text.replace(/(?<!such as )\b\d{4}-\d\d-\d\d(T[\d:.]+Z| at \d\d:\d\d UTC)/g, (whole) => {
  const time = new Date(whole.replace(" at ", "T").replace(" UTC", "Z"));
  return Number.isNaN(time.getTime()) ? whole : moment(time);
});

/** An error response of the API (RFC 9457), a request without a response, or invalid input. */
export class Problem extends Error {
  /** @param {Partial<api.Problem>} fields */
  constructor(fields) {
    super(withLocalTimes(fields.detail ?? fields.title ?? ""));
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
const consolePath = new URL(".", location.href).pathname;

/** The item of localStorage that has the key to the cookie. Each path prefix has its own cookie. */
export const cookieKeyItem = `raftbank cookie key ${consolePath}`;

// When its session has ended, oauth2-proxy answers a request for JSON with 401 instead of a page.
/** @type {Record<string, string>} */
const commonHeaders = { "Raftbank-Console-Path": consolePath, Accept: "application/json, */*" };

/** The proxy that keeps the session under single sign-on. Otherwise the URL is empty. */
export const proxy = { signOutURL: "" };

/** @type {((reason: string) => void) | undefined} */
let endSession;

/**
 * Sets the function that is called when the bank does not accept the user's token.
 * @param {(reason: string) => void} handler
 */
export function onUnauthorized(handler) {
  endSession = handler;
}

/**
 * Makes the server refuse this page's requests once they would be another user's, or reach another bank.
 * @param {string} session
 */
export function bindToSession(session) {
  commonHeaders["Raftbank-Console-Session"] = session;
}

/** @typedef {{path?: Record<string, string | number>, query?: Query, body?: object, signal?: AbortSignal}} AnyOptions */

/**
 * Fills in a route. The address is relative, because the console may have a path prefix.
 * @template {routes.Method} M
 * @template {string} R
 * @param {M} method
 * @param {R} route
 * @param {AnyOptions} options
 * @returns {routes.Prepared<M, routes.Response<M, R>>}
 */
function build(method, route, { path = {}, query = {}, body }) {
  const filled = route.slice(1).replace(/\{\w+\}/g, (name) => escapeValue(path[name.slice(1, -1)]));
  return { method, path: /** @type {routes.Address<routes.Response<M, R>>} */ (withQuery(filled, query)), body };
}

/**
 * Returns a request without sending it, for send, download or sendOnce.
 * @template {routes.Method} M
 * @template {routes.Route<M>} R
 * @template {routes.Input<M, R>} I
 * @param {M} method
 * @param {R} route
 * @param {routes.Exact<I, routes.Input<M, R>>} input
 */
export const prepare = (method, route, input) => build(method, route, /** @type {AnyOptions} */ (input));

/**
 * Sends a request and returns its successful response. Throws a Problem.
 * @param {{method: routes.Method, path: string, body?: object}} prepared
 * @param {AbortSignal} [signal]
 * @returns {Promise<{headers: Headers, content: Blob}>}
 */
async function request({ method, path, body }, signal) {
  const headers = { ...commonHeaders };
  const cookieKey = localStorage.getItem(cookieKeyItem); // another tab may have replaced it
  if (cookieKey) headers["Raftbank-Console-Key"] = cookieKey;
  if (body) headers["Content-Type"] = method === "PATCH" ? "application/merge-patch+json" : "application/json";
  let response, content;
  try {
    response = await fetch(path, { method, signal, headers, body: body && JSON.stringify(body) });
    content = await response.blob();
  } catch {
    signal?.throwIfAborted();
    throw unanswered("The server is not responding.");
  }
  proxy.signOutURL ||= response.headers.get("Raftbank-Sign-Out") ?? "";
  if (response.ok) return { headers: response.headers, content };
  if (response.status === 412) location.reload(); // see bindToSession
  const problem = /** @type {Partial<api.Problem> | null} */ (await orNull(parse(content)));
  if (response.status === 401 && !(method === "POST" && path === "console/login")) {
    const detail = withLocalTimes(problem?.detail ?? "your session has ended");
    endSession?.(detail);
    throw invalid(detail);
  }
  // Only the bank's errors have the field retry. That of a proxy says nothing about the request.
  throw problem?.retry ? new Problem(problem) : unanswered(`The server is not available (status ${response.status}).`);
}

/**
 * Parses a response, and reads the decimal places of every currency that it mentions. Amounts can
 * therefore be formatted without waiting, and never by a guess.
 * @param {Blob} content
 * @returns {Promise<unknown>}
 */
async function parse(content) {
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
    throw unanswered("The server's response is not JSON.");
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
  const { content } = await request(prepare("GET", "/v1/currencies/{currency}", { path: { currency: code } }));
  /** @type {unknown} */
  const currency = JSON.parse(await content.text());
  decimalPlaces.set(code, /** @type {routes.Response<"GET", "/v1/currencies/{currency}">} */ (currency).decimal_places);
}

/**
 * Sends a prepared request and returns the body of its response. Throws a Problem.
 * @template T
 * @param {routes.Prepared<routes.Method, T>} prepared
 * @param {AbortSignal} [signal]
 * @returns {Promise<T>}
 */
export async function send(prepared, signal) {
  const value = await parse((await request(prepared, signal)).content);
  signal?.throwIfAborted();
  return /** @type {T} */ (value);
}

/**
 * Prepares a request and sends it.
 * @template {routes.Method} M
 * @template {routes.Route<M>} R
 * @template {routes.Options<M, R>} O
 * @param {M} method
 * @param {R} route
 * @param {routes.Exact<O, routes.Options<M, R>>} options
 */
export const call = (method, route, options) => send(build(method, route, /** @type {AnyOptions} */ (options)), options.signal);

/**
 * @template {routes.Route<"GET">} R
 * @template {routes.Options<"GET", R>} O
 * @param {R} route
 * @param {routes.Exact<O, routes.Options<"GET", R>>} options
 */
export const get = (route, options) => call("GET", route, options);

/**
 * Like get, but returns null if the thing does not exist or cannot have such a name.
 * @template {routes.Route<"GET">} R
 * @template {routes.Options<"GET", R>} O
 * @param {R} route
 * @param {routes.Exact<O, routes.Options<"GET", R>>} options
 */
export const find = (route, options) => unlessMissing(get(route, options));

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

/** @param {string | number} value */
const escapeValue = (value) => encodeURIComponent(value).replace(/%3A|%40/g, decodeURIComponent);

/**
 * A template tag that escapes the values in the address of a page: url`#/accounts/${name}`.
 * @param {TemplateStringsArray} parts
 * @param {string[]} values
 */
export const url = (parts, ...values) => String.raw(parts, ...values.map(escapeValue));

/** @typedef {Record<string, string | number | Record<string, string> | null | undefined>} Query */

/**
 * Appends the parameters that have a value to a path. An object becomes name[key]=value.
 * @param {string} path
 * @param {Query} parameters
 */
export function withQuery(path, parameters) {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(parameters)) {
    if (!value) continue;
    if (typeof value === "object") {
      for (const [key, inner] of Object.entries(value)) query.append(`${name}[${key}]`, inner);
    } else {
      query.append(name, String(value));
    }
  }
  const text = query.toString();
  const separator = path.includes("?") ? "&" : "?";
  return text ? path + separator + text : path;
}

/**
 * Saves a whole list as a file. Throws a Problem, which a plain link could not show.
 * @param {routes.Prepared<"GET">} list
 * @param {"csv" | "xlsx" | "hledger"} format
 * @param {string} zone of the times in the file; by default the browser's
 */
export async function download(list, format, zone = Intl.DateTimeFormat().resolvedOptions().timeZone) {
  const headers = await saveFile({ ...list, path: withQuery(list.path, { time_zone: zone, format }) }, `raftbank.${format}`);
  return { namesMissing: headers.get("Raftbank-Names-Missing")?.split(", ") };
}

/**
 * Saves a response as a file, and returns its headers. Throws a Problem.
 * @param {{method: "GET", path: string}} prepared
 * @param {string} name of the file, unless the response has one
 */
export async function saveFile(prepared, name) {
  const { headers, content } = await request(prepared);
  const link = document.createElement("a");
  link.download = /filename="?([^";]+)/.exec(headers.get("Content-Disposition") ?? "")?.[1] ?? name;
  link.href = URL.createObjectURL(content);
  link.click();
  setTimeout(() => { URL.revokeObjectURL(link.href); }, 60_000);
  return headers;
}
