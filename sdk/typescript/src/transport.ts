// Sends single attempts. Unlike fetch, node:http lets us verify a connection before the request
// gets it, and tells us whether a failed request ever had one.
import http from "node:http";
import https from "node:https";
import type { Socket } from "node:net";
import { messageOf } from "./errors.js";
import { JSON_TYPE, type Request } from "./request.js";
import type { Response } from "./response.js";
import type { Reply } from "./retry.js";
import type { Server } from "./server.js";

// This is below the idle timeout of common proxies, so that requests rarely meet a closing socket.
const IDLE_TIMEOUT_MS = 4000;

/** The agent passes a request's options to createConnection, except for its signal. */
interface AttemptOptions extends http.RequestOptions {
  connectSignal: AbortSignal;
}

/** A pool of verified connections to one server. */
export class Transport {
  readonly url: string;
  readonly #server: Server;
  readonly #protocol: typeof http | typeof https;
  readonly #agent: http.Agent;

  constructor(server: Server) {
    this.url = server.url.href.replace(/\/+$/, "");
    this.#server = server;
    this.#protocol = server.url.protocol === "https:" ? https : http;
    this.#agent = Object.assign(new this.#protocol.Agent({ keepAlive: true, timeout: IDLE_TIMEOUT_MS }), {
      createConnection(options: AttemptOptions, done: (error: unknown, socket?: Socket) => void) {
        server.connect(options.connectSignal).then((socket) => {
          done(null, socket);
        }, done);
      },
    });
  }

  /** Sends at most one copy of a request, and reads the whole response. */
  async send(request: Request, signal: AbortSignal, timeoutMs: number, remainingMs: number): Promise<Reply> {
    const attempt = new AbortController();
    const abortWith = (reason: string) => () => {
      attempt.abort(new Error(reason));
    };
    const silence = setTimeout(abortWith(`${this.url} was silent for ${String(timeoutMs)} ms`), timeoutMs);
    const deadline = setTimeout(abortWith(`${this.url} did not finish by the deadline`), remainingMs);
    const cancel = abortWith("the call was aborted");
    signal.addEventListener("abort", cancel);
    let sent = false;
    try {
      const outgoing = this.#open(request, attempt.signal);
      outgoing.on("socket", () => {
        sent = true;
      });
      return await exchange(outgoing, request.body, silence);
    } catch (error) {
      return { error: attempt.signal.aborted ? attempt.signal.reason : withoutPacket(error), sent };
    } finally {
      clearTimeout(silence);
      clearTimeout(deadline);
      signal.removeEventListener("abort", cancel);
    }
  }

  /** Closes the connections. */
  close(): void {
    this.#agent.destroy();
  }

  #open(request: Request, signal: AbortSignal): http.ClientRequest {
    const headers: http.OutgoingHttpHeaders = {
      accept: request.accept,
      "accept-encoding": "identity",
      "user-agent": "raftbank-typescript",
    };
    if (request.body !== undefined) headers["content-type"] = JSON_TYPE;
    if (this.#server.token) headers.authorization = `Bearer ${this.#server.token}`;
    const options: AttemptOptions = { method: request.route.method, headers, agent: this.#agent, signal, connectSignal: signal };
    return this.#protocol.request(this.url + request.target, options);
  }
}

async function exchange(outgoing: http.ClientRequest, body: string | undefined, silence: NodeJS.Timeout): Promise<Response> {
  const incoming = await new Promise<http.IncomingMessage>((resolve, reject) => {
    outgoing.on("response", resolve);
    outgoing.on("error", reject);
    outgoing.on("close", () => {
      reject(new Error("the connection closed without a response"));
    });
    outgoing.end(body);
  });
  silence.refresh();
  const chunks: Buffer[] = [];
  for await (const chunk of incoming) {
    silence.refresh();
    chunks.push(chunk as Buffer);
  }
  return { status: incoming.statusCode ?? 0, headers: incoming.headers, body: Buffer.concat(chunks) };
}

// An error of the HTTP parser carries the bytes received, which could repeat the token.
function withoutPacket(error: unknown): unknown {
  return "rawPacket" in Object(error) ? new Error(messageOf(error)) : error;
}
