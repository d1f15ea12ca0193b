import type { IncomingHttpHeaders } from "node:http";

const FIRST_DELAY_MS = 100;
const MAX_DELAY_MS = 2000;

/** Returns the pause before a retry, given the number of earlier pauses and the last response. */
export function pauseMs(earlierPauses: number, headers: IncomingHttpHeaders = {}): number {
  const backoffMs = Math.min(FIRST_DELAY_MS * 2 ** earlierPauses, MAX_DELAY_MS);
  const seconds = headers["retry-after"] ?? "";
  const retryAfterMs = /^\d+$/.test(seconds) ? 1000 * Number(seconds) : 0;
  return Math.max((backoffMs * (1 + Math.random())) / 2, retryAfterMs);
}
