// Sockets and addresses that fail, and a proxy that compresses.
import assert from "node:assert/strict";
import dns from "node:dns";
import { once } from "node:events";
import http from "node:http";
import net from "node:net";
import { test } from "node:test";
import { deflateSync, gzipSync } from "node:zlib";
import { Bank } from "raftbank";
import { Connection } from "../dist/connection.js";

const paid = (id) => ({ id, key: "K", status: "committed" });
const pay = (bank, id, options) => bank.transfer(id, { parts: [{ from: "1", to: "2", amount: 1n }] }, options);
const commit = (request, response) => response.end(JSON.stringify(paid(request.url.split("/").at(-1))));

async function listen(t, server, host = "127.0.0.1", port = 0) {
  await once(server.listen(port, host), "listening");
  server.on("connection", (socket) => t.after(() => socket.destroy()));
  t.after(() => server.close());
  return server.address().port;
}

test("calls that begin right after a foreign response get working connections", async (t) => {
  const ids = [];
  const server = http.createServer((request, response) => {
    ids.push(request.url.split("/").at(-1));
    if (request.method === "POST") response.end("<html>");
    else commit(request, response);
  });
  const bank = new Bank(`http://127.0.0.1:${await listen(t, server)}`, { combineTransfers: true });
  await Promise.all(["x", "y", "z"].map((id) => bank.getTransfer(id))); // leaves idle connections
  assert.deepEqual(await Promise.all([pay(bank, "a"), pay(bank, "b")]), [paid("a"), paid("b")]);
  assert.deepEqual(ids.filter((id) => id.length === 1).sort(), ["a", "b", "x", "y", "z"]);
});

for (const [name, end] of Object.entries({
  "its deadline": (t) => t.mock.timers.tick(60_000),
  "its signal": (_t, _bank, stop) => stop.abort(),
  "close()": (_t, bank) => bank.close(),
})) {
  test(`a call ends on ${name} although its socket reports nothing`, async (t) => {
    const server = http.createServer();
    const bank = new Bank(`http://127.0.0.1:${await listen(t, server)}`, { timeoutMs: 90_000 });
    t.mock.timers.enable({ apis: ["setTimeout"] });
    const stop = new AbortController();
    const call = pay(bank, "a", { signal: stop.signal });
    await once(server, "request");
    t.mock.method(Connection.prototype, "_destroy", () => undefined);
    t.mock.method(globalThis.performance, "now", () => Number.MAX_SAFE_INTEGER);
    end(t, bank, stop);
    await assert.rejects(call, { name: "UnknownOutcomeError" });
  });
}

// Gives the host "localhost" the addresses of two servers, and returns their port.
async function twoAddresses(t, first, second) {
  const port = await listen(t, first);
  await listen(t, second, "127.0.0.2", port);
  t.mock.method(dns, "lookup", (_host, { all }, done) => {
    const found = ["127.0.0.1", "127.0.0.2"].map((address) => ({ address, family: 4 }));
    process.nextTick(done, null, ...(all ? [found] : ["127.0.0.1", 4]));
  });
  return port;
}

for (const automatic of [true, false]) {
  test(`attempts alternate between addresses that fail, with autoSelectFamily ${automatic}`, async (t) => {
    net.setDefaultAutoSelectFamily(automatic);
    t.after(() => net.setDefaultAutoSelectFamily(true));
    const reached = [];
    const answer = (request, response) => {
      reached.push(request.socket.localAddress.at(-1));
      if (reached.length < 4) request.socket.destroy();
      else commit(request, response);
    };
    const port = await twoAddresses(t, http.createServer(answer), http.createServer(answer));
    assert.deepEqual(await pay(new Bank(`http://localhost:${port}`), "a"), paid("a"));
    assert.deepEqual(reached, ["1", "2", "1", "2"]);
  });
}

test("an address that falls silent is left, although it has idle connections", async (t) => {
  const first = http.createServer(commit);
  const second = http.createServer(commit);
  const bank = new Bank(`http://localhost:${await twoAddresses(t, first, second)}`);
  await Promise.all(["x", "y", "z"].map((id) => pay(bank, id)));
  first.removeAllListeners("request");
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const call = pay(bank, "a");
  await once(first, "request");
  t.mock.timers.tick(35_000);
  t.mock.timers.reset();
  const reached = (server) => once(server, "request").then(() => server);
  assert.ok((await Promise.race([reached(first), reached(second)])) === second);
  assert.deepEqual(await call, paid("a"));
});

test("an address that is silent during the TLS handshake is left", async (t) => {
  const [first, second] = [net.createServer(), net.createServer()];
  const bank = new Bank(`https://localhost:${await twoAddresses(t, first, second)}`);
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const call = pay(bank, "a");
  const [socket] = await once(first, "connection");
  await once(socket, "data");
  t.mock.timers.tick(35_000);
  t.mock.timers.reset();
  const reached = (server) => once(server, "connection").then(() => server);
  const next = await Promise.race([reached(first), reached(second)]);
  await bank.close();
  await assert.rejects(call, { name: "UnavailableError" });
  assert.ok(next === second);
});

for (const [encoding, compress] of Object.entries({ gzip: gzipSync, deflate: deflateSync })) {
  test(`an export in ${encoding} is decompressed, unless it is truncated`, async (t) => {
    const bodies = [compress("a\nb\n").subarray(0, -4), compress("a\nb\n")];
    const server = http.createServer((_request, response) => {
      response.writeHead(200, { "content-type": "text/csv", "content-encoding": encoding }).end(bodies.shift());
    });
    const bank = new Bank(`http://127.0.0.1:${await listen(t, server)}`);
    assert.equal(String(await bank.exportAccounts()), "a\nb\n");
    assert.deepEqual(bodies, []);
  });
}
