// The client against scripted HTTP servers.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { inspect } from "node:util";
import { Bank, IncompleteError, InvalidArgumentError, UnverifiedServerError } from "raftbank";

// Each reply is a JSON value, or a function that gets the response.
async function serve(t, ...replies) {
  const requests = [];
  const server = createServer(async (request, response) => {
    requests.push(`${decodeURIComponent(request.url)} ${await text(request)}`.trim());
    const reply = replies.shift();
    if (typeof reply === "function") reply(response);
    else response.writeHead(reply ? 200 : 404).end(JSON.stringify(reply));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  return { bank: new Bank(`http://127.0.0.1:${server.address().port}`, { token: "s3cret" }), requests };
}

async function ids(items) {
  const seen = [];
  for await (const item of items) seen.push(item.id);
  return seen;
}

const pay = (amount) => ({ parts: [{ from: "1", to: "2", amount }] });
const paid = { id: "a", key: "K", status: "committed" };

test("import and require give the same classes", () => {
  assert.equal(createRequire(import.meta.url)("raftbank").Bank, Bank);
});

test("invalid arguments send nothing", async (t) => {
  const { bank, requests } = await serve(t);
  const calls = [
    ...[12.5, 1250, "1250", "12.50", "none", true, null, {}].map((amount) => ["a", pay(amount)]),
    ...["", ".", "..", "a/b", "\ud800", 1, undefined].map((id) => [id, pay(1n)]),
    ["a", { ...pay(1n), metadata: new Map([["a", "b"]]) }],
    ["a", { ...pay(1n), metadata: { order: undefined } }],
    ["a", pay(1n), { deadline: 5 }],
    ["a", { ...pay(1n), waitForHold: false }],
    ["a", pay(1n), { deadlineMs: Infinity }],
  ];
  for (const args of calls) await assert.rejects(bank.transfer(...args), InvalidArgumentError, inspect(args));
  assert.deepEqual(requests, []);
});

test("names that the query would change send nothing", async (t) => {
  const { bank, requests } = await serve(t);
  for (const names of [[], {}, "", "ana", null, [""], ["ana", ""], ["ana,ben"], [undefined], [17], new Set(["ana"])]) {
    await assert.rejects(bank.listAccounts({ names }), InvalidArgumentError, inspect(names));
    await assert.rejects(async () => await ids(bank.iterAccounts({ names })), InvalidArgumentError, inspect(names));
  }
  assert.deepEqual(requests, []);
});

test("an export keeps its warnings, and still equals its bytes", async (t) => {
  const headers = { "Content-Type": "text/csv", "Raftbank-Provisional": "true", "Raftbank-Names-Missing": "C2, C3" };
  const { bank } = await serve(t, (response) => response.writeHead(200, headers).end("a\n"));
  const file = await bank.exportAccounts();
  assert.deepEqual(file, Buffer.from("a\n"));
  assert.equal(file.provisional, true);
  assert.deepEqual(file.names_missing, ["C2", "C3"]);
});

test("invalid settings are refused without showing the token", () => {
  for (const args of [
    ["s3cret"],
    ["http://user:s3cret@localhost"],
    ["http://localhost", "s3cret"],
    ["http://localhost", { token: "s3cret\nx" }],
    ["https://localhost", { token: "s3cret" }],
    ["https://localhost", { caFile: "package.json" }],
    ["http://bank.invalid", { token: "s3cret" }],
  ]) {
    const isDiscreet = (error) => error instanceof InvalidArgumentError && !inspect(error).includes("s3cret");
    assert.throws(() => new Bank(...args), isDiscreet);
  }
  const bank = new Bank("http://bank.invalid", { token: "s3cret", plainHttp: true });
  assert.doesNotMatch(inspect(bank, { showHidden: true, depth: null }), /s3cret/);
});

test("only the schema's amounts are converted, and unknown fields and values are kept", async (t) => {
  const rest = { ...paid, status: "later", metadata: { amount: "5" }, constructor: { amount: "6" } };
  const { bank } = await serve(t, { ...rest, ...pay("9007199254740993"), refunded: ["-1"] });
  assert.deepEqual(await bank.getTransfer("a"), { ...rest, ...pay(9007199254740993n), refunded: [-1n] });
});

test("times in nanoseconds are exact", async (t) => {
  const body = String.raw`{"any_server_may_stop":true,"placement_version":1,"problems":["\"backup_ns\":1"],
    "shards":[{"servers":[{"backup_ns":1798453725851572467}]}]}`;
  const { bank } = await serve(t, (response) => response.end(body));
  const status = await bank.getStatus();
  assert.equal(status.shards[0].servers[0].backup_ns, 1798453725851572467n);
  assert.deepEqual(status.problems, ['"backup_ns":1']);
});

test("a retry sends the same bytes although the caller has changed its object", async (t) => {
  const { bank, requests } = await serve(t, (response) => response.destroy(), paid);
  const fields = pay(1n);
  const call = bank.transfer("a", fields);
  fields.parts[0].amount = 2n;
  await call;
  assert.deepEqual(requests, Array(2).fill('/v1/transfers/a {"parts":[{"from":"1","to":"2","amount":"1"}]}'));
});

test("an aborted write has an unknown outcome only once it was sent", async (t) => {
  const early = new AbortController();
  const late = new AbortController();
  const { bank, requests } = await serve(t, () => late.abort("late"));
  const connecting = bank.transfer("a", pay(1n), { signal: early.signal });
  early.abort();
  await assert.rejects(connecting, { name: "AbortError" });
  await assert.rejects(bank.transfer("b", pay(1n), { signal: late.signal }), { name: "UnknownOutcomeError", id: "b", cause: "late" });
  assert.equal(requests.length, 1);
});

test("close ends a write on a reused connection with an unknown outcome", async (t) => {
  const { bank } = await serve(t, paid, () => bank.close());
  await bank.getTransfer("a");
  await assert.rejects(bank.transfer("a", pay(1n)), { name: "UnknownOutcomeError" });
  await assert.rejects(bank.transfer("a", pay(1n)), { name: "UnavailableError" });
});

test("the deadline ends a response that stalls", async (t) => {
  const { bank } = await serve(t, (response) => response.write("{"));
  await assert.rejects(bank.getStatus({}, { deadlineMs: 50 }), /UnavailableError.*deadline/);
});

test("a server without TLS fails verification", async (t) => {
  const { bank } = await serve(t);
  await assert.rejects(new Bank(bank.url.replace("http", "https")).transfer("a", pay(1n)), UnverifiedServerError);
});

test("a download that may be truncated is not returned", async (t) => {
  const raw = (type, rest) => (response) => response.socket.end(`HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Type: ${type}\r\n${rest}`);
  for (const rest of ["Transfer-Encoding: chunked\r\n\r\n2\r\na\n\r\n", "Content-Length: 9\r\n\r\na\n", "\r\na\n"]) {
    const { bank } = await serve(t, raw("text/csv", rest));
    await assert.rejects(bank.exportAccounts(), { name: "UnavailableError" });
  }
  const { bank } = await serve(t, raw("application/x-ndjson", "Content-Length: 1\r\n\r\n{"));
  await assert.rejects(bank.getClosing(1), { name: "UnavailableError" });
});

test("an iterator fetches lazily, keeps its filters and passes empty pages", async (t) => {
  const { bank, requests } = await serve(t, { transfers: [paid], next: "1" }, { transfers: [], next: "2" }, { transfers: [{ id: "b" }] });
  const found = bank.iterSearchTransfers({ metadata: { k: "v" } });
  await found[Symbol.asyncIterator]().next();
  assert.equal(requests.length, 1);
  assert.deepEqual(await ids(found), ["b"]);
  assert.equal(requests[2], "/v1/transfers?metadata[k]=v&after=2");
});

test("an incomplete search throws, and pages() hands it over", async (t) => {
  for (const field of ["silent", "behind"]) {
    const page = { transfers: [paid], [field]: ["C2"] };
    const { bank } = await serve(t, page, page);
    const found = bank.iterSearchTransfers();
    await assert.rejects(ids(found), { name: "IncompleteError", page });
    assert.deepEqual((await found.pages().next()).value, page);
  }
});

test("a search with allow_partial yields what it has", async (t) => {
  const { bank } = await serve(t, { transfers: [paid], silent: ["C2"] });
  assert.equal((await ids(bank.iterSearchTransfers({ allow_partial: true }))).length, 1);
});

test("the position follows each event, and a silent cluster is not the end of the feed", async (t) => {
  const { bank } = await serve(
    t,
    { events: [], next: "0", more: true },
    { events: [{ after: "1" }, { after: "2" }], next: "3" },
    { events: [], next: "3", silent: ["C2"] },
  );
  const events = bank.iterEvents();
  const iterator = events[Symbol.asyncIterator]();
  for (const position of ["1", "3"]) {
    await iterator.next();
    assert.equal(events.after, position);
  }
  await assert.rejects(iterator.next(), IncompleteError);
});

test("following gets a position before it waits, and ends on its signal", async (t) => {
  const stop = new AbortController();
  const { bank, requests } = await serve(t, { events: [], next: "1" }, () => stop.abort());
  await assert.rejects(ids(bank.iterEvents({ after: "now", follow: true }, { signal: stop.signal })), { name: "AbortError" });
  assert.deepEqual(requests, ["/v1/events/page?after=now&wait=0", "/v1/events/page?after=1&wait=25"]);
});
