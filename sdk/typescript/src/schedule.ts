/** When the background work has its next round. */

import { later, type Timer } from "./timers.js";
import { LOOK_MS, RETRY_FIRST_MS, RETRY_MAX_MS } from "./timing.js";

/** The pause after a round that a server has answered. The random part spreads a fleet over the time. */
export const longPause = (): number => RETRY_MAX_MS * (1 - Math.random() / 4);

/** The pause after so many rounds in a row without an answer. */
export const retryPause = (failures: number): number =>
  Math.min(RETRY_FIRST_MS * 2 ** (failures - 1) * (1 + Math.random() / 2), longPause());

/** A timer that also goes by the server's clock: timers stand still while a machine sleeps. */
export class Schedule {
  #timer: Timer | undefined;
  /** The next round, by the program's clock and by the server's. */
  #due = { running: Infinity, server: Infinity };
  #closed = false;

  constructor(readonly now: () => number, readonly round: () => void) {}

  /** Has the next round begin after so many milliseconds, or before. */
  plan(wait: number): void {
    if (this.#closed || wait >= this.#left()) return;
    this.#due = { running: performance.now() + wait, server: this.now() + wait };
    this.#sleep(wait);
  }

  /** Forgets the planned round. */
  clear(): void {
    clearTimeout(this.#timer);
    this.#due = { running: Infinity, server: Infinity };
  }

  close(): void {
    this.#closed = true;
    this.clear();
  }

  #left(): number {
    return Math.min(this.#due.running - performance.now(), this.#due.server - this.now());
  }

  #sleep(wait: number): void {
    clearTimeout(this.#timer);
    this.#timer = later(Math.min(wait, LOOK_MS), () => {
      const left = wait > LOOK_MS ? this.#left() : 0;
      if (left > 0) this.#sleep(left);
      else this.round();
    });
  }
}
