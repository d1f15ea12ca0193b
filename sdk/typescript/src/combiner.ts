// Sends the first attempts of concurrent transfers as one batch. A batch is sent once, and is never
// retried. A call that gets no result of its own from it continues singly, so every outcome is
// decided by the rule in retry.ts.
import { setImmediate } from "node:timers";
import { routes } from "./generated/tables.js";
import type { BatchResult, Transfer } from "./generated/types.js";
import { newRequest, type Request } from "./request.js";
import { problemOf, resultOf } from "./response.js";
import type { Reply, Share } from "./retry.js";
import type { Transport } from "./transport.js";

// A full batch stays below 1 MiB, the default limit of common proxies.
const MAX_CALLS = 200;
const MAX_CALL_BYTES = 4096;
const MAX_BATCHES = 4; // in flight

// A batch waits for its slowest transfer, whose cluster may be down.
const SLOW_MS = 1000;

/** One call. */
interface Member {
  id: string;
  item: string;
  leavesAtMs: number;
  sent: boolean;
  /** Ends its wait. Further calls have no effect. */
  release(result?: Transfer): void;
}

/** The waiting calls of one client. They leave when the event loop has run its other callbacks. */
export class Combiner {
  readonly #transport: Transport;
  readonly #waiting = new Set<Member>();
  readonly #closing = new AbortController();
  #batches = 0;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** Sends at most one copy of a transfer. It never throws, and returns early on the signal. */
  send(request: Request, signal: AbortSignal, patienceMs: number): Promise<Share> {
    const { id = "", body = "" } = request;
    const item = `{"id":${JSON.stringify(id)},${body.slice(1)}`;
    if (Buffer.byteLength(item) > MAX_CALL_BYTES) return Promise.resolve({ sent: false });
    return new Promise((resolve) => {
      const release = (result?: Transfer) => {
        clearTimeout(patience);
        this.#waiting.delete(member);
        resolve({ sent: member.sent, result });
      };
      const member: Member = { id, item, leavesAtMs: performance.now() + patienceMs, sent: false, release };
      const patience = setTimeout(release, patienceMs);
      signal.addEventListener("abort", () => {
        release();
      });
      if (this.#waiting.size === 0) setImmediate(this.#flush.bind(this));
      this.#waiting.add(member);
    });
  }

  /** Aborts the batches in flight. */
  close(): void {
    this.#closing.abort();
  }

  #flush(): void {
    while (this.#waiting.size > 0 && this.#batches < MAX_BATCHES) {
      const members = this.#take();
      if (members.length > 1) void this.#sendBatch(members);
      else members[0]?.release();
    }
  }

  #take(): Member[] {
    const members = new Map<string, Member>();
    const nowMs = performance.now();
    for (const member of this.#waiting) {
      if (members.size === MAX_CALLS) break;
      this.#waiting.delete(member);
      // A repeated id would make the bank reject the whole batch.
      if (members.has(member.id) || member.leavesAtMs <= nowMs) member.release();
      else members.set(member.id, member);
    }
    return [...members.values()];
  }

  async #sendBatch(members: Member[]): Promise<void> {
    const batch = {
      ...newRequest("batch", routes.batch, [], { transfers: [] }),
      ids: members.map((member) => member.id),
      body: `{"transfers":[${members.map((member) => member.item).join()}]}`,
    };
    // From here on, an abort cannot keep a member from being sent.
    for (const member of members) member.sent = true;
    this.#batches++;
    const reply = await this.#transport.send(batch, this.#closing.signal, SLOW_MS, SLOW_MS);
    this.#batches--;
    const { sent, results } = readBatch(batch, reply);
    for (const [i, member] of members.entries()) {
      member.sent = sent;
      member.release(results?.[i]);
    }
    this.#flush();
  }
}

// Errors are dropped: if their cause lasts, each call meets and reports it by itself.
function readBatch(batch: Request, reply: Reply): { sent: boolean; results?: Transfer[] } {
  if ("error" in reply) return { sent: reply.sent };
  try {
    if (reply.status === 200) return { sent: true, results: (resultOf(batch, reply) as BatchResult).results };
    // The client server passes on none of a batch that it rejects. That answers no call.
    const problem = problemOf(batch, reply);
    const rejected = problem?.applied === "no" || problem?.code === "forbidden";
    return { sent: !rejected };
  } catch {
    reply.disconnect?.();
    return { sent: true };
  }
}
