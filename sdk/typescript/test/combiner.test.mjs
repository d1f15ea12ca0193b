// Combining, with a network on which the test answers each request by hand.
import assert from "node:assert/strict";
import { EventEmitter, on } from "node:events";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { Bank } from "raftbank";
import { routes } from "../dist/generated/tables.js";
import { newRequest } from "../dist/request.js";
import { Call } from "../dist/retry.js";
import { Transport } from "../dist/transport.js";

const paid = (id) => ({ id, key: "K", status: "committed" });
const problem = (status, code, applied, retry) => ({ status, code, applied, retry, title: code });
const invalid = problem(400, "invalid_request", "no", "no");
const part = { from: "1", to: "2", amount: 1n };

function network(t) {
  const sent = new EventEmitter();
  const requests = on(sent, "request");
  t.mock.method(Transport.prototype, "send", (request) => new Promise((resolve) => sent.emit("request", request, resolve)));
  const bank = new Bank("http://localhost", { combineTransfers: true });
  t.after(() => bank.close());
  return {
    bank,
    // Each promise has the id that was paid, or the name of the error.
    pay: (ids, options) => ids.map((id) => bank.transfer(id, { parts: [part] }, options).then(({ id }) => id, ({ name }) => name)),
    // Takes one id for a single request or a list for a batch, and returns the function that answers.
    async expect(ids) {
      const [request, resolve] = (await requests.next()).value;
      assert.deepEqual(request.id ?? request.ids, ids);
      if (!request.id) {
        assert.deepEqual(JSON.parse(request.body), { transfers: ids.map((id) => ({ id, parts: [{ ...part, amount: "1" }] })) });
      }
      return (body) => resolve(body.error || body.headers ? body : { status: body.code ? body.status : 200, headers: {}, body: JSON.stringify(body) });
    },
  };
}

test("each call gets its own result", async (t) => {
  const { pay, expect } = network(t);
  const calls = pay(["a", "b", "c"]);
  const refused = { ...paid("b"), problem: problem(422, "insufficient_funds", "no", "new_id") };
  const undecided = { ...paid("c"), problem: problem(504, "outcome_unknown", "unknown", "same_id") };
  (await expect(["a", "b", "c"]))({ results: [paid("a"), refused, undecided] });
  (await expect("c"))(invalid);
  assert.deepEqual(await Promise.all(calls), ["a", "RefusedError", "UnknownOutcomeError"]);
});

for (const [name, reply] of Object.entries({ rejected: invalid, "not sent": { error: new Error("down"), sent: false } })) {
  test(`a batch that was ${name} is no answer and no copy`, async (t) => {
    const { pay, expect } = network(t);
    const calls = pay(["a", "b"]);
    (await expect(["a", "b"]))(reply);
    (await expect("a"))(paid("a"));
    (await expect("b"))(invalid);
    assert.deepEqual(await Promise.all(calls), ["a", "RefusedError"]);
  });
}

test("an abort and a short deadline leave the others alone", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { pay, expect } = network(t);
  const stop = new AbortController();
  const [a, b, c] = [...pay(["a"], { signal: stop.signal }), ...pay(["b"], { deadlineMs: 40_000 }), ...pay(["c"])];
  const answer = await expect(["a", "b", "c"]);
  stop.abort();
  assert.equal(await a, "UnknownOutcomeError");
  t.mock.timers.tick(20_000);
  (await expect("b"))(paid("b"));
  assert.equal(await b, "b");
  answer({ results: ["a", "b", "c"].map(paid) });
  assert.equal(await c, "c");
});

const page = (status, headers = {}) => ({ status, headers, body: "<html>" });
const busy = problem(429, "too_many_requests", "unknown", "same_id");

for (const [name, reply, pauseMs] of [
  ["a proxy's 429", page(429, { "retry-after": "3" }), 3000],
  ["a proxy's 503", page(503), 100],
  ["the bank's 429", busy, 100],
  ["a 429 for each transfer", { results: ["a", "b"].map((id) => ({ ...paid(id), problem: busy })) }, 100],
]) {
  test(`after ${name}, calls pause and are combined again`, async (t) => {
    t.mock.timers.enable({ apis: ["setTimeout"] });
    const { pay, expect } = network(t);
    const calls = pay(["a", "b"]);
    (await expect(["a", "b"]))(reply);
    await setImmediate();
    t.mock.timers.tick(pauseMs / 2 - 1);
    pay(["other"]);
    await expect("other");
    t.mock.timers.tick(pauseMs / 2 + 1);
    (await expect(["a", "b"]))({ results: ["a", "b"].map(paid) });
    assert.deepEqual(await Promise.all(calls), ["a", "b"]);
  });
}

test("a pause ends the calls that cannot wait, and counts as a copy for the others", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { pay, expect } = network(t);
  const stop = new AbortController();
  const [a, b, c, d] = [...pay(["a"], { deadlineMs: 39_000 }), ...pay(["b"], { signal: stop.signal }), ...pay(["c", "d"])];
  (await expect(["a", "b", "c", "d"]))(page(429, { "retry-after": "40" }));
  pay(["other"]);
  await expect("other");
  stop.abort();
  assert.deepEqual([await a, await b], ["UnknownOutcomeError", "UnknownOutcomeError"]);
  t.mock.timers.tick(40_000); // more than half of the deadline
  (await expect(["c", "d"]))(invalid);
  (await expect("c"))(paid("c"));
  (await expect("d"))(invalid);
  assert.deepEqual([await c, await d], ["c", "UnknownOutcomeError"]);
});

test("after the bank's 503, which may concern one cluster, calls continue singly", async (t) => {
  const { pay, expect } = network(t);
  pay(["a", "b"]);
  (await expect(["a", "b"]))(problem(503, "unavailable", "unknown", "same_id"));
  await expect("a");
  await expect("b");
});

test("calls wait behind four batches, and end when the client is closed", async (t) => {
  const { bank, pay, expect } = network(t);
  const ids = Array.from({ length: 1002 }, (_, n) => String(n));
  const calls = pay(ids);
  const answer = await expect(ids.slice(0, 200));
  answer({ results: ids.slice(0, 200).map(paid) });
  for (const start of [200, 400, 600, 800]) await expect(ids.slice(start, start + 200));
  await bank.close();
  assert.deepEqual(await Promise.all([calls[199], calls[999], calls[1000]]), ["199", "UnknownOutcomeError", "UnavailableError"]);
});

test("the option must be a boolean", () => {
  assert.throws(() => new Bank("http://localhost", { combineTransfers: "no" }), /combineTransfers must be true or false/);
});

test("single calls wake together after an overload, and are combined again", async () => {
  const dated = { date: "Sun, 06 Nov 1994 08:49:37 GMT", "retry-after": "Sun, 06 Nov 1994 08:49:40 GMT" };
  for (let nowMs of [50, 100]) {
    const shares = [{ copies: 1 }, { copies: 1, result: paid("a") }];
    const environment = {
      signal: new AbortController().signal,
      combine: async () => shares.shift(),
      send: async () => page(429, dated),
      nowMs: () => nowMs,
      sleep: async (ms) => (nowMs += ms),
    };
    const call = new Call(newRequest("transfer", routes.transfer, ["a"], { parts: [part] }));
    assert.deepEqual(await call.run(environment, 60_000), paid("a"));
    assert.equal(nowMs, 3250);
  }
});
