// Calls every operation through the generated client: node dist/drive.js URL
import assert from "node:assert/strict";
import createClient from "openapi-fetch";
import type { components, paths } from "./raftbank.js";

type Schemas = components["schemas"];

const bank = createClient<paths>({
  baseUrl: process.argv[2],
  headers: { Authorization: `Bearer ${process.env.RAFTBANK_TOKEN ?? ""}` },
});
const [ann, bob] = ["ts-ann:eur", "ts-bob:eur"];

async function ok<T>(call: Promise<{ data?: T; error?: unknown }>): Promise<T> {
  const { data, error } = await call;
  assert(data !== undefined, JSON.stringify(error));
  return data;
}

async function fails(call: Promise<{ error?: Schemas["Problem"] | string }>, code: Schemas["ProblemCode"]) {
  const { error } = await call;
  assert.equal(typeof error === "object" && error.code, code);
}

const part = (from: string, to: string, amount: number) => [{ from, to, amount: String(amount) }];
const byAccount = (account: string) => ({ params: { path: { account } } });
const byID = (id: string) => ({ params: { path: { id } } });

async function accounts() {
  for (const name of [ann, bob]) {
    await ok(bank.PUT("/v1/accounts/{account}", { ...byAccount(name), body: { currency: "EUR" } }));
  }
  const changed = await ok(bank.PATCH("/v1/accounts/{account}", { ...byAccount(bob), body: { version: 0, state: "no_debits" } }));
  assert.equal(changed.state, "no_debits");
  assert.equal((await ok(bank.GET("/v1/currencies/{currency}", { params: { path: { currency: "JPY" } } }))).decimal_places, 0);
  const first = await ok(bank.GET("/v1/accounts", { params: { query: { prefix: "ts-", limit: 1 } } }));
  const second = await ok(bank.GET("/v1/accounts", { params: { query: { after: first.next } } }));
  assert.deepEqual([...first.accounts, ...second.accounts].map((a) => a.name), [ann, bob]);
  const named = await ok(bank.GET("/v1/accounts", { params: { query: { names: [bob, ann] } } }));
  assert.deepEqual(named.accounts.map((a) => a.name), [bob, ann]);
  await fails(bank.GET("/v1/accounts/{account}", byAccount("nobody")), "account_not_found");
}

async function transfers() {
  const body = { parts: part("@world", ann, 5000), reference: "Zoë's deposit", metadata: { channel: "web" } };
  const sent = await ok(bank.PUT("/v1/transfers/{id}", { ...byID("ts:1"), body }));
  assert.deepEqual([sent.status, sent.reference, sent.metadata], ["committed", body.reference, body.metadata]);
  assert.deepEqual(await ok(bank.PUT("/v1/transfers/{id}", { ...byID("ts:1"), body })), sent);
  assert((await ok(bank.GET("/v1/transfers/{id}", byID("ts:1")))).steps?.length);
  assert.equal((await ok(bank.DELETE("/v1/transfers/{id}/text", byID("ts:1")))).reference, undefined);
  assert.equal((await ok(bank.DELETE("/v1/transfers/{id}", byID("ts:2")))).reason, "cancelled");
  await fails(bank.PUT("/v1/transfers/{id}", { ...byID("ts:3"), body: { parts: part(ann, bob, 9999) } }), "insufficient_funds");

  const lines = Array.from({ length: 201 }, (_, i) => ({ id: `ts-batch:${String(i)}`, parts: part(ann, i ? bob : "nobody", 1) }));
  const { results } = await ok(bank.POST("/v1/batches", { body: { transfers: lines } }));
  assert.deepEqual(results.map((r) => [r.id, r.status]), lines.map((l, i) => [l.id, i ? "committed" : "aborted"]));
  assert.equal(results[0]?.problem?.code, "no_account");
  assert.equal((await ok(bank.GET("/v1/accounts/{account}", byAccount(ann)))).balance, "4800");
  const query = { from: "2020-01-01T00:00:00+01:00", limit: 7 };
  const statement = await ok(bank.GET("/v1/accounts/{account}/entries", { params: { path: { account: ann }, query } }));
  assert.equal(statement.entries.length, 7);

  const future = await ok(bank.GET("/v1/transfers/{id}", byID("future")));
  assert(future.status === "scheduled" && future.problem?.code === "new_code"); // does not compile with closed enums
}

async function holds(): Promise<string> {
  const hold = byID("ts-hold");
  const inHours = (n: number) => new Date(Date.now() + n * 3_600_000).toISOString();
  const placed = await ok(bank.PUT("/v1/holds/{id}", { ...hold, body: { from: ann, to: bob, amount: "100", expires_at: inHours(1), reference: "Room 12" } }));
  assert.deepEqual((await ok(bank.GET("/v1/accounts/{account}/holds", byAccount(ann)))).holds, [placed]);
  assert.deepEqual((await ok(bank.GET("/v1/accounts/{account}/incoming-holds", byAccount(bob)))).holds, [placed]);
  const extended = await ok(bank.PUT("/v1/holds/{id}/expiry", { ...hold, body: { expires_at: inHours(2) } }));
  assert(extended.expires_at > placed.expires_at);
  const more = { params: { path: { id: "ts-hold", adjustment: "ts-increase" } }, body: { increase: "5" } };
  assert.equal((await ok(bank.PUT("/v1/holds/{id}/adjustments/{adjustment}", more))).increase, "5");
  const late = { params: { path: { id: "ts-late" }, query: { from: ann } } };
  assert.equal((await ok(bank.DELETE("/v1/holds/{id}", late))).status, "cancelled");
  const path = { id: "ts-hold", capture: "ts-capture" };
  const paid = await ok(bank.PUT("/v1/holds/{id}/captures/{capture}", { params: { path }, body: { amount: "60" } }));
  assert.equal(paid.hold, placed.key);
  assert.equal((await ok(bank.PUT("/v1/holds/{id}/release", hold))).status, "ended");
  assert.equal((await ok(bank.GET("/v1/holds/{id}", hold))).captured, "60");
  return placed.key;
}

async function events(after: string, holdKey: string) {
  const stream = await ok(bank.GET("/v1/events", { params: { query: { after, limit: 3 } }, parseAs: "text" }));
  assert.equal(stream.match(/^data: /gm)?.length, 3);
  const seen = new Map<string, Schemas["Transfer"]>();
  while (seen.size < 201) { // the batch and the capture
    const page = await ok(bank.GET("/v1/events/page", { params: { query: { after, types: ["committed", "account_opened"], limit: 50, wait: 30 } } }));
    assert(page.events.length > 0 && page.events.length <= 50);
    for (const { transfer } of page.events) {
      if (transfer?.id.startsWith("ts-")) {
        seen.set(transfer.id, transfer);
      }
    }
    after = page.next;
  }
  assert.equal(seen.get("ts-capture")?.hold, holdKey);
}

async function accountDetails() {
  const body = { version: 1, state: "open", metadata: { crm: "42" } } as const;
  assert.deepEqual((await ok(bank.PATCH("/v1/accounts/{account}", { ...byAccount(bob), body }))).metadata, body.metadata);
  const { changes } = await ok(bank.GET("/v1/accounts/{account}/changes", byAccount(bob)));
  assert.deepEqual(changes.map((c) => c.state), ["open", "no_debits", "open"]);
  assert.equal((await ok(bank.DELETE("/v1/accounts/{account}/metadata", byAccount(bob)))).metadata, undefined);
}

async function refundsAndSearch() {
  const refund = (id: string, body: Schemas["RefundRequest"]) =>
    bank.PUT("/v1/transfers/{id}/refunds/{refund}", { params: { path: { id: "ts-capture", refund: id } }, body });
  const back = await ok(refund("ts-refund", { amount: "25", metadata: { case: "ts 7" } }));
  const paid = await ok(bank.GET("/v1/transfers/{id}", byID("ts-capture")));
  assert.deepEqual([back.refund_of, paid.refundable], [paid.key, ["35"]]);
  await fails(refund("ts-more", { amount: "36" }), "refund_exceeded");
  const found = await ok(bank.GET("/v1/transfers", { params: { query: { metadata: { case: "ts 7" } } } }));
  assert.deepEqual(found.transfers.map((t) => t.id), ["ts-refund"]);
  const { holds } = await ok(bank.GET("/v1/holds", { params: { query: { account: ann } } }));
  assert.deepEqual(holds.map((h) => h.key), [paid.hold]);
  const yesterday = new Date(Date.now() - 86_400_000).toISOString().slice(0, 10);
  const { totals } = await ok(bank.GET("/v1/totals", { params: { query: { owner: "ts-bob", from: yesterday } } }));
  assert.equal(totals.reduce((sum, t) => sum + Number(t.volume), 0), 235);
  const csv = await ok(bank.GET("/v1/transfers", { params: { query: { account: bob } }, headers: { Accept: "text/csv" }, parseAs: "text" }));
  assert.equal(csv.match(/,committed,/g)?.length, 202);
}

async function books() {
  const day = new Date(Date.now() - 30 * 86_400_000).toISOString().slice(0, 10); // before that of drive.py, which runs later
  const [sales, period] = ["@ts-sales", { from: day, to: day }];
  await ok(bank.POST("/v1/books/accounts", { body: { name: sales, type: "liability", refundable: true } }));
  const account = await ok(bank.PATCH("/v1/books/accounts/{name}", { params: { path: { name: sales } }, body: { type: "revenue" } }));
  assert.deepEqual((await ok(bank.GET("/v1/books"))).accounts.at(-1), account);
  assert((await ok(bank.PUT("/v1/books/time-zone", { body: { time_zone: "UTC" } }))).time_zone_fixed);
  const loans = { params: { path: { pattern: "*:loan" } } };
  assert.equal((await ok(bank.PUT("/v1/books/groups/{pattern}", { ...loans, body: { type: "asset" } }))).groups?.length, 1);
  assert.equal((await ok(bank.DELETE("/v1/books/groups/{pattern}", loans))).groups, undefined);

  const lines = [part("@world", bob, 9000), part(bob, sales, 7000)].map((parts, i) => ({ id: `ts-old:${String(i)}`, parts, effective_date: day }));
  const { results } = await ok(bank.POST("/v1/batches", { body: { transfers: lines, ordered: true } }));
  assert.deepEqual(results.map((r) => r.status), ["committed", "committed"]);
  assert.equal((await ok(bank.POST("/v1/books/close", { body: { through: day } }))).closed_through, day);
  await fails(bank.PUT("/v1/transfers/{id}", { ...byID("ts-late"), body: { parts: part(bob, sales, 1), effective_date: day } }), "period_locked");

  const params = { query: { ...period, groups: "ts-*" } };
  const trial = await ok(bank.GET("/v1/books/trial-balance", { params }));
  assert.deepEqual([trial.closed, trial.currencies[0]?.total.debits], [true, "16000"]);
  assert.equal((await ok(bank.GET("/v1/books/income-statement", { params }))).currencies[0]?.net_income, "7000");
  assert.equal((await ok(bank.GET("/v1/books/balance-sheet", { params }))).currencies[0]?.owed_to_customers, "2000");
  const group = await ok(bank.GET("/v1/books/group", { params: { query: { ...params.query, name: "ts-*" } } }));
  assert.deepEqual(group.lines.map((l) => [l.name, l.closing_credit]), [[bob, "2000"]]);
  const journal = await ok(bank.GET("/v1/books/journal", { params: { query: period } }));
  assert.deepEqual(journal.payments.map((p) => p.id).sort(), lines.map((l) => l.id));
  const dated = await ok(bank.GET("/v1/accounts/{account}/balance", { params: { path: { account: bob }, query: { effective_date: day } } }));
  assert.equal(dated.balance, "2000");
  assert.equal((await ok(bank.POST("/v1/books/reopen", { body: { from: day } }))).changes.at(-1)?.action, "reopened");
}

async function past() {
  const params = { query: { at: new Date().toISOString() } };
  assert((await ok(bank.GET("/v1/audit", { params }))).ok);
  assert((await ok(bank.GET("/v1/audit/balances", { params }))).accounts.length > 0);
}

async function audits() {
  const audit = await ok(bank.POST("/v1/audits"));
  assert(audit.ok);
  const path = { audit: audit.epoch };
  const balances: Schemas["ClosingBalance"][] = [];
  let after: string | undefined;
  do {
    const page = await ok(bank.GET("/v1/audits/{audit}/balances", { params: { path, query: { after } } }));
    balances.push(...page.accounts);
    after = page.next;
  } while (after);
  assert(balances.length > 3000);
  assert.equal(balances.reduce((sum, a) => sum + BigInt(a.balance), 0n), 0n);
  const download = await ok(bank.GET("/v1/audits/{audit}/accounts", { params: { path }, parseAs: "text" }));
  assert.equal(download, balances.map((a) => JSON.stringify(a) + "\n").join(""));
  assert.equal((await ok(bank.GET("/v1/status"))).shards.length, 3);
  assert.equal((await ok(bank.GET("/v1/clusters"))).clusters[0]?.cluster, "C1");
}

const { next: start } = await ok(bank.GET("/v1/events/page", { params: { query: { after: "now" } } }));
await accounts();
await transfers();
await events(start, await holds());
await accountDetails();
await refundsAndSearch();
await books();
await past();
await audits();
assert.equal((await ok(bank.DELETE("/v1/holds/{id}/text", byID("ts-hold")))).reference, undefined);
assert((await ok(bank.DELETE("/v1/accounts/{account}/text", byAccount(bob)))).erased > 0);
assert((await ok(bank.POST("/v1/erasures", { body: { accounts: [bob] } }))).erased > 0);
