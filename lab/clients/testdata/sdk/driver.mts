// Makes the calls on standard input through the SDK. driver_test.go describes the input and output.
import { createInterface } from "node:readline";
import { inspect } from "node:util";
import * as raftbank from "raftbank";

interface Call {
  number: number;
  url: string;
  token: string;
  ca_file?: string;
  deadline_ms: number;
  method: string;
  arguments: string[];
  fields: Record<string, unknown>;
  take?: number;
  no_wait_for_hold?: boolean;
}

const ERRORS = {
  refused: raftbank.RefusedError,
  unknown: raftbank.UnknownOutcomeError,
  committed: raftbank.AlreadyCommittedError,
  batch: raftbank.BatchError,
  invalid: raftbank.InvalidArgumentError,
  unverified: raftbank.UnverifiedServerError,
  unavailable: raftbank.UnavailableError,
  webhook: raftbank.WebhookVerificationError,
};

function parseInteger(_key: string, value: unknown): unknown {
  return typeof value === "string" && /^-?\d+n$/.test(value) ? BigInt(value.slice(0, -1)) : value;
}

function markInteger(_key: string, value: unknown): unknown {
  return typeof value === "bigint" ? `${String(value)}n` : value;
}

async function resultOf(call: Call): Promise<unknown> {
  if (call.method === "verifyWebhook") {
    const [body = "", secret = ""] = call.arguments;
    return raftbank.verifyWebhook(Buffer.from(body), call.fields as Record<string, string>, secret);
  }
  const bank = new raftbank.Bank(call.url, { token: call.token, deadlineMs: call.deadline_ms, caFile: call.ca_file });
  try {
    const method = Reflect.get(bank, call.method) as (...args: unknown[]) => unknown;
    const result = method.call(bank, ...call.arguments, call.fields, call.no_wait_for_hold ? { waitForHold: false } : {});
    if (!call.method.startsWith("iter")) return await result;
    const items = [];
    for await (const item of result as AsyncIterable<unknown>) {
      items.push(item);
      if (items.length === call.take) break;
    }
    return items;
  } finally {
    await bank.close();
  }
}

function describe(error: unknown): object {
  const text = inspect(error, { depth: null });
  if (!(error instanceof raftbank.RaftbankError)) return { error: text };
  const kinds = Object.entries(ERRORS).flatMap(([kind, type]) => (error instanceof type ? [kind] : []));
  const report = { error: kinds.join("+"), id: error.id, problem: error.problem, text };
  if (!(error instanceof raftbank.BatchError)) return report;
  const ids = (items: raftbank.Transfer[]) => items.map((item) => item.id);
  return { ...report, committed: ids(error.committed), refused: ids(error.refused), unknown: ids(error.unknown) };
}

async function answer(call: Call): Promise<void> {
  const report = await resultOf(call).then((result) => ({ result }), describe);
  console.log(JSON.stringify({ number: call.number, ...report }, markInteger));
}

for await (const line of createInterface(process.stdin)) {
  void answer(JSON.parse(line, parseInteger) as Call);
}
