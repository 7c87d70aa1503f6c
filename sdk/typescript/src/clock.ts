/** The server's clock, as far as a device can tell, with bounds that hold whatever happens to its own [CLI-11]. */

import { DAY_MS } from "./days.js";
import type { Times } from "./state.js";
import { CALL_TIMEOUT_MS } from "./timing.js";

/** A slot lasts three minutes. */
export const SLOT_MS = 180_000;
const BOOT_STEP_MS = 2000; // some systems tell whole seconds since the start

const latestOf = (times: Times): number => Math.max(times.latest ?? 0, times.heard);

/**
 * A lower bound of the time now, when the device runs for so long. What was seen before it was started is older than
 * the start; of that a day counts, since the state may have moved to a device that runs for long. What the server said has
 * no such limit, or a grant would last on a device that was restarted once and has run for long since.
 */
const sinceSeen = ({ seen, seenBoot }: Times, boot: number): number => {
  if (seen === 0 || !seenBoot) return seen;
  const restarted = seenBoot > boot + BOOT_STEP_MS;
  return seen + (restarted ? Math.min(boot, DAY_MS) : Math.max(0, boot - seenBoot));
};

export class ServerClock {
  #times: Times = { heard: 0, wall: 0, boot: 0, seen: 0 };
  /** A time that has come for sure, and when that was by the clocks of the program and the device. */
  #floor = 0;
  #since = 0;
  #sinceBoot = 0;
  /** The server was heard in this run, and the device has a boot clock: the wall clock is not needed any more. */
  #told = false;

  /**
   * @param boot milliseconds that only grow while the device runs; 0 where no program can read them
   * @param running milliseconds that only grow while this program runs
   * @param wall the clock that people can set
   */
  constructor(
    readonly boot: () => number,
    readonly running: () => number = () => performance.now(),
    readonly wall: () => number = () => Date.now(),
  ) {}

  /** Takes over the stored times if they are newer, and returns those to store now. */
  sync(kept: Times): Times {
    const newer = (kept.words ?? 0) - (this.#times.words ?? 0) || kept.heard - this.#times.heard;
    const latest = Math.max(latestOf(kept), latestOf(this.#times));
    if (newer > 0) {
      this.#told &&= kept.boot <= this.boot(); // else it is from another start
      const sinceHeard = kept.heard + Math.max(0, this.boot() - kept.boot);
      this.#set({ ...kept, latest }, this.#told ? sinceHeard : Math.max(sinceSeen(kept, this.boot()), sinceHeard));
    } else if (newer === 0 && this.#told) {
      this.#times = { ...this.#times, latest }; // what another process has seen may be a wall clock that was set ahead
    } else if (newer === 0) {
      this.#set({ ...this.#times, latest }, Math.max(kept.seen, this.now()));
    }
    return { ...this.#times, latest, seen: this.now(), seenBoot: this.boot() };
  }

  /**
   * Call it before a request, and give the answer's time to the result, which is {@link hear}. An answer that has waited
   * through a suspend does not set the clock back: the device would work on a grant that is over.
   */
  listen(): (time: number) => boolean {
    const [boot, wall] = [this.boot(), this.wall()];
    const late = () => Math.max(this.boot() - boot, this.wall() - wall) > CALL_TIMEOUT_MS && this.#times.heard > 0;
    return (time) => (late() && time < this.now()) || this.hear(time);
  }

  /** The server told its time, which also corrects a wall clock that was set ahead. False: it can't be right. */
  hear(time: number): boolean {
    const [latest, wall] = [latestOf(this.#times), this.wall()];
    const { agreed = latest, words = 0 } = this.#times;
    const wasAhead = latest > agreed + DAY_MS && Math.abs(time - wall) <= DAY_MS;
    if (time < (wasAhead ? agreed : latest) - DAY_MS) return false;
    this.#told = this.boot() > 0;
    const guards = { latest: Math.max(time, latest), agreed: Math.max(agreed, Math.min(time, wall)) };
    this.#set({ heard: time, wall, boot: this.boot(), seen: time, words: words + 1, ...guards }, time);
    return true;
  }

  /** For a device that hears no server: the time is not before `issued`, nor before what earlier runs have seen. */
  resume(kept: Times, issued: number): void {
    this.#set(this.#times, 0); // a newer license may have set the kept time back
    this.#set(this.#times, Math.max(this.now(), issued, sinceSeen(kept, this.boot()) - BOOT_STEP_MS));
  }

  #set(times: Times, floor: number): void {
    [this.#times, this.#floor, this.#since, this.#sinceBoot] = [times, floor, this.running(), this.boot()];
  }

  /** The program's clock may stand while the device sleeps. */
  #bound = (): number => this.#floor + Math.max(this.running() - this.#since, this.boot() - this.#sinceBoot - BOOT_STEP_MS);

  /**
   * Milliseconds by the server's clock. Where the device's own clock can't carry that on, it is what the wall clock has moved
   * since the server was heard, but never behind the bound.
   */
  now(): number {
    if (this.#told) return Math.floor(this.#bound());
    const { heard, wall } = this.#times;
    return Math.floor(Math.max(this.#bound(), heard === 0 ? this.wall() : heard + this.wall() - wall));
  }

  /** The number of the present slot. */
  slot = (): number => Math.floor(this.now() / SLOT_MS);
}
