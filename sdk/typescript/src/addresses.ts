import dns from "node:dns";
import type { LookupFunction, Socket } from "node:net";

/**
 * Orders the addresses of a host. Node moves on from an address only if it cannot connect, so one
 * that accepts connections and never answers would get every attempt.
 */
export class Addresses {
  /** Whether the last lookup found more than one address. */
  hasSeveral = false;
  #failed: string[] = []; // ends with the one that failed last
  readonly #current = new WeakMap<Socket, string>();

  /** Replaces the lookup of net.connect. Addresses that have failed come last. */
  readonly lookup: LookupFunction = (host, options, done) => {
    dns.lookup(host, { ...options, all: true }, (error, found) => {
      if (error) {
        done(error, []);
        return;
      }
      this.hasSeveral = found.length > 1;
      this.#failed = this.#failed.filter((failed) => found.some(({ address }) => address === failed));
      found.sort((a, b) => this.#failed.indexOf(a.address) - this.#failed.indexOf(b.address));
      if (options.all) done(null, found);
      else done(null, found[0]?.address ?? "", found[0]?.family);
    });
  };

  /** Tracks the address of a socket that has just begun to connect. */
  watch(socket: Socket): void {
    socket.once("lookup", (error: Error | null, first: string) => {
      if (!error) this.#current.set(socket, first);
    });
    socket.once("connect", () => {
      const { remoteAddress } = socket;
      if (remoteAddress === undefined || remoteAddress === this.#current.get(socket)) return;
      this.recordFailure(socket); // of the first address
      this.#current.set(socket, remoteAddress);
    });
  }

  /** Makes a socket's address the last one to try. */
  recordFailure(socket: Socket): void {
    const address = this.#current.get(socket);
    if (address !== undefined) this.#failed = [...this.#failed.filter((other) => other !== address), address];
  }

  /** Forgets the failures of a socket's address. */
  recordResponse(socket: Socket): void {
    this.#failed = this.#failed.filter((address) => address !== this.#current.get(socket));
  }
}
