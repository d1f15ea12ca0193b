// The retry rule, with scripted replies and a clock that only its pauses advance.
import assert from "node:assert/strict";
import { test } from "node:test";
import { UnverifiedServerError } from "raftbank";
import { routes } from "../dist/generated/tables.js";
import { newRequest } from "../dist/request.js";
import { Call } from "../dist/retry.js";

const reply = (status, body = "", headers = {}) => ({ status, headers, body: Buffer.from(JSON.stringify(body)) });
const problem = (status, code, applied, retry) => ({ status, code, applied, retry, title: code });
const failure = (...args) => reply(args[0], problem(...args));
const committed = (id) => ({ id, key: "K", status: "committed" });

const ok = reply(200, committed("a"));
const lost = { error: new Error("reset"), sent: true };
const unreachable = { error: new Error("unreachable"), sent: false };
const unverified = { error: new UnverifiedServerError("wrong key"), sent: false };
const busy = failure(503, "unavailable", "unknown", "same_id");
const noFunds = failure(422, "insufficient_funds", "no", "new_id");
const invalid = failure(400, "invalid_request", "no", "no");
const stale = failure(409, "other_settings", "no", "no");

// The last reply repeats.
async function run(operation, replies, fields = {}) {
  const pauses = [];
  let attempts = 0;
  const environment = {
    signal: new AbortController().signal,
    send: async () => replies[attempts++] ?? replies.at(-1),
    nowMs: () => pauses.reduce((sum, ms) => sum + ms, 0),
    sleep: async (ms) => pauses.push(ms),
  };
  const call = new Call(newRequest(operation, routes[operation], ["a", "b"], fields));
  const outcome = await call.run(environment, 60_000).catch((error) => error);
  return { outcome, attempts, pauses, elapsedMs: environment.nowMs() };
}

const foreign = ["<html>", {}, null, committed("other"), { ...committed("a"), status: "aborted" }];
for (const [name, operation, replies, want] of [
  ["temporary failures are retried", "transfer", [unreachable, lost, busy, reply(502), reply(429), ok], "committed"],
  ["a foreign 200 is no success", "transfer", [...foreign.map((body) => reply(200, body)), ok], "committed"],
  ["a recorded refusal covers a lost copy", "transfer", [lost, noFunds], "RefusedError"],
  ["an invalid first copy is refused", "transfer", [unreachable, invalid], "RefusedError"],
  ["an invalid retry says nothing of the first copy", "transfer", [lost, invalid], "UnknownOutcomeError"],
  ["a stale version is refused", "changeAccount", [stale], "RefusedError"],
  ["a stale version may be the lost copy's work", "changeAccount", [lost, stale], "UnknownOutcomeError"],
  ["401 is no refusal of a write", "transfer", [failure(401, "unauthorized", "unknown", "no")], "UnknownOutcomeError"],
  ["a proxy's 403 is no refusal", "transfer", [reply(403)], "UnknownOutcomeError"],
  ["a redirect is not followed", "transfer", [reply(307)], "UnknownOutcomeError"],
  ["an unverified server is not retried", "transfer", [unverified], "UnverifiedServerError"],
  ["an unverified server does not hide a lost copy", "transfer", [lost, unverified], "UnknownOutcomeError"],
  ["a late cancellation is no refusal", "cancelTransfer", [failure(409, "committed", "yes", "no")], "AlreadyCommittedError"],
  ["a read's final error is a refusal", "getHold", [lost, failure(404, "hold_not_found", "unknown", "no")], "RefusedError"],
  ["a proxy's 404 does not answer a read", "getHold", [reply(404)], "UnavailableError"],
]) {
  test(name, async () => {
    const { outcome, attempts } = await run(operation, replies);
    assert.equal(outcome.name ?? outcome.status, want);
    assert.equal(attempts, replies.length);
  });
}

test("the deadline ends a sent write with its own id, the last problem and the cause", async () => {
  const { outcome, pauses, elapsedMs } = await run("capture", [busy, unreachable]);
  assert.equal(outcome.name, "UnknownOutcomeError");
  assert.deepEqual([outcome.id, outcome.code, outcome.cause], ["b", "unavailable", unreachable.error]);
  assert.ok(elapsedMs >= 58_000 && elapsedMs < 60_000);
  assert.ok(pauses[0] <= 100 && pauses.at(-1) >= 1000 && pauses.at(-1) <= 2000);
});

test("a write that was never sent is unavailable", async () => {
  assert.equal((await run("transfer", [unreachable])).outcome.name, "UnavailableError");
});

test("a pause lasts as long as Retry-After says", async () => {
  assert.deepEqual((await run("transfer", [reply(503, "", { "retry-after": "7" }), ok])).pauses, [7000]);
});

const transfers = [{ id: "a" }, { id: "b" }, { id: "c" }];
const results = (...results) => reply(200, { results });
const failed = (id, { body }) => ({ id, key: "K", status: "unknown", problem: JSON.parse(body) });

test("a batch is repeated until each transfer has committed in some response", async () => {
  const replies = [
    results(committed("a")),
    results(committed("a"), failed("b", busy), committed("c")),
    results(failed("a", busy), committed("b"), committed("c")),
  ];
  assert.deepEqual((await run("batch", replies, { transfers })).outcome.results, ["a", "b", "c"].map(committed));
});

test("a batch keeps its results when a retry fails as a whole", async () => {
  const replies = [results(committed("a"), failed("b", noFunds), failed("c", busy)), invalid];
  const { outcome } = await run("batch", replies, { transfers });
  assert.match(outcome.message, /1 committed, 1 refused, 1 unknown/);
  assert.deepEqual([outcome.committed[0].id, outcome.refused[0].id, outcome.unknown[0].id], ["a", "b", "c"]);
});

test("a plain request to a TLS port suggests https", async () => {
  const { outcome } = await run("transfer", [reply(400, "Client sent an HTTP request to an HTTPS server.")]);
  assert.match(outcome.message, /https:\/\//);
});
