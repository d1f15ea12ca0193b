// Verifies webhook requests, which follow the Standard Webhooks specification.
import { createHmac, timingSafeEqual } from "node:crypto";
import { types } from "node:util";
import { InvalidArgumentError, WebhookVerificationError } from "./errors.js";
import type { Event } from "./generated/types.js";
import { parse } from "./json.js";
import { checkOptions } from "./options.js";

const MIN_SECRET_BYTES = 24;

type RequestHeaders = Record<string, string | string[] | undefined> | { get(name: string): string | null | undefined };

/**
 * Returns the event of an authentic request, and throws WebhookVerificationError otherwise.
 *
 * @param body The body exactly as it was received.
 * @param headers The request's headers, from node:http or the Fetch API.
 * @param secret The endpoint's secret, or several that are separated by white space.
 * @param options toleranceMs is how far the timestamp may be from now. The default is five minutes.
 */
export function verifyWebhook(
  body: string | Uint8Array,
  headers: RequestHeaders,
  secret: string,
  options: { toleranceMs?: number } = {},
): Event {
  checkOptions(options, ["toleranceMs"]);
  const { toleranceMs = 300_000 } = options;
  const keys = keysOf(secret);
  if (typeof body !== "string" && !types.isUint8Array(body)) {
    throw new InvalidArgumentError("body must be the string or Uint8Array that was received, not parsed JSON");
  }
  const id = header(headers, "webhook-id");
  const timestamp = header(headers, "webhook-timestamp");
  const signatures = header(headers, "webhook-signature").split(" ");
  const recent = /^\d+$/.test(timestamp) && Math.abs(Date.now() - 1000 * Number(timestamp)) <= toleranceMs;
  if (!recent) {
    throw new WebhookVerificationError(`webhook-timestamp is not within ${String(toleranceMs)} ms of this machine's time`);
  }
  const expected = keys.map((key) => createHmac("sha256", key).update(`${id}.${timestamp}.`).update(body).digest("base64"));
  if (!expected.some((ours) => signatures.some((theirs) => equal(`v1,${ours}`, theirs)))) {
    throw new WebhookVerificationError("no signature matches; check the secret, and pass the body unchanged");
  }
  try {
    return parse(Buffer.from(body).toString(), "Event") as Event;
  } catch (cause) {
    throw new WebhookVerificationError("the body is not an event", { cause });
  }
}

function header(headers: RequestHeaders, name: string): string {
  const value: unknown =
    typeof headers.get === "function"
      ? headers.get(name)
      : Object.entries(headers).find(([key]) => key.toLowerCase() === name)?.[1];
  const text = Array.isArray(value) ? value.join(" ") : value;
  if (typeof text !== "string" || text === "") throw new WebhookVerificationError(`the header ${name} is missing`);
  return text;
}

function keysOf(secret: unknown): Buffer[] {
  const words = typeof secret === "string" ? secret.trim().split(/\s+/) : [""];
  return words.map((word) => {
    const encoded = word.replace(/^whsec_/, "");
    const key = Buffer.from(encoded, "base64");
    if (key.length < MIN_SECRET_BYTES || !/^[A-Za-z0-9+/]+={0,2}$/.test(encoded)) {
      throw new InvalidArgumentError(`secret must be whsec_ followed by at least ${String(MIN_SECRET_BYTES)} bytes in base64`);
    }
    return key;
  });
}

function equal(ours: string, theirs: string): boolean {
  return Buffer.byteLength(ours) === Buffer.byteLength(theirs) && timingSafeEqual(Buffer.from(ours), Buffer.from(theirs));
}
