// The client against real banks. These tests need the raftbank program.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { Bank } from "raftbank";
import { temporaryBank } from "raftbank/testing";
import { routes } from "../dist/generated/tables.js";

const pay = (from, to, amount) => ({ parts: [{ from, to, amount }] });
const inDays = (days) => new Date(Date.now() + days * 86_400_000);

async function useAccounts(bank) {
  const { version } = await bank.openAccount("ana:eur", { currency: "EUR", metadata: { amount: "5" } });
  await bank.openAccount("shop:eur", { currency: "EUR" });
  assert.equal((await bank.changeAccount("ana:eur", { version, credit_line: 7n, max_balance: "none" })).credit_line, 7n);
  const merged = await bank.patchAccount("ana:eur", { metadata: { tier: "gold" }, credit_line: 7n });
  assert.deepEqual(merged.metadata, { amount: "5", tier: "gold" });
  await assert.rejects(bank.patchAccount("ana:eur", { metadata: null }), { name: "InvalidArgumentError" });
  await bank.patchAccount("ana:eur", { metadata: { tier: null, amount: undefined } });
  assert.deepEqual((await bank.getAccount("ana:eur")).metadata, { amount: "5" });
  assert.equal(await bank.toMinor("1.5", "KWD"), 1500n);
  const page = await bank.listAccounts({ names: ["shop:eur", "nobody", "ana:eur"] });
  assert.deepEqual(page.accounts.map(({ name }) => name), ["shop:eur", "ana:eur"]);
  assert.deepEqual(page.not_found, ["nobody"]);
  assert.equal((await bank.exportAccounts()).provisional, false);
  assert.equal((await bank.exportAccounts({ at: inDays(1) })).provisional, true);
}

async function useBooks(bank) {
  const day = inDays(-3).toISOString().slice(0, 10);
  await bank.setGroup("*:principal", { type: "asset" });
  await bank.removeGroup("*:principal");
  await bank.setTimeZone({ time_zone: "UTC" });
  await bank.openCompanyAccount({ name: "@rent", type: "asset" });
  assert.equal((await bank.changeCompanyAccount("@rent", { type: "expense" })).type, "expense");
  assert.equal((await bank.closePeriod({ through: day })).closed_through, day);
  await bank.reopenPeriod({ from: day });
}

async function useTransfers(bank) {
  const { key } = await bank.transfer("in:1", pay("@world", "ana:eur", 2n ** 70n));
  assert.equal((await bank.getTransfer(key)).parts[0].amount, 2n ** 70n);
  assert.equal((await bank.getAccount("@world")).balances.EUR, -(2n ** 70n));
  await bank.batch({ transfers: [{ id: "order", ...pay("ana:eur", "shop:eur", 100n) }], ordered: true });
  await bank.refund("order", "refund", { amounts: [30n], from: "ana:eur" });
  const error = await bank.refund("order", "excess", { amount: 71n }).catch((error) => error);
  assert.equal(error.problem.refundable, 70n);
  assert.match(JSON.stringify(error), /RefusedError.*refund_exceeded/);
  assert.equal((await bank.getDatedBalance("shop:eur")).balance, 70n);
  const { transfers } = await bank.searchTransfers({ account: "shop:eur", net: 100n });
  assert.deepEqual(transfers.map((t) => t.id), ["order"]);
  const tax = { from: "@fees", to: "@world", amount: 1n, currency: "EUR" };
  await bank.transfer("taxed", { parts: [{ from: "ana:eur", to: "@fees", amount: 3n }, tax] });
  await assert.rejects(bank.refund("taxed", "undo", { all: true }), { code: "amount_ambiguous" });
  assert.deepEqual((await bank.refund("taxed", "undo", { all: true, company_parts: false })).not_refunded, [tax]);
  assert.equal((await bank.cancelTransfer("unsent")).status, "aborted");
  await assert.rejects(bank.cancelTransfer(key), { name: "AlreadyCommittedError" });
}

async function useHolds(bank) {
  const fields = { from: "ana:eur", to: "shop:eur", amount: 50n, expires_at: inDays(1) };
  const { key } = await bank.hold("card", fields);
  await bank.adjustHold("card", "tip", { increase: 5n });
  await bank.extendHold(key, { expires_at: inDays(2) });
  await bank.capture("card", "clearing", { amount: 20n, from: "ana:eur" });
  assert.equal((await bank.getHold("card")).rest, 35n);
  assert.equal((await bank.releaseHold("card")).ended_by, "released");
  assert.equal((await bank.cancelHold("unplaced", { from: "ana:eur" })).status, "cancelled");
  await bank.hold("active", fields);
}

async function useLists(bank) {
  const { epoch } = await bank.audit();
  const at = (await bank.getTransfer("refund")).committed_at;
  assert.equal((await bank.getClosing(epoch)).find(({ name }) => name === "shop:eur").balance, 90n);
  assert.ok((await bank.getPastAudit({ at })).ok);
  assert.equal((await bank.getEvents({ types: ["hold_placed", "hold_ended"] })).events[0].type, "hold_placed");
  const argumentsOf = {
    listAccountChanges: ["ana:eur", {}],
    listClosingBalances: [epoch, {}],
    listEntries: ["ana:eur", {}],
    listGroupAccounts: [{ name: "*:eur" }],
    listHolds: ["ana:eur", {}],
    listIncomingHolds: ["shop:eur", {}],
    listPastBalances: [{ at }],
  };
  for (const [operation, { iterator, exporter }] of Object.entries(routes)) {
    if (!exporter) continue;
    const args = argumentsOf[operation] ?? [{}];
    assert.match(String(await bank[exporter](...args)), /,.*\r?\n/, exporter);
    assert.match(String(await bank[exporter](...args.with(-1, { ...args.at(-1), format: "xlsx" }))), /^PK/, exporter);
    await bank[operation](...args);
    if (!iterator) continue;
    const items = [];
    for await (const item of bank[iterator.name](...args)) items.push(item);
    assert.notEqual(items.length, 0, iterator.name);
  }
  assert.match(String(await bank.exportJournal({ format: "hledger" })), /0\.30/);
}

async function useAdministration(bank) {
  assert.equal((await bank.getStatus()).shards.length, 1);
  assert.equal((await bank.listClusters()).clusters.length, 1);
  assert.equal((await bank.eraseAccountMetadata("ana:eur")).metadata, undefined);
  await bank.eraseTransferText("order");
  await bank.eraseHoldText("card");
  await bank.eraseAccountText("ana:eur");
  await bank.eraseAccounts({ accounts: ["shop:eur"] });
}

test("every operation, iterator and export works", async (t) => {
  const bank = await temporaryBank({ clusters: 1, empty: true });
  t.after(() => bank.close());
  for (const operation of Object.keys(routes)) t.mock.method(bank, operation);
  for (const use of [useBooks, useAccounts, useTransfers, useHolds, useLists, useAdministration]) await use(bank);
  const unused = Object.keys(routes).filter((operation) => bank[operation].mock.callCount() === 0);
  assert.deepEqual(unused, []);
});

test("an id with another reference has already committed", async (t) => {
  const server = await temporaryBank({ clusters: 1 });
  t.after(() => server.close());
  for (const combineTransfers of [false, true]) {
    const bank = new Bank(server.url, { combineTransfers });
    t.after(() => bank.close());
    const payRents = (reference) =>
      Promise.all(["ana", "ben"].map((id) => bank.transfer(id, { ...pay("1", "2", 1n), reference }).catch((error) => error)));
    await payRents("January");
    for (const error of await payRents("February")) {
      assert.equal(error.name, "AlreadyCommittedError");
      assert.equal(error.code, "reference_differs");
      assert.equal(error.problem.stored_reference, "January");
    }

    // A retry may leave the reference out.
    for (const paid of await payRents(undefined)) assert.equal(paid.text_differs, true);
  }
});

test("a batch reports the ids that have paid another month", async (t) => {
  const bank = await temporaryBank({ clusters: 1 });
  t.after(() => bank.close());
  const rent = (id, reference) => ({ id, ...pay("1", "2", 1n), reference });
  await bank.batch({ transfers: [rent("ana", "January")] });
  const error = await bank.batch({ transfers: [rent("ana", "February"), rent("ben", "February")] }).catch((thrown) => thrown);
  assert.equal(error.name, "BatchError");
  assert.equal(error.code, "reference_differs");
  assert.deepEqual(error.conflicting.map(({ reference }) => reference), ["January"]);
  assert.deepEqual(error.committed.map(({ id }) => id), ["ben"]);
});

function runModule(input) {
  const env = { ...process.env, NODE_TEST_CONTEXT: undefined, FORCE_COLOR: undefined };
  return execFileSync(process.execPath, ["--input-type=module"], { input, env, encoding: "utf8", timeout: 300_000 });
}

test("the README's code prints what it says", async (t) => {
  const bank = await temporaryBank();
  t.after(() => bank.close());
  // lab/suites/clients runs the block that begins with a file name, as a real server.
  const code = readFileSync("README.md", "utf8").match(/(?<=```js\n)(?!\/\/ \w+\.mjs).*?(?=```)/gs).join("");
  const lines = runModule(code.replaceAll("http://127.0.0.1:9000", bank.url)).split("\n");
  const promised = code.match(/(?<=\/\/ prints ).*/g);
  assert.deepEqual(lines.slice(0, promised.length), promised);
});

test("closing a temporary bank stops it", async () => {
  const bank = await temporaryBank({ clusters: 1, empty: true });
  await bank.close();
  await assert.rejects(new Bank(bank.url, { deadlineMs: 50 }).getStatus(), { name: "UnavailableError" });
});

test("a temporary bank that is left open does not keep its program running", () => {
  runModule('import { temporaryBank } from "raftbank/testing"; await temporaryBank({ clusters: 1, empty: true });');
});

test("a temporary bank says why it did not start", async () => {
  await assert.rejects(temporaryBank({ program: "./missing" }), /ENOENT.*RAFTBANK_PROGRAM/);
  await assert.rejects(temporaryBank({ clusters: -1 }), /did not start.*clusters/s);
});

test("a temporary bank takes decimal places", async (t) => {
  const bank = await temporaryBank({ clusters: 1, decimals: { USD: 9, GEM: 0 } });
  t.after(() => bank.close());
  assert.equal(await bank.toMinor("0.000000001", "USD"), 1n);
  assert.equal((await bank.openAccount("ana:gem", { currency: "GEM" })).currency, "GEM");
});
