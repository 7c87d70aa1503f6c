/** Adds up in memory, for programs that count thousands of times a second. */

import type { Uses } from "./counter.js";
import { MusterError } from "./errors.js";
import { inTurn, type Platform } from "./platform.js";
import type { Sightings } from "./sightings.js";
import { COUNT_MAX } from "./state.js";
import { later, type Timer, WAIT_MAX_MS } from "./timers.js";

/** What an adder needs of its client. */
export interface Owner extends Pick<Platform, "atExit"> {
  sightings: Sightings;
  check(module: string, uses: number): Uses;
  store(uses: Uses): Promise<void>;
  /** Takes an error that no call can throw. */
  failed(error: unknown): void;
  closed(adder: Adder): void;
}

export class Adder {
  readonly #owner: Owner;
  readonly #interval: number;
  readonly #turn = inTurn();
  #sums: Uses[] = [];
  #timer: Timer | undefined;
  #forgetExit: (() => void) | undefined;
  #closed = false;

  /** Applications call `client.adder`. */
  constructor(owner: Owner, interval: number) {
    if (!(interval > 0 && interval <= WAIT_MAX_MS)) {
      throw new RangeError(`an interval of ${interval} ms: it is more than 0 and at most ${WAIT_MAX_MS}`);
    }
    [this.#owner, this.#interval] = [owner, interval];
  }

  /**
   * Counts uses in memory: a kill loses those of one interval. Where the license has a credit, it stores them at once
   * as `client.add` does, so that the limit holds.
   */
  async add(module: string, uses = 1): Promise<void> {
    const checked = this.#check(module, uses);
    if (checked.limited) return this.#owner.store(checked);
    this.#keep(checked);
    this.#forgetExit ??= this.#owner.atExit?.(this.#flushQuietly);
  }

  /** As `client.addCode`. Both remember the same codes. */
  async addCode(module: string, code: string | Uint8Array): Promise<boolean> {
    this.#check(module, 1);
    return this.#owner.sightings.count(module, code, () => this.add(module));
  }

  /** Stores the sums now. If that fails, they stay in memory, and it is tried again after the interval. */
  flush(): Promise<void> {
    return this.#turn(async () => {
      const sums = this.#sums;
      clearTimeout(this.#timer);
      this.#forgetExit?.();
      [this.#sums, this.#timer, this.#forgetExit] = [[], undefined, undefined];
      const failures: unknown[] = [];
      await Promise.all(sums.map((sum) => this.#owner.store(sum).catch((error: unknown) => {
        this.#keep(sum);
        failures.push(error);
      })));
      if (failures.length > 0) throw failures[0];
    });
  }

  /** Stores the sums, and takes no more. Closing the client does this too. */
  async close(): Promise<void> {
    this.#closed = true;
    await this.flush();
    this.#owner.closed(this);
  }

  /** For the SDK itself: takes the sums out of memory, because the program ends. */
  takeSums(): Uses[] {
    return this.#sums.splice(0);
  }

  #check(module: string, uses: number): Uses {
    if (this.#closed) throw new MusterError("closed", "the adder is closed", "make a new one");
    return this.#owner.check(module, uses);
  }

  #keep(uses: Uses): void {
    const { item, module, name, count } = uses;
    const sum = this.#sums.find((s) =>
      s.item === item && s.module === module && s.name === name && s.count + count <= COUNT_MAX);
    if (sum) sum.count += count;
    else this.#sums.push(uses);
    if (!this.#closed) this.#timer ??= later(this.#interval, this.#flushQuietly);
  }

  #flushQuietly = (): void => void this.flush().catch((error: unknown) => this.#owner.failed(error));
}
