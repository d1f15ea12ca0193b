/** Admits a limited number of attempts at once, in the order of their arrival. */
export class Slots {
  readonly #waiting = new Set<() => void>();
  // One iterator serves the whole queue: a new one would scan past the deleted entries.
  readonly #queue = this.#waiting.values();
  #free: number;

  constructor(limit: number) {
    this.#free = limit;
  }

  /** Waits for a slot, and returns false without one if the signal aborts in the meantime. */
  async enter(signal: AbortSignal): Promise<boolean> {
    if (this.#free > 0) {
      this.#free--;
      return true;
    }
    return await new Promise((resolve) => {
      const admit = () => {
        resolve(true);
      };
      this.#waiting.add(admit);
      signal.addEventListener("abort", () => {
        this.#waiting.delete(admit);
        resolve(false);
      });
    });
  }

  /** Passes a slot on. */
  leave(): void {
    const admit = this.#waiting.size > 0 ? this.#queue.next().value : undefined;
    if (admit) {
      this.#waiting.delete(admit);
      admit();
    } else {
      this.#free++;
    }
  }
}
