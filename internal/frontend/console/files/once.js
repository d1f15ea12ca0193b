// Moves money at most once, whatever happens to a response, the tab or the order.
//
// A request is stored with its id before it is sent, and removed when its outcome is known. Until
// then it is unfinished. It outlives the tab, and only its own dialog or the user sends it again.
//
// A request that changes an order takes its id from the version of the order that its form showed.
// All users who saw that version send the same id, so the bank commits at most one of their requests.
// Two of them can be identical, so each has a random mark in its metadata, which says whose it was.

import { asProblem, find, invalid, orNull, Problem, send } from "./api.js";
import { changeSince } from "./basis.js";
import { derivedID, newID } from "./ids.js";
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
 * @typedef {Draft<T> & {id: string, mark: string, sentMs: number}} Request
 */

/**
 * @template T
 * @typedef {(id: string, metadata: Record<string, string>) => Draft<T>} Create
 */

/** @typedef {{status: string, metadata?: Record<string, string>}} Stored what the bank has under an id */

/** The key of a request's mark in its metadata. */
export const markKey = "console_request";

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
 * @param {Create<T>} create
 * @param {import("./dialog.js").Progress} progress
 * @param {string} [version] of the order that the request changes
 */
export async function sendOnce(create, progress, version) {
  const request = await newRequest(create, version, progress.signal);
  await requireUnchanged(request.basis, progress.signal);
  const earlier = unfinishedRequests().find((r) => r.subject === request.subject);
  if (earlier) throw new Unfinished(earlier, `Your ${request.description} was not sent. Settle this one first.`);
  localStorage.setItem(keyPrefix() + request.id, JSON.stringify(request));
  return deliver(request, false, progress);
}

/**
 * Returns a request with the first id of a version that the bank has not refused. It never skips an id
 * that has committed or still may. Check the order afterwards.
 * @template T
 * @param {Create<T>} create
 * @param {string | undefined} version
 * @param {AbortSignal} signal
 * @returns {Promise<Request<T>>}
 */
async function newRequest(create, version, signal) {
  const mark = newID();
  for (let attempt = 1; ; attempt++) {
    const id = version ? derivedID(`${attempt} ${version}`) : mark;
    const stored = version ? await orNull(find("/v1/transfers/{id}", { path: { id }, signal })) : null;
    if (stored?.status !== "aborted") return { ...create(id, { [markKey]: mark }), id, mark, sentMs: Date.now() };
  }
}

/**
 * Reports whether another request has reached the bank under a request's id. If the text has been
 * erased, the request may be this one.
 * @param {unknown} stored a Stored, or the response to the request
 * @param {Request} request
 */
function isAnother(stored, { mark }) {
  const storedMark = /** @type {Stored} */ (stored).metadata?.[markKey];
  return storedMark !== undefined && storedMark !== mark;
}

/** @param {Request} request whose id another request has used */
export const overtaken = ({ kind }) => `The order has changed, or another request is changing it. Your ${kind} was not made.`;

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
        if (isAnother(response, request)) throw new Problem({ code: "id_conflict" });
        forget(request);
        return response;
      } catch (error) {
        const problem = asProblem(error);
        if (problem.fields.code === "id_conflict" || problem.fields.code === "reference_differs") {
          forget(request);
          dispatchEvent(new Event("bankchange"));
          throw invalid(`${overtaken(request)} Close this dialog, and check the order.`);
        }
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
 * Returns what has become of a request, or null. It may then still be on its way.
 * @param {Request} request
 * @param {AbortSignal} signal
 * @returns {Promise<string | null>} committed, aborted, in-doubt or overtaken
 */
export async function outcomeOf(request, signal) {
  const stored = await storedUnder(request, signal);
  if (stored && isAnother(stored, request)) return stored.status === "committed" ? "overtaken" : null;
  return stored?.status ?? null;
}

/**
 * @param {Request} request
 * @param {AbortSignal} signal
 * @returns {Promise<Stored | null>}
 */
async function storedUnder({ kind, id, basis, parts }, signal) {
  if (kind === "hold") {
    const hold = await find("/v1/holds/{id}", { path: { id }, query: { from: parts[0].from }, signal });
    return hold && { status: hold.placed_at ? "committed" : "aborted" };
  }
  if (kind !== "refund" && basis?.hold) {
    const hold = await find("/v1/holds/{id}", { path: { id: basis.hold.key }, query: { from: basis.hold.from }, signal });
    const adjustment = hold?.adjustments?.find((a) => a.id === id);
    if (adjustment) return { ...adjustment, status: "committed" };
  }
  return find("/v1/transfers/{id}", { path: { id }, signal });
}

/** @param {number} ms @param {AbortSignal} signal */
async function pause(ms, signal) {
  await new Promise((resolve) => {
    setTimeout(resolve, ms);
    signal.addEventListener("abort", resolve);
  });
  signal.throwIfAborted();
}
