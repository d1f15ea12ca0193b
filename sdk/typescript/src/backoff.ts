import type { IncomingHttpHeaders } from "node:http";

const FIRST_DELAY_MS = 100;
const MAX_DELAY_MS = 2000;
const SLOT_MS = 250;

/** Returns the pause before a retry, given the number of earlier pauses and the last response. */
export function pauseMs(earlierPauses: number, headers: IncomingHttpHeaders = {}): number {
  const backoffMs = Math.min(FIRST_DELAY_MS * 2 ** earlierPauses, MAX_DELAY_MS);
  return Math.max((backoffMs * (1 + Math.random())) / 2, retryAfterMs(headers));
}

/** Extends a pause, so that calls which pause at about the same time continue together. */
export function sharedPauseMs(pause: number, nowMs: number): number {
  return Math.ceil((nowMs + pause) / SLOT_MS) * SLOT_MS - nowMs;
}

// A date is compared with the response's own, because the two clocks may differ.
function retryAfterMs({ "retry-after": value = "", date = "" }: IncomingHttpHeaders): number {
  if (/^\d+$/.test(value)) return 1000 * Number(value);
  return timeOf(value) - (timeOf(date) || Date.now());
}

/** Returns the time of an HTTP date, or 0. All its forms begin with a weekday, and are in GMT. */
function timeOf(text: string): number {
  return (/^[a-z]{3}/i.test(text) && Date.parse(`${text.replace(/ GMT$/, "")} GMT`)) || 0;
}
