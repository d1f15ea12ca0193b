// The console's only way to the bank: the HTTP API that everybody has.

/** A problem as the API tells it (RFC 9457), or a request that never got an answer. */
export class Problem extends Error {
  constructor(fields) {
    super(fields.detail || fields.title);
    Object.assign(this, fields);
  }
}

// Behind a proxy the console may have a path prefix. The server limits the cookie to it.
const here = { "Raftbank-Console-Path": new URL(".", location.href).pathname };

let signIn = null;

/** Sets the function that obtains a token when a request needs one. The request is repeated when its promise resolves. */
export function onUnauthorized(handler) {
  signIn = handler;
}

const unreachable = { title: "No response", detail: "The server is not responding.", code: "no_answer", applied: "unknown", retry: "same_id" };

/**
 * Sends one request and returns the body of its answer. Throws a Problem. Where a token is needed it asks for one, and sends the
 * same again: a payment keeps its id.
 */
export async function call(method, path, { body, signal } = {}) {
  let answer;
  try {
    answer = await fetch(path, {
      method, signal,
      headers: body === undefined ? here : { ...here, "Content-Type": "application/json" },
      body: body === undefined ? undefined : JSON.stringify(body),
    });
  } catch (e) {
    if (e.name === "AbortError") throw e;
    throw new Problem(unreachable);
  }
  const text = await answer.text();
  let value;
  try {
    value = JSON.parse(text);
  } catch {
    throw new Problem({ ...unreachable, detail: `${path} returned status ${answer.status} with a body that is not JSON.` });
  }
  if (answer.status === 401 && signIn && !(method === "POST" && path === "console/login")) {
    await signIn();
    return call(method, path, { body, signal });
  }
  if (!answer.ok) throw new Problem(value);
  return value;
}

export const get = (path, signal) => call("GET", path, { signal });

/**
 * Moves money. In doubt it sends the same request again, which is always right, and tells waiting() so.
 * It gives up after a minute; the transfer can still be asked for by its id then.
 */
export async function pay(id, parts, waiting, signal) {
  const until = Date.now() + 60_000;
  for (let pause = 250; ; pause = Math.min(2 * pause, 4000)) {
    try {
      return await call("PUT", `v1/transfers/${id}`, { body: { parts }, signal });
    } catch (e) {
      if (!(e instanceof Problem) || e.retry !== "same_id" || Date.now() > until) throw e;
      waiting(e);
      await new Promise((done) => setTimeout(done, pause));
      signal?.throwIfAborted();
    }
  }
}

/** Draws a ULID: 48 bits of time and 80 random ones. */
export function newID() {
  const letters = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
  let text = "";
  for (let t = Date.now(), i = 0; i < 10; i++, t = Math.floor(t / 32)) text = letters[t % 32] + text;
  for (const b of crypto.getRandomValues(new Uint8Array(16))) text += letters[b % 32];
  return text;
}
