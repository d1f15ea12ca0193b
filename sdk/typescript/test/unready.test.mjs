// An unready client server closes the connection with each 503, and the client then leaves it.
import assert from "node:assert/strict";
import dns from "node:dns";
import { EventEmitter, once } from "node:events";
import http from "node:http";
import { test } from "node:test";
import { Bank } from "raftbank";

const ADDRESSES = ["127.0.0.1", "127.0.0.2", "127.0.0.3"];
const ACCOUNT = { account: "1" };
const PROBLEM = { type: "about:blank", title: "Unavailable", status: 503, code: "unavailable", applied: "unknown", retry: "same_id" };

const TRANSFERS = [{ id: "a", parts: [{ from: "1", to: "2", amount: 1n }] }];
const PAID = { results: [{ id: "a", key: "A", status: "committed" }] };
const UNPAID = { results: [{ id: "a", key: "A", status: "unknown", problem: PROBLEM }] };

const answer = (status, connection, body = status === 200 ? ACCOUNT : PROBLEM) => (response) => {
  response.writeHead(status, { connection }).end(JSON.stringify(body));
};
const marked = (respond) => (response) => respond(response.setHeader("Raftbank-Unready", "true"));
const ok = answer(200, "keep-alive");
const okAndClose = answer(200, "close");
const unready = answer(503, "close");
const clusterDown = answer(503, "keep-alive");

// Starts the servers behind one name. They share a script of answers, and then answer with 200.
async function startHost(t, answers, addresses = ADDRESSES) {
  const host = { servers: [], connections: [], names: new Set(), port: 0 };
  for (const [index, address] of addresses.entries()) {
    const server = http.createServer((request, response) => {
      host.servers.push(index + 1);
      host.connections.push(request.socket);
      host.names.add(request.headers.host);
      (answers.shift() ?? ok)(response);
    });
    await once(server.listen(host.port, address), "listening");
    host.port = server.address().port;
    t.after(() => server.close().closeAllConnections());
  }
  t.mock.method(dns, "lookup", (_name, _options, done) => {
    process.nextTick(done, null, addresses.map((address) => ({ address, family: 4 })));
  });
  return { host, bank: new Bank(`http://bank.invalid:${host.port}`) };
}

for (const header of ["close", "TE, Close"]) {
  test(`an address that answers 503 with "Connection: ${header}" is left for the next`, async (t) => {
    const { host, bank } = await startHost(t, [answer(503, header), unready, okAndClose]);
    await bank.getAccount("1");
    assert.deepEqual(host.servers, [1, 2, 3]);

    // A later connection goes to the address that has worked.
    await bank.getAccount("1");
    assert.deepEqual(host.servers, [1, 2, 3, 3]);
    assert.deepEqual([...host.names], [`bank.invalid:${host.port}`]);
  });
}

test("a batch leaves an unready address", async (t) => {
  const { host, bank } = await startHost(t, [answer(200, "close", UNPAID), answer(200, "keep-alive", PAID)]);
  await bank.batch({ transfers: TRANSFERS });
  assert.deepEqual(host.servers, [1, 2]);
});

test("a batch stays at a ready address", async (t) => {
  // One cluster is down at first, and then a proxy closes the connection.
  const { host, bank } = await startHost(t, [answer(200, "keep-alive", UNPAID), answer(200, "close", PAID)]);
  await bank.batch({ transfers: TRANSFERS });
  await bank.getAccount("1");
  assert.deepEqual(host.servers, [1, 1, 1]);
});

test("a new connection to an unready address is kept, but not repeated", async (t) => {
  const { host, bank } = await startHost(t, [marked(clusterDown), marked(okAndClose)]);
  await bank.getAccount("1");
  assert.ok(host.connections[1] === host.connections[0]);

  await bank.getAccount("1");
  assert.deepEqual(host.servers, [1, 1, 2]);
});

test("addresses take turns while all are unready", async (t) => {
  const { host, bank } = await startHost(t, [unready, unready, unready], ADDRESSES.slice(0, 2));
  await bank.getAccount("1");
  assert.deepEqual(host.servers, [1, 2, 1, 2]);
});

test("a 503 for one cluster keeps the connection and the address", async (t) => {
  const { host, bank } = await startHost(t, [clusterDown, okAndClose]);
  await bank.getAccount("1");
  assert.ok(host.connections[1] === host.connections[0]);

  await bank.getAccount("1");
  assert.deepEqual(host.servers, [1, 1, 1]);
});

test("a retry behind a balancer uses no idle connection", async (t) => {
  const { host, bank } = await startHost(t, [ok, ok, ok, unready], ADDRESSES.slice(0, 1));
  // Three calls at once leave three idle connections.
  await Promise.all([1, 2, 3].map(() => bank.getAccount("1")));
  await bank.getAccount("1");
  const retry = host.connections.pop();
  assert.equal(new Set(host.connections).size, 3);
  assert.ok(!host.connections.includes(retry));
});

test("a late response does not lead back to an unready address", async (t) => {
  const delayed = new EventEmitter();
  const { host, bank } = await startHost(t, [(response) => delayed.emit("request", response), unready, okAndClose]);

  // One call is in progress at server 1 while another finds it unready.
  const slow = bank.getAccount("1");
  const [response] = await once(delayed, "request");
  await bank.getAccount("1");
  ok(response);
  await slow;

  await bank.getAccount("1");
  assert.deepEqual(host.servers, [1, 1, 2, 2]);
});
