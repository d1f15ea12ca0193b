// Moves money at most once, whatever happens to a response.
//
// A request is stored with its id before it is sent, and removed when its outcome is known. Until
// then, every attempt with the same subject sends the stored request, even after a reload.

import { asProblem, send } from "./api.js";
import { session } from "./session.js";

/**
 * A request from prepare, with a description. One that an earlier version stored has no method.
 * @template [T=api.Transfer] its response
 * @typedef {object} Order
 * @property {routes.Address<T>} path with the id
 * @property {object} [body]
 * @property {"PUT"} [method]
 * @property {string} description such as "refund of 12.50 EUR"
 */

const retryForMs = 60_000;

/**
 * Each owner has its own ids, so another owner must not resend a request.
 * @param {string} subject
 */
const keyOf = (subject) => `unanswered ${session.owner} ${subject}`;

/**
 * Returns the request about a subject whose outcome is not known, if there is one.
 * @param {string} subject
 */
export function unansweredOrder(subject) {
  /** @type {unknown} */
  const stored = JSON.parse(sessionStorage.getItem(keyOf(subject)) ?? "null");
  return /** @type {Order | null} */ (stored);
}

/**
 * Sends the unanswered request about a subject, or else a new one. It retries for a minute.
 * @template {{key: string}} T a transfer or an adjustment
 * @param {string} subject
 * @param {(id: string) => Order<T>} create
 * @param {import("./dialog.js").Progress} progress
 * @returns {Promise<T>}
 */
export async function sendOnce(subject, create, { say, signal }) {
  const earlier = /** @type {Order<T> | null} */ (unansweredOrder(subject));
  const order = earlier ?? create(newID());
  sessionStorage.setItem(keyOf(subject), JSON.stringify(order));
  const deadline = Date.now() + retryForMs;
  let mayHaveApplied = earlier !== null;
  for (let pauseMs = 250; ; pauseMs = Math.min(2 * pauseMs, 4000)) {
    try {
      const transfer = await send({ ...order, method: "PUT" }, signal);
      sessionStorage.removeItem(keyOf(subject));
      return transfer;
    } catch (error) {
      const problem = asProblem(error);
      mayHaveApplied ||= problem.temporary;
      if (problem.fields.applied === "no" || !mayHaveApplied) sessionStorage.removeItem(keyOf(subject));
      if (!problem.temporary || Date.now() > deadline) throw problem;
      say(`${problem.message} Retrying with the same id, which cannot move the money twice.`);
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
      signal.throwIfAborted();
    }
  }
}

/** Returns a new ULID: 48 bits of time and 80 random bits. */
function newID() {
  const alphabet = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
  let id = "";
  for (let t = Date.now(), i = 0; i < 10; i++, t = Math.floor(t / 32)) id = alphabet[t % 32] + id;
  for (const byte of crypto.getRandomValues(new Uint8Array(16))) id += alphabet[byte % 32];
  return id;
}
