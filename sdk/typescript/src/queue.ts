/** A client's waits for a seat: those of calls, and that of the background work after the seat was lost [WAIT-1]. */

import { throwIfAborted } from "./abort.js";
import type { Device } from "./device.js";
import { closed } from "./errors.js";
import type { Grant } from "./grant.js";
import type { Wish } from "./messages.js";
import { pause } from "./timers.js";
import { QUEUE_AGAIN_MS } from "./timing.js";
import { type CheckInOptions, type Queued, type Requests, Waiter } from "./waiting.js";

/** How long a request may take while the client must not lose its place. */
export const BRIEF_MS = 5_000;

/** What the waits need of their client. */
export interface Owner {
  contact<T>(work: (device: Device) => Promise<T>, signal?: AbortSignal, brief?: boolean): Promise<T>;
  valid(): boolean;
  /** The position of the background work has changed. */
  moved(): void;
  /** Aborts when the client closes. */
  closing: AbortSignal;
}

export class SeatQueue {
  /** The application waits for its seats, so the background work does too. */
  wanted = false;
  /** How many calls wait. */
  calls = 0;
  /** The position of the background work, from 1; 0 while it has none. */
  position = 0;
  #background: AbortController | undefined;

  constructor(readonly owner: Owner) {}

  /** Whether a call or the background work waits. */
  get waits(): boolean {
    return this.calls > 0 || this.#background !== undefined;
  }

  /** The wait of a call. It replaces that of the background work. */
  async wait(options: CheckInOptions): Promise<Grant> {
    throwIfAborted(options.signal);
    this.leave();
    this.calls++;
    const grant = await new Waiter(this.#requests(options.signal), options).run().finally(() => this.calls--);
    this.wanted = true;
    return grant;
  }

  /** The wait of the background work, if the application wants one and needs a seat. */
  async waitAgain(): Promise<void> {
    if (!this.wanted || this.waits || this.owner.valid()) return;
    this.#background = new AbortController();
    const { signal } = this.#background;
    const onPosition = (position: number) => this.#background?.signal === signal && this.#move(position);
    try {
      await new Waiter(this.#requests(signal, true), { signal, waitForSeat: QUEUE_AGAIN_MS, onPosition }).run();
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      if (!signal.aborted) this.leave();
    }
  }

  /** Ends the wait of the background work. */
  leave(): void {
    this.#background?.abort();
    this.#background = undefined;
    if (this.position > 0) this.#move(0);
  }

  #move(position: number): void {
    this.position = position;
    this.owner.moved();
  }

  /** In the background, all requests are brief and pauses keep no program from ending. */
  #requests(signal: AbortSignal | undefined, background = false): Requests {
    const { contact, closing, valid } = this.owner;
    const briefly = <T>(work: (device: Device) => Promise<T>): Promise<T> =>
      contact((device) => device.link.once(() => work(device), BRIEF_MS), signal, true);
    const queue = (wish: Wish) => (device: Device): Promise<Grant | Queued> =>
      device.checkIn(wish).catch((refusal) => (device.spot ? { ...device.spot, refusal } : Promise.reject(refusal)));
    return {
      checkIn: (wish, brief) => (brief || background ? briefly(queue(wish)) : contact(queue(wish), signal)),
      ask: (place) => briefly((device) => device.askPosition(place)),
      pause: async (milliseconds) => {
        await pause(milliseconds, [signal, closing], background);
        if (background && !signal?.aborted && valid()) this.leave(); // a call or another program has got the seat
        throwIfAborted(signal);
        if (closing.aborted) throw closed();
      },
    };
  }
}
