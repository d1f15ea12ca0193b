import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import type { Server } from "./server.js";

type Done = (error?: Error | null) => void;

/** A connection could not be opened or verified, so nothing was sent. The cause says why. */
export class ConnectError extends Error {}

/**
 * A socket for node:http that holds back all writes until the server is verified. It exists at
 * once, because libraries that wrap node:http, such as msw, do not wait for an agent's callback.
 */
export class Connection extends Duplex {
  /** Whether any byte has been passed to the server. */
  hasWritten = false;
  /** The idle timeout in milliseconds, which the agent sets and reads. */
  timeout = 0;
  readonly #server: Server;
  readonly #connecting = new AbortController();
  #socket: Socket | undefined;

  constructor(server: Server) {
    super({ allowHalfOpen: false });
    this.#server = server;
  }

  /** Notes whether the server's address has served a request, or was silent or unready. */
  recordOutcome(served: boolean): void {
    if (!this.#socket) return;
    if (served) this.#server.addresses.recordResponse(this.#socket);
    else this.#server.addresses.recordFailure(this.#socket);
  }

  // A stream calls none of its other hooks before this one is done.
  override _construct(done: Done): void {
    this.#server.connect(this.#connecting.signal).then(
      (socket) => {
        this.#attach(socket);
        done();
      },
      (cause: unknown) => {
        done(this.destroyed ? null : new ConnectError("cannot connect", { cause }));
      },
    );
  }

  override _read(): void {
    this.#socket?.resume();
  }

  override _writev(writes: { chunk: Buffer }[], done: Done): void {
    this.hasWritten = true;
    this.#socket?.write(Buffer.concat(writes.map(({ chunk }) => chunk)), done);
  }

  override _final(done: Done): void {
    this.#socket?.end();
    done();
  }

  override destroy(error?: Error): this {
    this.#connecting.abort();
    super.destroy(error);
    // The agent would keep this socket until its "close" event, and could give it to a request
    // that then never hears of it again.
    this.emit("agentRemove");
    return this;
  }

  override _destroy(error: Error | null, done: Done): void {
    this.#socket?.destroy();
    done(error);
  }

  // The remaining methods are those of net.Socket that node:http and its wrappers call.

  destroySoon(): void {
    this.end(() => this.destroy());
  }

  address(): object {
    return this.#socket?.address() ?? {};
  }

  setTimeout(ms: number): this {
    this.timeout = ms;
    this.#socket?.setTimeout(ms);
    return this;
  }

  setKeepAlive(enable?: boolean, delayMs?: number): this {
    this.#socket?.setKeepAlive(enable, delayMs);
    return this;
  }

  setNoDelay(): this {
    return this; // Server.connect has set it
  }

  ref(): this {
    this.#socket?.ref();
    return this;
  }

  unref(): this {
    this.#socket?.unref();
    return this;
  }

  #attach(socket: Socket): void {
    this.#socket = socket.setTimeout(this.timeout);
    socket.on("data", (chunk: Buffer) => {
      if (!this.push(chunk)) socket.pause();
    });
    socket.on("end", () => this.push(null));
    socket.on("timeout", () => this.emit("timeout"));
    socket.on("error", (error) => {
      const cause = this.#server.lateRejection(socket, error);
      this.destroy(cause ? new ConnectError("cannot connect", { cause }) : error);
    });
  }
}
