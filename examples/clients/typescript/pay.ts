// Pays 1 from account 1 to account 1001 with a generated client: node dist/pay.js [URL]
// ../README.md shows how to generate raftbank.d.ts.
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import createClient from "openapi-fetch";
import type { components, paths } from "./raftbank.js";

type Schemas = components["schemas"];
type Outcome = { transfer: Schemas["Transfer"] } | { problem: Schemas["Problem"] };

const token = process.env.RAFTBANK_TOKEN; // an open bank needs none
const bank = createClient<paths>({
  baseUrl: process.argv[2] ?? "http://localhost:9000",
  headers: token ? { Authorization: `Bearer ${token}` } : {},
});

/**
 * Retries with the same id until the bank gives a final response; the money moves at most once.
 * A real application stores the id and the request with its order before the first call.
 */
async function pay(id: string, body: Schemas["TransferRequest"]): Promise<Outcome> {
  for (;;) {
    let seconds = 1;
    try {
      const { data, error, response } = await bank.PUT("/v1/transfers/{id}", {
        params: { path: { id } },
        body,
        signal: AbortSignal.timeout(30_000),
      });
      if (data) {
        return { transfer: data };
      }
      // An error from a proxy has no retry field, and leaves the outcome unknown.
      if (typeof error === "object" && (error.retry === "new_id" || error.retry === "no")) {
        return { problem: error };
      }
      seconds = Number(response.headers.get("Retry-After")) || 1;
      console.error("retrying after status", response.status);
    } catch (error) {
      console.error("retrying after an error:", String(error)); // no response: the outcome is unknown
    }
    await sleep(seconds * 1000);
  }
}

const outcome = await pay(randomUUID(), { parts: [{ from: "1", to: "1001", amount: "1" }], reference: "Example" });
if ("problem" in outcome) {
  // Only applied === "no" guarantees that no money has moved.
  const { code, applied, retry, detail = "" } = outcome.problem;
  console.error(`${code} (applied: ${applied}, retry: ${retry}): ${detail}`);
  process.exit(1);
}
console.log("paid", outcome.transfer.id);
const { data: account, error } = await bank.GET("/v1/accounts/{account}", { params: { path: { account: "1" } } });
if (!account) {
  console.error("cannot read the account:", error);
  process.exit(1);
}
console.log("available", account.available);
