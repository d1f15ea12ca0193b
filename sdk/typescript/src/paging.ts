// Iterators over lists and the event feed. After an error or a break, another loop over the same
// object continues where the last one was.
import { IncompleteError } from "./errors.js";
import type { Event, EventPage, ListEventsParams } from "./generated/types.js";

// This is below the idle timeout of common proxies.
const FOLLOW_WAIT_SECONDS = 25;

/** The fields that pages have in common. */
export interface AnyPage {
  next?: string;
  silent?: string[];
  behind?: string[];
}

/** Selects events. limit is the size of a page. */
export interface IterEventsParams extends Omit<ListEventsParams, "wait"> {
  /** Waits for new events instead of ending after the last one. */
  follow?: boolean;
}

interface Source<Item, Page> {
  after: string | undefined;
  signal: AbortSignal | undefined;
  allowPartial?: boolean;
  fetch(after: string | undefined): Promise<Page>;
  items(page: Page): Item[];
}

/** The items of a list, for one `for await` at a time. Only with allow_partial can it lack some. */
export class Items<Item, Page extends AnyPage> implements AsyncIterable<Item> {
  /** The page that was fetched last, for fields such as opening_balance. */
  page: Page | undefined;
  protected position: string | undefined;
  protected pending: Item[] = [];
  protected delivered: Item | undefined;
  readonly #source: Source<Item, Page>;
  #ended = false;

  constructor(source: Source<Item, Page>) {
    this.#source = source;
    this.position = source.after;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Item, void> {
    while (this.pending.length > 0 || !this.#ended) {
      this.#source.signal?.throwIfAborted();
      if (this.pending.length === 0) this.#load(await this.#source.fetch(this.position));
      this.delivered = this.pending.shift();
      if (this.delivered !== undefined) yield this.delivered;
    }
  }

  /** Yields the pages that have not been fetched yet. */
  async *pages(): AsyncGenerator<Page, void> {
    while (!this.#ended) {
      const page = await this.#source.fetch(this.position);
      this.#advance(page);
      yield page;
    }
  }

  protected isLast(page: Page): boolean {
    return !page.next;
  }

  protected missingClusters(page: Page): string[] {
    if (this.#source.allowPartial) return [];
    return [...(page.silent ?? []), ...(page.behind ?? [])];
  }

  #load(page: Page): void {
    const missing = this.missingClusters(page).join(", ");
    if (missing) {
      throw new IncompleteError(`the list may lack items of ${missing}; retry, or use pages() for partial results`, page);
    }
    this.pending = [...this.#source.items(page)];
    this.#advance(page);
  }

  #advance(page: Page): void {
    this.#ended = this.isLast(page);
    this.position = page.next;
    this.page = page;
  }
}

/** The events of the feed. Pass after to iterEvents to resume. */
export class Events extends Items<Event, EventPage> {
  readonly #follow: boolean;

  constructor(list: (fields: ListEventsParams) => Promise<EventPage>, params: IterEventsParams, signal?: AbortSignal) {
    const { follow = false, ...fields } = params;
    super({
      after: fields.after,
      signal,
      // A retry of "now" would skip the events in between, so that request never waits.
      fetch: (after) => list({ ...fields, after, wait: follow && after !== "now" ? FOLLOW_WAIT_SECONDS : 0 }),
      items: (page) => page.events,
    });
    this.#follow = follow;
  }

  /** The position after the last event that was yielded. Store it once that event is handled. */
  get after(): string | undefined {
    return this.pending.length > 0 ? this.delivered?.after : this.position;
  }

  protected override isLast(page: EventPage): boolean {
    return !this.#follow && page.events.length === 0 && !page.more;
  }

  protected override missingClusters(page: EventPage): string[] {
    // The events of a silent cluster come later, so they are missing only if we stop here.
    return this.isLast(page) ? super.missingClusters(page) : [];
  }
}
