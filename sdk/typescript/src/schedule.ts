/** When the background work has its next round. */

import type { Grant } from "./grant.js";
import { later, type Timer } from "./timers.js";
import {
  CALL_TIMEOUT_MS, LOAN_RENEWAL_MS, LOOK_MS, RENEWAL_LEAD_MS, RENEWAL_MARGIN_MS, RETRY_FIRST_MS, RETRY_MAX_MS,
  RETRY_STOPPED_MS,
} from "./timing.js";

/** The pause after a round that a server has answered. The random part spreads a fleet over the time. */
export const longPause = (): number => RETRY_MAX_MS * (1 - Math.random() / 4);

/** The pause after so many rounds in a row without an answer. */
export const retryPause = (failures: number): number =>
  Math.min(RETRY_FIRST_MS * 2 ** (failures - 1) * (1 + Math.random() / 2), longPause());

/** The longest such pause. It shrinks towards the grant's end, and then grows again [SEAT-4]. */
export const retryLimit = (left: number): number =>
  Math.max(2 * RETRY_FIRST_MS, left / 4, -left) * (1 - Math.random() / 4);

/** The same while the application can't work. */
export const retryStopped = (): number => RETRY_STOPPED_MS * (1 - Math.random() / 2);

/** After a refusal: until shortly before the grant's end, when there may be room again, and then until that end. */
export const retryAtEnd = (left: number): number =>
  left - (left > 2 * CALL_TIMEOUT_MS ? CALL_TIMEOUT_MS : 0) + RETRY_FIRST_MS * Math.random();

/**
 * A moment from the grant's middle, or earlier, until only the margin for an outage is left. A grant that is too short
 * for that leaves the time of a call, but no more than a quarter. `draw` is from 0 to 1.
 */
export function renewal({ issued, activeUntil, borrowed }: Grant, draw: number): number {
  const life = activeUntil.getTime() - issued.getTime();
  const [lead, margin] = life > RENEWAL_LEAD_MS
    ? [Math.max(RENEWAL_LEAD_MS, Math.min(life / 2, borrowed ? LOAN_RENEWAL_MS : life)), RENEWAL_MARGIN_MS]
    : [life / 2, Math.min(CALL_TIMEOUT_MS, life / 4)];
  return activeUntil.getTime() - lead + draw * (lead - margin);
}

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
