/** Waiting for a seat: the client takes a place in the server's queue, and asks until it is its turn [WAIT-1]. */

import { type CallOptions, throwIfAborted } from "./abort.js";
import { LARGER_QUOTA, MusterError } from "./errors.js";
import { callSafely } from "./events.js";
import type { Grant } from "./grant.js";
import { CAUSE_CAP, CAUSE_RESERVE, type Spot, type Wish } from "./messages.js";
import { isAway, LIMIT_EXCEEDED } from "./reason.js";
import { NO_SEAT_CAME_FREE } from "./sentences.js";
import { QUEUE_PAUSE_MAX_MS, QUEUE_PAUSE_MIN_MS, QUEUE_RETRY_MS } from "./timing.js";

export interface CheckInOptions extends CallOptions {
  /**
   * Milliseconds to wait in the server's queue if all seats are taken. After that the call fails with code 120. The
   * default is 0: a refusal comes at once. Once a client has started or got its seat with this option, the
   * background work waits in the queue whenever the seat is lost, and the event `queued` tells the position.
   * The time also covers a server that is away.
   */
  waitForSeat?: number;
  /** Called with the position in the queue, from 1, whenever it changes during this call. */
  onPosition?: (position: number) => void;
}

/** What waiting needs of its client. Each request takes its own turn, so that others can talk in between. */
export interface Requests {
  /** With `brief`, each server is asked once, for a short time. A refusal with a place is returned, and not thrown. */
  checkIn(wish: Wish, brief: boolean): Promise<Grant | Queued>;
  ask(place: Spot["place"]): Promise<Spot>;
  /** It throws if the client closes or the call is aborted. */
  pause(milliseconds: number): Promise<void>;
}

/** A refusal that came with a place in the queue. */
export interface Queued extends Spot {
  refusal: MusterError;
  cause?: number;
}

const SECONDS_MAX = 2 ** 32 - 1;

/** Returns the milliseconds that options say to wait. */
export function timeToWait({ waitForSeat = 0 }: CheckInOptions): number {
  if (typeof waitForSeat === "number" && waitForSeat >= 0) return waitForSeat;
  throw new RangeError(`waitForSeat is ${waitForSeat}: it is a number of milliseconds, from 0 on`);
}

/** One call that waits. */
export class Waiter {
  readonly #began = performance.now();
  #place: Spot["place"] = new Uint8Array(0);
  #position = 0;
  #refused: Queued | undefined; // the last check-in
  #away: MusterError | undefined; // the last failure
  #checksIn = true; // the next request is a check-in
  #pause = 0; // before the next request

  constructor(readonly requests: Requests, readonly options: CheckInOptions) {}

  /** If no server answers within the time, it throws the last failure. */
  async run(): Promise<Grant> {
    for (let brief = false; ; brief = true) {
      const grant = await this.#step(brief).catch((error: unknown) => this.#failed(error));
      if (grant) return grant;
      if (this.#left() === 0) throw this.#refused ? this.#gaveUp(this.#refused) : this.#away;
      await this.requests.pause(Math.min(this.#pause, this.#left()));
    }
  }

  #left(): number {
    return Math.max(0, this.#began + timeToWait(this.options) - performance.now());
  }

  #wish(): Wish {
    return { wait: Math.min(SECONDS_MAX, Math.max(1, Math.ceil(this.#left() / 1000))), place: this.#place };
  }

  async #step(brief: boolean): Promise<Grant | undefined> {
    if (!this.#checksIn) this.#note(await this.requests.ask(this.#place));
    if (!this.#checksIn) return undefined;
    const outcome = await this.requests.checkIn(this.#wish(), brief);
    if (!("refusal" in outcome)) return outcome;
    this.#refused = outcome;
    this.#note(outcome);
    return undefined;
  }

  #note({ position, askAgain, place }: Spot): void {
    if (place.length > 0) this.#place = place;
    this.#checksIn = position === 0;
    this.#pause = Math.min(QUEUE_PAUSE_MAX_MS, Math.max(QUEUE_PAUSE_MIN_MS, askAgain));
    if (position === 0 || position === this.#position) return;
    this.#position = position;
    callSafely(() => this.options.onPosition?.(position));
  }

  /** A server that is away is asked again soon. One that does not know the question gets a check-in. */
  #failed(error: unknown): undefined {
    throwIfAborted(this.options.signal);
    if (!(error instanceof MusterError) || !isAway(error)) throw error;
    this.#away = error;
    this.#pause = QUEUE_RETRY_MS * (1 + Math.random() / 2);
    return undefined;
  }

  #gaveUp({ refusal, cause }: Queued): MusterError {
    const seconds = Math.round(timeToWait(this.options) / 100) / 10;
    const what = NO_SEAT_CAME_FREE(seconds, this.#position);
    const limitsProject = cause === CAUSE_CAP || cause === CAUSE_RESERVE; // a larger quota may not help
    const [why, remedy] = limitsProject ? [`; ${refusal.what}`, refusal.remedy] : ["", LARGER_QUOTA];
    return new MusterError(LIMIT_EXCEEDED, what + why, `wait longer, or ${remedy}`, refusal.item);
  }
}
