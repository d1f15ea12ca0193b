import { InvalidArgumentError } from "./errors.js";
import { isRecord } from "./json.js";

// Node fires a timer of more than 2^31 milliseconds at once.
const MAX_DURATION_MS = 24 * 24 * 60 * 60 * 1000;

// A client server accepts 4,096 connections from all its callers together.
const DEFAULT_MAX_CONNECTIONS = 1000;

/** How long a call keeps trying. */
export interface Limits {
  /** The time after which a call ends, including all retries. The default is 60,000. */
  deadlineMs?: number;
  /** The length of silence after which an attempt counts as lost. The default is 35,000. */
  timeoutMs?: number;
  /**
   * If false, an adjustment that precedes its hold is not retried. It throws UnknownOutcomeError
   * with the code "hold_not_placed" at once. The default is true.
   */
  waitForHold?: boolean;
}

/** The settings of a client. */
export interface BankOptions extends Limits {
  /** The token for a protected bank. It also identifies the bank's TLS key. */
  token?: string | undefined;
  /** A PEM file with the certificate authorities to trust instead of Node's. */
  caFile?: string | undefined;
  /** Allows sending the token unencrypted to a host other than loopback. */
  plainHttp?: boolean;
  /** The most connections that the client opens. Further calls wait. The default is 1,000. */
  maxConnections?: number;
  /**
   * If true, calls of transfer that wait at the same moment share a request. Each keeps its own id,
   * deadline, signal, result and error. The default is false.
   */
  combineTransfers?: boolean;
}

/** The settings of one call, which override the client's. */
export interface CallOptions extends Limits {
  /** Ends the call. A write that may have been sent then has an unknown outcome. */
  signal?: AbortSignal | undefined;
}

/** Refuses misspelled options. It prints no values, which could be tokens. */
export function checkOptions(options: unknown, known: string[]): void {
  const names = known.join(", ");
  if (!isRecord(options)) throw new InvalidArgumentError(`options must be an object with any of ${names}`);
  for (const name of Object.keys(options)) {
    if (!known.includes(name)) throw new InvalidArgumentError(`unknown option ${name}; use any of ${names}`);
  }
}

/** Returns validated limits. */
export function limitsOf(options: Limits, defaults: Required<Limits>): Required<Limits> {
  const limits = {
    deadlineMs: options.deadlineMs ?? defaults.deadlineMs,
    timeoutMs: options.timeoutMs ?? defaults.timeoutMs,
  };
  for (const [name, value] of Object.entries(limits)) {
    if (!Number.isFinite(value) || value <= 0 || value > MAX_DURATION_MS) {
      throw new InvalidArgumentError(`${name} must be a positive number of milliseconds, up to 24 days`);
    }
  }
  return { ...limits, waitForHold: flagOf("waitForHold", options.waitForHold ?? defaults.waitForHold) };
}

/** Returns a validated boolean option. */
export function flagOf(name: string, value: unknown): boolean {
  if (typeof value !== "boolean") throw new InvalidArgumentError(`${name} must be true or false`);
  return value;
}

/** Returns the validated limit of connections. */
export function maxConnectionsOf(options: BankOptions): number {
  const limit = options.maxConnections ?? DEFAULT_MAX_CONNECTIONS;
  if (!Number.isSafeInteger(limit) || limit < 1) throw new InvalidArgumentError("maxConnections must be a positive integer");
  return limit;
}
