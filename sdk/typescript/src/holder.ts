/** What a device with a license key and one with a device license have in common: a state, a clock and a grant. */

import type { Bytes } from "./bytes.js";
import type { ServerClock } from "./clock.js";
import type { Uses } from "./counter.js";
import { deviceCodeOf, encodeDeviceCode } from "./devicelicense.js";
import type { MusterError } from "./errors.js";
import type { Grant } from "./grant.js";
import { machineToBind, markOfParts, sameMachine } from "./machine.js";
import type { Use } from "./messages.js";
import type { Platform, Store } from "./platform.js";
import type { State, Times } from "./state.js";

export interface Setup extends Pick<Platform, "board" | "twins" | "processName" | "sharedUuid" | "machine"> {
  store: Store;
  state: State;
  clock: ServerClock;
  vendorKeys: Bytes[];
  use: Use;
  /** The license may move to another host. */
  mayMove?: boolean;
  /** It only sends what others have left. */
  ofOthers?: boolean;
  /** A page sends its changes when it closes, and can't note that. */
  isPage?: boolean;
}

export abstract class Holder {
  readonly store: Store;
  readonly clock: ServerClock;
  readonly vendorKeys: Bytes[];
  readonly use: Use;
  readonly #parts: string[][];
  /** Mark of this machine. */
  machine: bigint;
  /** As this program saw it last. */
  state: State;
  /** Of the grant of a license server. */
  proof: Bytes | undefined;
  /** Verified. */
  grant: Grant | undefined;
  /** Why there is no grant, where the device has one that it can't use. */
  fault: MusterError | undefined;

  constructor({ store, state, clock, vendorKeys, use, machine }: Setup) {
    [this.store, this.state, this.clock, this.vendorKeys] = [store, state, clock, vendorKeys];
    [this.use, this.#parts, this.machine] = [use, machine, markOfParts(state.uuid, machine)];
    this.#sync(state);
  }

  get deviceCode(): string {
    const { uuid, user } = this.state; // a device license is for the device, whoever works there
    return user ? deviceCodeOf(user.device, this.#parts) : encodeDeviceCode(uuid, machineToBind(this.machine));
  }

  /** Marks this machine by the disk and the network card that a grant is bound to, while it has them. */
  protected findParts({ machine }: Grant): void {
    if (machine !== 0n) this.machine = markOfParts(this.state.uuid, this.#parts, machine);
  }

  /** Whether the mark of another client UUID is that of this machine. */
  protected hasMark(uuid: Bytes, mark: bigint): boolean {
    return mark !== 0n && sameMachine(mark, markOfParts(uuid, this.#parts, mark));
  }

  /** The grant as it was signed; empty if there is none. */
  abstract get signed(): Bytes;
  /** The number of the grant's item. */
  abstract get item(): number;
  /** How much may be counted now; Infinity where the license does not limit that. */
  abstract get left(): number;
  /** Uses that are left of the quota, where that is known. */
  abstract get remaining(): number | undefined;

  /** Goes by a state, and verifies the grant if that is another one. */
  abstract adopt(state: State): Promise<void>;
  /** Counts in a state, and says of each entry whether it was within the limit. */
  abstract count(state: State, entries: Uses[]): boolean[];

  protected storeTime(s: State): void {
    s.clock = this.#sync(s);
  }

  /** In a folder of several machines, a stored boot clock says nothing: it may be another machine's. */
  #sync({ clock, machines = [] }: State): Times {
    const boot = this.clock.boot();
    return this.clock.sync(machines.length > 1 ? { ...clock, boot, seenBoot: boot } : clock);
  }

  /** Changes the stored state, in step with all other tabs, and uses it from then on. */
  async update<T>(change: (state: State) => T, lax = false): Promise<T> {
    const [result, state] = await this.store.update((s) => {
      this.storeTime(s);
      return [change(s), s] as const;
    }, lax);
    await this.adopt(state);
    return result;
  }

  /**
   * Keeps the time, so that the next run does not go back behind it [CLI-11], if the kept one is at least so many
   * milliseconds behind. Without a grant it does not matter, and a full disk is no reason to stop.
   */
  async keepTime(step: number): Promise<void> {
    if (this.signed.length === 0 || this.clock.now() < this.state.clock.seen + step) return;
    await this.update(() => undefined, true).catch(() => undefined);
  }
}
