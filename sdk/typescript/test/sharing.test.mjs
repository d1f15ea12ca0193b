// One client under many calls and aborts, and beside a library that wraps node:http.
import assert from "node:assert/strict";
import { getEventListeners, once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { ClientRequestInterceptor } from "@mswjs/interceptors/ClientRequest";
import { Bank, UnknownOutcomeError } from "raftbank";

const paid = (id) => ({ id, key: "K", status: "committed" });
const pay = (bank, id, options) => bank.transfer(id, { parts: [{ from: "1", to: "2", amount: 1n }] }, options);
const numbers = (length) => Array.from({ length }, (_, n) => String(n));

// Commits every transfer. For the id "slow", it emits an event with the function that answers.
async function serve(t, options) {
  const ids = [];
  const sockets = new Set();
  const server = createServer((request, response) => {
    const id = request.url.split("/").at(-1);
    ids.push(id);
    sockets.add(request.socket);
    const answer = () => response.end(JSON.stringify(paid(id === "mixed" && ids.length === 1 ? "other" : id)));
    if (id === "slow") server.emit("slow", answer);
    else answer();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  return { bank: new Bank(`http://127.0.0.1:${server.address().port}`, options), server, ids, sockets };
}

// msw and nock are both built on this interceptor.
function intercept(t) {
  const interceptor = new ClientRequestInterceptor();
  interceptor.apply();
  t.after(() => interceptor.dispose());
  return interceptor;
}

test("many calls stay within the limit of connections", async (t) => {
  const { bank, sockets } = await serve(t, { maxConnections: 3 });
  assert.deepEqual(await Promise.all(numbers(300).map((id) => pay(bank, id))), numbers(300).map(paid));
  assert.equal(sockets.size, 3);
});

test("calls wait in order, and one that gives up is not sent", async (t) => {
  const { bank, server, ids } = await serve(t, { maxConnections: 1 });
  const calls = ["slow", "a", "b"].map((id) => pay(bank, id));
  const [answer] = await once(server, "slow");
  await assert.rejects(pay(bank, "late", { deadlineMs: 20 }), { name: "UnavailableError" });
  await assert.rejects(pay(bank, "aborted", { signal: AbortSignal.timeout(1) }), { name: "TimeoutError" });
  answer();
  await Promise.all([...calls, pay(bank, "c")]);
  assert.deepEqual(ids, ["slow", "a", "b", "c"]);
});

test("calls that share a signal add one listener, and all end on it", async (t) => {
  const { bank } = await serve(t);
  const stop = new AbortController();
  const calls = numbers(50).map(() => pay(bank, "slow", { signal: stop.signal }).catch((error) => error.cause ?? error));
  await pay(bank, "a", { signal: stop.signal });
  const listeners = getEventListeners(stop.signal, "abort").length;
  stop.abort("stopped");
  assert.deepEqual(await Promise.all(calls), Array(50).fill("stopped"));
  assert.equal(listeners, 1);
  assert.equal(getEventListeners(stop.signal, "abort").length, 0);
});

test("an abort at any point loses no slot, and tells what was sent", async (t) => {
  const { bank, server, ids } = await serve(t, { maxConnections: 2 });
  const unsent = [];
  for (let round = 0; round < 200; round++) {
    const stop = new AbortController();
    const calls = numbers(4).map(async (n) => {
      const id = `${round}-${n}`;
      const outcome = await pay(bank, id, { signal: stop.signal }).catch((error) => error);
      if (outcome === "stopped") unsent.push(id);
      else assert.ok(outcome instanceof UnknownOutcomeError || outcome.status === "committed");
    });
    for (let turn = 0; turn < round % 10; turn++) await setImmediate();
    stop.abort("stopped");
    await Promise.all(calls);
  }
  const slow = pay(bank, "slow");
  const [answer] = await once(server, "slow");
  await pay(bank, "beside");
  answer();
  await slow;
  assert.ok(unsent.length > 0);
  assert.deepEqual(unsent.filter((id) => ids.includes(id)), []);
  assert.equal(new Set(ids).size, ids.length);
});

test("a connection is not reused after a foreign response", async (t) => {
  const { bank, sockets } = await serve(t);
  assert.deepEqual(await pay(bank, "mixed"), paid("mixed"));
  assert.equal(sockets.size, 2);
});

test("a mocking library can pass requests through", async (t) => {
  const { bank, ids } = await serve(t);
  intercept(t);
  for (const id of ["a", "b"]) assert.deepEqual(await pay(bank, id), paid(id));
  await assert.rejects(pay(new Bank(bank.url.replace("http", "https")), "c"), { name: "UnverifiedServerError" });
  assert.deepEqual(ids, ["a", "b"]);
});

test("a mocking library can answer in place of the bank", async (t) => {
  const { bank, ids } = await serve(t);
  intercept(t).on("request", ({ controller }) => controller.respondWith(globalThis.Response.json(paid("a"))));
  for (const url of [bank.url, bank.url.replace("http", "https")]) assert.deepEqual(await pay(new Bank(url), "a"), paid("a"));
  assert.deepEqual(ids, []);
});
