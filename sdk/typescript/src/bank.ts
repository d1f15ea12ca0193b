import { setTimeout } from "node:timers/promises";
import { Combiner } from "./combiner.js";
import { toDecimal, toMinor } from "./decimals.js";
import { InvalidArgumentError, UnavailableError } from "./errors.js";
import type { Fields, Operations } from "./generated/operations.js";
import { routes } from "./generated/tables.js";
import { isRecord } from "./json.js";
import { type BankOptions, type CallOptions, checkOptions, flagOf, type Limits, limitsOf, maxConnectionsOf } from "./options.js";
import { type AnyPage, Events, Items, type IterEventsParams } from "./paging.js";
import { newRequest, parametersOf, type Route } from "./request.js";
import { Call, type Environment } from "./retry.js";
import { Server } from "./server.js";
import { follow } from "./signals.js";
import { Transport } from "./transport.js";

const DEFAULT_LIMITS = { deadlineMs: 60_000, timeoutMs: 35_000, waitForHold: true };
const BANK_OPTIONS = ["token", "deadlineMs", "timeoutMs", "caFile", "plainHttp", "maxConnections", "waitForHold", "combineTransfers"];
const CALL_OPTIONS = ["signal", "deadlineMs", "timeoutMs", "waitForHold"];
const CLOSED = "the client is closed";

interface Arguments {
  path: unknown[];
  fields: Record<string, unknown>;
  options: CallOptions;
}

// Gives Bank the types of the methods that its static block defines.
const WithOperations = Object as unknown as new () => Operations;

/**
 * A client of a bank, with one method for each operation of the HTTP API. A method takes the path
 * parameters, then one object with the fields of the body and the query, and then CallOptions.
 */
export class Bank extends WithOperations {
  /** The address of the client server. */
  readonly url: string;
  readonly #transport: Transport;
  readonly #combiner: Combiner | undefined;
  readonly #limits: Required<Limits>;
  readonly #places = new Map<string, number>();
  readonly #calls = new Set<AbortController>();
  #closed = false;

  static {
    const define = (name: string, value: (this: Bank, ...args: unknown[]) => unknown) =>
      Object.defineProperty(this.prototype, name, { value, writable: true, configurable: true });
    for (const [operation, route] of Object.entries(routes)) {
      const { iterator, exporter } = route;
      define(operation, async function (...args) {
        return await this.#call(operation, route, split(route, args));
      });
      if (iterator) {
        define(iterator.name, function (...args) {
          return this.#iterate(operation, route, split(route, args), iterator.items);
        });
      }
      if (exporter) {
        define(exporter, async function (...args) {
          const given = split(route, args);
          given.fields.format ??= "csv";
          return await this.#call(exporter, route, given);
        });
      }
    }
  }

  /** Checks the arguments; the first call connects. The URL can have a path prefix. */
  constructor(url: string | URL, options: BankOptions = {}) {
    super();
    checkOptions(options, BANK_OPTIONS);
    this.#limits = limitsOf(options, DEFAULT_LIMITS);
    this.#transport = new Transport(new Server(url, options), maxConnectionsOf(options));
    if (flagOf("combineTransfers", options.combineTransfers ?? false)) this.#combiner = new Combiner(this.#transport);
    this.url = this.#transport.url;
  }

  /** Iterates over the event feed. The time limits apply to each page. */
  iterEvents(fields: Fields<IterEventsParams> = {}, options: CallOptions = {}): Events {
    checkOptions(fields, ["after", "types", "limit", "follow"]);
    return new Events((query) => this.listEvents(query, options), fields, options.signal);
  }

  /** Returns the bank's decimal places for a currency, and caches them. */
  async decimalPlaces(currency: string, options?: CallOptions): Promise<number> {
    const places = this.#places.get(currency) ?? (await this.getCurrency(currency, {}, options)).decimal_places;
    this.#places.set(currency, places);
    return places;
  }

  /** Converts a decimal to minor units. Throws InvalidArgumentError instead of rounding. */
  async toMinor(amount: string, currency: string, options?: CallOptions): Promise<bigint> {
    return toMinor(amount, await this.decimalPlaces(currency, options));
  }

  /** Converts minor units to an exact decimal. */
  async toDecimal(amount: bigint, currency: string, options?: CallOptions): Promise<string> {
    return toDecimal(amount, await this.decimalPlaces(currency, options));
  }

  /** Aborts the calls in progress and closes the connections. A program can exit without it. */
  close(): Promise<void> {
    this.#closed = true;
    for (const call of this.#calls) call.abort(new UnavailableError(CLOSED));
    this.#combiner?.close();
    this.#transport.close();
    return Promise.resolve();
  }

  #iterate(operation: string, route: Route, args: Arguments, key: string): Items<unknown, AnyPage> {
    return new Items({
      after: args.fields.after as string | undefined,
      signal: args.options.signal,
      allowPartial: args.fields.allow_partial === true,
      fetch: (after) => this.#call(operation, route, { ...args, fields: { ...args.fields, after } }) as Promise<AnyPage>,
      items: (page) => (page as Record<string, unknown>)[key] as unknown[],
    });
  }

  async #call(operation: string, route: Route, { path, fields, options }: Arguments): Promise<unknown> {
    const request = newRequest(operation, route, path, fields);
    const { deadlineMs, timeoutMs, waitForHold } = limitsOf(options, this.#limits);
    if (this.#closed) throw new UnavailableError(CLOSED, { id: request.id, ids: request.ids });
    options.signal?.throwIfAborted();

    const controller = new AbortController();
    const { signal } = controller;
    const combiner = operation === "transfer" ? this.#combiner : undefined;
    const environment: Environment = {
      signal,
      combine: combiner && ((remainingMs) => combiner.send(request, signal, timeoutMs, remainingMs)),
      send: (remainingMs) => this.#transport.send(request, signal, timeoutMs + request.waitMs, remainingMs),
      nowMs: () => performance.now(),
      sleep: (ms) => setTimeout(ms, undefined, { signal }).catch(() => undefined),
    };
    const unfollow = options.signal && follow(options.signal, controller);
    this.#calls.add(controller);
    try {
      return await new Call(request, waitForHold).run(environment, deadlineMs + request.waitMs);
    } finally {
      this.#calls.delete(controller);
      unfollow?.();
    }
  }
}

function split(route: Route, args: unknown[]): Arguments {
  const names = parametersOf(route);
  const [fields = {}, options = {}, ...extra] = args.slice(names.length);
  if (!isRecord(fields) || CALL_OPTIONS.some((name) => fields[name] !== undefined) || extra.length > 0) {
    throw new InvalidArgumentError(`the arguments must be (${[...names, "{ fields }", "{ options }"].join(", ")})`);
  }
  checkOptions(options, CALL_OPTIONS);
  return { path: args.slice(0, names.length), fields: { ...fields }, options: options as CallOptions };
}
