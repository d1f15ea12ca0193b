// A real, temporary bank for the tests of an application.
import { spawn } from "node:child_process";
import { Socket } from "node:net";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { Bank } from "./bank.js";
import { InvalidArgumentError, RaftbankError } from "./errors.js";
import { isRecord } from "./json.js";
import { checkOptions } from "./options.js";

const START_MS = 120_000;
const STOP_MS = 30_000;
const MAX_LOG_LENGTH = 10_000;

/** The settings of a temporary bank. */
export interface TemporaryBankOptions {
  /** The raftbank program. The default is $RAFTBANK_PROGRAM, or raftbank on the PATH. */
  program?: string;
  /** The number of clusters. The default is three. */
  clusters?: number;
  /** Leaves out the numbered founding accounts. */
  empty?: boolean;
  /** The decimal places of currencies, such as { USD: 9, GEM: 0 }. */
  decimals?: Record<string, number>;
}

/**
 * Runs `raftbank start --temporary` and returns a client. The bank is discarded when that client
 * is closed or this process exits. Throws RaftbankError, with the program's messages, if the bank
 * does not start.
 */
export async function temporaryBank(options: TemporaryBankOptions = {}): Promise<Bank> {
  checkOptions(options, ["program", "clusters", "empty", "decimals"]);
  const args = ["start", "--temporary"];
  if (options.clusters !== undefined) args.push(`--clusters=${String(options.clusters)}`);
  if (options.empty) args.push("--empty");
  const { decimals = {} } = options;
  if (!isRecord(decimals)) throw new InvalidArgumentError("decimals must be an object such as { USD: 9 }");
  for (const [code, places] of Object.entries(decimals)) args.push(`--decimals=${code}=${String(places)}`);
  const child = spawn(options.program ?? (process.env.RAFTBANK_PROGRAM || "raftbank"), args, {
    stdio: ["ignore", "pipe", "pipe"],
  });
  let log = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    log = (log + text).slice(-MAX_LOG_LENGTH);
  });
  child.on("error", (error) => {
    log = `${error.message}; put raftbank on the PATH or set RAFTBANK_PROGRAM`;
  });
  const closed = new Promise((resolve) => child.on("close", resolve));
  const terminate = () => child.kill();
  process.on("exit", terminate);

  async function within<T>(limitMs: number, step: Promise<T>): Promise<T> {
    const timer = setTimeout(() => child.kill("SIGKILL"), limitMs);
    const result = await step;
    clearTimeout(timer);
    return result;
  }

  async function stop(): Promise<void> {
    process.off("exit", terminate);
    child.ref();
    terminate();
    await within(STOP_MS, closed);
  }

  const url = await within(START_MS, readUrl(child.stdout));
  if (url === undefined) {
    await stop();
    throw new RaftbankError(`the temporary bank did not start: ${log.trim()}`);
  }
  // A test that fails before it closes the bank must not hang.
  child.unref();
  for (const pipe of child.stdio) {
    if (pipe instanceof Socket) pipe.unref();
  }

  class TemporaryBank extends Bank {
    override async close(): Promise<void> {
      await super.close();
      await stop();
    }
  }
  return new TemporaryBank(url);
}

async function readUrl(output: Readable): Promise<string | undefined> {
  try {
    const line = await createInterface(output)[Symbol.asyncIterator]().next();
    return (JSON.parse(String(line.value)) as { url?: string }).url;
  } catch {
    return undefined;
  }
}
