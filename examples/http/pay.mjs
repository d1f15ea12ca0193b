// Pays 1 from account 1 to account 1001, and prints the payer's available amount: node pay.mjs [URL]
const url = process.argv[2] ?? "http://localhost:9000";

// Retries until the bank gives a final response; the money moves at most once.
// A real application stores the id (attempt) with its order before the first call.
async function pay(attempt, from, to, amount) {
  for (;;) {
    try {
      const answer = await fetch(`${url}/v1/transfers/${attempt}`, {
        method: "PUT",
        headers: { "Content-Type": "application/json" },
        body: JSON.stringify({ parts: [{ from, to, amount }] }),
        signal: AbortSignal.timeout(10_000),
      });
      const result = await answer.json();
      if (result.status === "committed" || ["new_id", "no"].includes(result.retry)) return result;
    } catch (error) {
      // There was no response, or it came from a proxy: the outcome is unknown.
      console.error("retrying after an error:", error.cause ?? error);
    }
    await new Promise((resolve) => setTimeout(resolve, 1000));
  }
}

const result = await pay(crypto.randomUUID(), "1", "1001", "1");
if (result.status !== "committed") throw new Error(`${result.title}: ${result.detail}`);
console.log("paid", result.id);
const account = await (await fetch(`${url}/v1/accounts/1`)).json();
console.log("available", account.available);
