// The application of the Node hosts, which handles all orders at once: node shop.mjs [msw] [agent].
// hosts_test.go describes its orders and answers.
import { readFileSync, writeFileSync } from "node:fs";
import https from "node:https";
import { ClientRequestInterceptor } from "@mswjs/interceptors/ClientRequest";
import { Bank, RefusedError, UnknownOutcomeError, UnverifiedServerError } from "raftbank";

interface Order {
  id: string;
  parts: [{ from: string; to: string; amount: number }];
  timeout?: number;
  impostor: boolean;
}

if (process.argv.includes("msw")) new ClientRequestInterceptor().apply();
if (process.argv.includes("agent")) {
  // Like a proxy library, this puts its own agent into every request.
  const { request } = https;
  const agent = new https.Agent({ rejectUnauthorized: false });
  Object.assign(https, { request: (url: string, options: object) => request(url, { ...options, agent }) });
}

const { BANK = "", IMPOSTOR = "", ORDERS = "", ANSWERS = "", RAFTBANK_TOKEN: token, CA_FILE: caFile } = process.env;
const combineTransfers = "COMBINE" in process.env;
const bank = new Bank(BANK, { token, deadlineMs: 240_000, combineTransfers });
const impostor = new Bank(IMPOSTOR, { token, caFile, combineTransfers });

function failure(error: unknown, signal: AbortSignal | undefined): object {
  if (error instanceof RefusedError) return { outcome: "refused", about: error.problem?.id };
  if (error instanceof UnverifiedServerError) return { outcome: "unverified" };
  if (error instanceof UnknownOutcomeError) return { outcome: "unknown" };
  return { outcome: error === signal?.reason ? "unsent" : String(error) };
}

async function handle(order: Order, payer: Promise<{ name?: string }>): Promise<string> {
  const [part] = order.parts;
  const { name: account } = await payer;
  const signal = order.timeout ? AbortSignal.timeout(Math.ceil(1000 * order.timeout)) : undefined;
  const client = order.impostor ? impostor : bank;
  const answer = await client.transfer(order.id, { parts: [{ ...part, amount: BigInt(part.amount) }] }, { signal }).then(
    (paid) => ({ outcome: "committed", about: paid.id }),
    (error: unknown) => failure(error, signal),
  );
  return JSON.stringify({ id: order.id, account, ...answer }) + "\n";
}

const orders = JSON.parse(readFileSync(ORDERS, "utf8")) as Order[];
const begun = orders.map((order) => ({ order, payer: bank.getAccount(order.parts[0].from) }));
// Only calls in one turn of the event loop are combined, and the accounts may arrive one by one.
if (combineTransfers) await Promise.all(begun.map(({ payer }) => payer));
const answers = await Promise.all(begun.map(({ order, payer }) => handle(order, payer)));
writeFileSync(ANSWERS, answers.join(""));
