// Moves money at most once, whatever happens to a response, the tab or the order.
//
// A request is stored with its id before it is sent, and removed when its outcome is known. Until
// then it is unfinished. It outlives the tab, and only its own dialog or the user sends it again.

import { asProblem, find, invalid, Problem, send } from "./api.js";
import { changeSince } from "./basis.js";
import { explainRefusal } from "./refusal.js";
import { clientServer, session } from "./session.js";

/**
 * What a form asks for.
 * @template [T=unknown] the response
 * @typedef {object} Draft
 * @property {"payment" | "refund" | "capture" | "adjustment" | "hold"} kind
 * @property {routes.Prepared<"PUT", T>} prepared with the id
 * @property {string} description such as "refund of 12.50 EUR"
 * @property {string} subject is the same for requests that could be mistaken for each other
 * @property {Pick<api.Part, "from" | "to" | "amount" | "currency">[]} parts what it would move
 * @property {import("./basis.js").Basis} [basis] the order as the user saw it
 */

/**
 * @template [T=unknown]
 * @typedef {Draft<T> & {id: string, sentMs: number}} Request
 */

/** Says that a request is unfinished, and why its dialog has stopped sending it. */
export class Unfinished extends Problem {
  /** @param {Request} request @param {string} detail */
  constructor(request, detail) {
    super({ detail, retry: "no" });
    this.request = request;
  }
}

const retryForMs = 60_000;

/** Another user must not send a request, and another bank at the same address must not get it. */
const keyPrefix = () => `raftbank unfinished ${JSON.stringify([clientServer.bank, session.owner, session.name])} `;

/** @type {Set<string>} the ids that this tab is sending */
const sending = new Set();

/** Returns the user's unfinished requests, oldest first, without those that this tab is sending. */
export function unfinishedRequests() {
  const requests = Object.keys(localStorage).filter((key) => key.startsWith(keyPrefix())).map((key) => {
    /** @type {unknown} */
    const stored = JSON.parse(localStorage.getItem(key) ?? "null");
    return /** @type {Request | null} */ (stored);
  });
  return requests.filter((r) => r !== null).filter((r) => !sending.has(r.id)).sort((a, b) => a.sentMs - b.sentMs);
}

/** @param {Request} request whose outcome is known */
export function forget(request) {
  localStorage.removeItem(keyPrefix() + request.id);
  dispatchEvent(new Event("unfinishedchange"));
}

/**
 * Sends a new request, and retries it for a minute. Throws a Problem, which is Unfinished if this
 * request or an earlier one with its subject is.
 * @template T
 * @param {(id: string) => Draft<T>} create
 * @param {import("./dialog.js").Progress} progress
 */
export async function sendOnce(create, progress) {
  const id = newID();
  const request = { ...create(id), id, sentMs: Date.now() };
  await requireUnchanged(request.basis, progress.signal);
  const earlier = unfinishedRequests().find((r) => r.subject === request.subject);
  if (earlier) throw new Unfinished(earlier, `Your ${request.description} was not sent. Settle this one first.`);
  localStorage.setItem(keyPrefix() + id, JSON.stringify(request));
  return deliver(request, false, progress);
}

/**
 * Throws a Problem unless the order is complete, and still as the user saw it.
 * @param {import("./basis.js").Basis | undefined} basis
 * @param {AbortSignal} signal
 */
export async function requireUnchanged(basis, signal) {
  let change;
  try {
    change = basis && await changeSince(basis, signal);
  } catch (error) {
    throw invalid(`Nothing was sent, because the order could not be read again. ${asProblem(error).message}`);
  }
  if (!change) return;
  dispatchEvent(new Event("bankchange"));
  throw invalid(`${change} Nothing was sent. Close this dialog, and check the order.`);
}

/**
 * Sends a stored request until its outcome is known. Throws as sendOnce does.
 * @template T
 * @param {Request<T>} request
 * @param {boolean} sentBefore
 * @param {import("./dialog.js").Progress} progress
 * @returns {Promise<T>}
 */
export async function deliver(request, sentBefore, { say, signal }) {
  const deadline = Date.now() + retryForMs;
  sending.add(request.id);
  try {
    for (let pauseMs = 250, isRetry = sentBefore; ; pauseMs = Math.min(2 * pauseMs, 4000), isRetry = true) {
      try {
        if (isRetry) await requireStillWanted(request, signal);
        const response = await send(request.prepared, signal);
        forget(request);
        return response;
      } catch (error) {
        const problem = asProblem(error);
        const isTurnedAway = !isRetry && !problem.temporary && (problem.fields.status ?? 0) < 500;
        if (problem.fields.applied === "no" || isTurnedAway) {
          forget(request);
          throw explainRefusal(problem, request.parts);
        }
        if (!problem.temporary || Date.now() > deadline) throw new Unfinished(request, problem.message);
        say(`${problem.message} Retrying with the same id, which cannot move the money twice.`);
        await pause(pauseMs, signal);
      }
    }
  } finally {
    sending.delete(request.id);
    dispatchEvent(new Event("unfinishedchange"));
  }
}

/**
 * Throws a Problem if the order has changed, unless the bank already has the request. A colleague may
 * have done what a lost request was meant to do.
 * @param {Request} request
 * @param {AbortSignal} signal
 */
async function requireStillWanted(request, signal) {
  try {
    const change = request.basis && await changeSince(request.basis, signal);
    if (change && !await outcomeOf(request, signal)) throw invalid(`${change} Your request has not reached the bank, and was not sent again.`);
  } catch (error) {
    throw new Problem({ ...asProblem(error).fields, applied: "unknown" }); // a failed read says nothing about the request
  }
}

/**
 * Returns what the bank has under a request's id, or null. The request may then still be on its way.
 * @param {Request} request
 * @param {AbortSignal} signal
 * @returns {Promise<string | null>} committed, aborted or in-doubt
 */
export async function outcomeOf({ kind, id, basis, parts }, signal) {
  if (kind === "hold") {
    const hold = await find("/v1/holds/{id}", { path: { id }, query: { from: parts[0].from }, signal });
    return hold && (hold.placed_at ? "committed" : "aborted");
  }
  if (kind === "adjustment" && basis?.hold) {
    const hold = await find("/v1/holds/{id}", { path: { id: basis.hold.key }, query: { from: basis.hold.from }, signal });
    if (hold?.adjustments?.some((adjustment) => adjustment.id === id)) return "committed";
  }
  return (await find("/v1/transfers/{id}", { path: { id }, signal }))?.status ?? null;
}

/** @param {number} ms @param {AbortSignal} signal */
async function pause(ms, signal) {
  await new Promise((resolve) => {
    setTimeout(resolve, ms);
    signal.addEventListener("abort", resolve);
  });
  signal.throwIfAborted();
}

/** Returns a new ULID: 48 bits of time and 80 random bits. */
function newID() {
  const alphabet = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
  let id = "";
  for (let t = Date.now(), i = 0; i < 10; i++, t = Math.floor(t / 32)) id = alphabet[t % 32] + id;
  for (const byte of crypto.getRandomValues(new Uint8Array(16))) id += alphabet[byte % 32];
  return id;
}
