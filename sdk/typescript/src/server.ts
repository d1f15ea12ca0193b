// Opens verified connections. No TLS session is resumed, so every handshake shows a certificate.
import { createHash, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import net from "node:net";
import tls from "node:tls";
import { Addresses } from "./addresses.js";
import { InvalidArgumentError, messageOf, UnverifiedServerError } from "./errors.js";
import type { BankOptions } from "./options.js";

const INVALID_TOKEN = "this is not a valid raftbank token; create one with: raftbank token create";
const PIN_BYTES = 32;

/** One way to verify the server: by the hash of its key, or else by a certificate authority. */
interface Trust {
  options: tls.ConnectionOptions;
  pin?: Buffer;
}

/** A validated URL and token. */
export class Server {
  readonly url: URL;
  readonly token: string;
  readonly addresses = new Addresses();
  readonly #address: { host: string; port: number; lookup: net.LookupFunction };
  #trusts: Trust[] = []; // ends with the one that failed last

  constructor(url: string | URL, options: BankOptions) {
    this.url = parseUrl(url);
    this.token = cleanToken(options.token ?? "");
    const secure = this.url.protocol === "https:";
    const host = this.url.hostname.replace(/^\[|\]$/g, "");
    this.#address = { host, port: Number(this.url.port || (secure ? 443 : 80)), lookup: this.addresses.lookup };
    if (secure) {
      this.#trusts = trustsFor(host, this.token, options.caFile);
    } else if (options.caFile !== undefined) {
      throw new InvalidArgumentError("caFile needs an https:// URL");
    } else if (this.token && options.plainHttp !== true && !isLoopback(host)) {
      throw new InvalidArgumentError(
        `the token would travel unencrypted to ${host}; use https://, ` +
          "or set plainHttp: true if the network is protected in another way",
      );
    }
  }

  /** Returns a new connection. Throws UnverifiedServerError if trying again would not help. */
  async connect(signal: AbortSignal): Promise<net.Socket> {
    if (this.url.protocol === "http:") return this.#established(net.connect(this.#address), "connect", signal);
    const failures: unknown[] = [];
    for (const trust of this.#trusts) {
      signal.throwIfAborted();
      try {
        return await this.#handshake(trust, signal);
      } catch (error) {
        this.#trusts = [...this.#trusts.filter((other) => other !== trust), trust];
        failures.push(error);
      }
    }
    const all = new AggregateError(failures);
    // A handshake that was only interrupted may be the one that would have verified the server.
    if (!failures.every((error) => error instanceof UnverifiedServerError)) throw all;
    throw new UnverifiedServerError(`cannot verify ${this.url.host}, so check the URL, the token and caFile: ${messageOf(all)}`);
  }

  /**
   * Returns an UnverifiedServerError if a connection's error is the rejection of its handshake. msw
   * and nock pretend that a handshake has succeeded, and begin the real one only to pass a request
   * through. They have no key to show at first, so only an authority can verify the server.
   */
  lateRejection(socket: net.Socket, error: unknown): UnverifiedServerError | undefined {
    const inHandshake = "secureConnecting" in socket && socket.secureConnecting === true;
    if (!inHandshake || !isRejection(socket, error)) return undefined;
    return new UnverifiedServerError(
      `cannot verify ${this.url.host}, so check the URL and caFile; through a mocking library, ` +
        `the server needs a certificate from a trusted authority: ${messageOf(error)}`,
    );
  }

  async #handshake({ options, pin }: Trust, signal: AbortSignal): Promise<net.Socket> {
    const socket = tls.connect({ ...this.#address, ...options, rejectUnauthorized: !pin });
    await this.#established(socket, "secureConnect", signal);
    if (pin && !hasKey(socket, pin)) {
      socket.destroy();
      throw new UnverifiedServerError("the server does not have the key that the token names");
    }
    return socket;
  }

  async #established(socket: net.Socket, event: string, signal: AbortSignal): Promise<net.Socket> {
    // An error would end the process if it came before a request listens for it.
    socket.on("error", () => undefined);
    this.addresses.watch(socket);
    try {
      await once(socket, event, { signal });
    } catch (error) {
      socket.destroy();
      if (isRejection(socket, error)) throw new UnverifiedServerError(messageOf(error));
      this.addresses.recordFailure(socket);
      throw error;
    }
    return socket.setNoDelay();
  }
}

/** Reports whether a handshake was rejected, as opposed to interrupted. */
function isRejection(socket: net.Socket, error: unknown): boolean {
  if (!(socket instanceof tls.TLSSocket)) return false;
  const { code = "" } = error as NodeJS.ErrnoException;
  return Boolean(socket.authorizationError) || /^(ERR_SSL_|EPROTO$)/.test(code);
}

function hasKey(socket: tls.TLSSocket, pin: Buffer): boolean {
  const key = socket.getPeerX509Certificate()?.publicKey.export({ type: "spki", format: "der" });
  return key !== undefined && createHash("sha256").update(key).digest().equals(pin);
}

function trustsFor(host: string, token: string, caFile: string | undefined): Trust[] {
  const hostName = net.isIP(host) ? undefined : host;
  if (!token) return [authorities(hostName, caFile)];
  const pin = pinOf(token);
  const pinned = (servername?: string): Trust => ({ pin, options: { servername, minVersion: "TLSv1.3" } });
  // During a key rotation the server has several keys, and the first name selects the token's.
  // A proxy that routes by name knows only the host.
  return [pinned(`bank-${pin.toString("hex", 0, 16)}`), authorities(hostName, caFile), pinned(hostName)];
}

function pinOf(token: string): Buffer {
  let pin;
  try {
    const payload = Buffer.from(token.split(".")[1] ?? "", "base64url");
    const claims = JSON.parse(payload.toString()) as { servers: string };
    pin = Buffer.from(claims.servers, "base64");
  } catch {
    throw new InvalidArgumentError(INVALID_TOKEN);
  }
  if (pin.length !== PIN_BYTES) throw new InvalidArgumentError(INVALID_TOKEN);
  return pin;
}

function authorities(servername: string | undefined, caFile: string | undefined): Trust {
  if (caFile === undefined) return { options: { servername } };
  try {
    const ca = readFileSync(caFile, "utf8");
    new X509Certificate(ca); // TLS would accept a file without any certificate
    return { options: { servername, secureContext: tls.createSecureContext({ ca }) } };
  } catch (error) {
    throw new InvalidArgumentError(`cannot load caFile ${caFile}: ${messageOf(error)}`);
  }
}

function parseUrl(text: string | URL): URL {
  const url = URL.parse(String(text));
  if (!url || !["http:", "https:"].includes(url.protocol) || url.href !== url.origin + url.pathname) {
    // The message omits the URL, which could be a misplaced token or contain a password.
    throw new InvalidArgumentError("url must have the form http[s]://HOST[:PORT][/PREFIX]");
  }
  return url;
}

function cleanToken(token: unknown): string {
  if (typeof token !== "string") throw new InvalidArgumentError("token must be a string");
  if (!/^[\w.-]*$/.test(token.trim())) throw new InvalidArgumentError(INVALID_TOKEN);
  return token.trim();
}

function isLoopback(host: string): boolean {
  return host === "localhost" || host === "::1" || (net.isIPv4(host) && host.startsWith("127."));
}
