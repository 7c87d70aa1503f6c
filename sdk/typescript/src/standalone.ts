/** A device under a device license. It verifies the license and counts its uses, without any server [ALONE-3]. */

import { type Bytes, equal } from "./bytes.js";
import type { Uses } from "./counter.js";
import type { DeviceLicense } from "./devicelicense.js";
import { MusterError } from "./errors.js";
import { type Licensed, verifyForAnyDevice } from "./grant.js";
import { Holder, type Setup } from "./holder.js";
import { adoptLicense, isNewerLicense, leapTo } from "./leaps.js";
import { machineToBind, sameMachine } from "./machine.js";
import type { Use } from "./messages.js";
import { factsUnreadable } from "./reason.js";
import { OTHER_DIRECTORY } from "./sentences.js";
import type { State } from "./state.js";

/** Verifies a device license for an application, on whichever device. It throws a MusterError. */
async function verifyDeviceLicense(license: DeviceLicense, vendorKeys: Bytes[], use: Use): Promise<Licensed> {
  try {
    const licensed = await verifyForAnyDevice(license.grant, license.proof, vendorKeys, use);
    if (!licensed.grant.deviceLicense) throw new Error("it holds the grant of a license server");
    return licensed;
  } catch (cause) {
    throw cause instanceof MusterError ? cause : notGenuine(cause as Error);
  }
}

export function notGenuine(cause: Error): MusterError {
  const what = `the device license is not valid for this application: ${cause.message}`;
  return new MusterError("not-genuine", what, "ask the vendor for a device license for it", "", { cause });
}

export class Standalone extends Holder {
  readonly #license: DeviceLicense;
  #serial = 0;
  /** When the state's newest license was issued, as this program found it. */
  #newest: number | undefined;

  constructor(setup: Setup, license: DeviceLicense) {
    super(setup);
    this.#license = license;
  }

  get signed(): Bytes {
    return this.grant ? this.#license.grant : new Uint8Array(0);
  }

  get item(): number {
    return this.#serial;
  }

  get left(): number {
    return this.#leftIn(this.state);
  }

  get remaining(): number | undefined {
    return this.grant?.credit ? this.left : undefined;
  }

  async adopt(state: State): Promise<void> {
    this.state = state;
    if (this.grant || this.fault) return;
    try {
      const licensed = await verifyDeviceLicense(this.#license, this.vendorKeys, this.use);
      this.#checkDevice(licensed);
      await this.#accept(licensed);
    } catch (error) {
      this.fault = error as MusterError;
    }
  }

  /** A license without a mark would hold on every copy of the state, so a machine that has a mark refuses it. */
  #checkDevice({ grant, uuid }: Licensed): void {
    const own = equal(uuid, this.state.uuid);
    if (own) this.findParts(grant);
    const here = grant.machine === 0n ? machineToBind(this.machine) === 0n : sameMachine(grant.machine, this.machine);
    if (here && own) return;
    const why = this.hasMark(uuid, grant.machine) ? ` (${OTHER_DIRECTORY})` : "";
    const what = `the device license is for another device${why}; this one has the code ${this.deviceCode}`;
    const unreadable = own ? factsUnreadable(grant, this.machine) : undefined;
    throw unreadable ?? new MusterError("copied", what, `${why && "restore the directory, or "}get a device license for this code`, grant.item);
  }

  async #accept({ grant, serial }: Licensed): Promise<void> {
    const taken = { license: grant.item.split("/")[0] as string, serial, issued: grant.issued.getTime() };
    if (isNewerLicense(this.state, taken)) { // an application also starts on a full disk
      await this.store.update((s) => adoptLicense(s, taken)).then(() => adoptLicense(this.state, taken), () => undefined);
    }
    [this.grant, this.#serial, this.#newest] = [grant, serial, this.state.leaps?.issued];
    this.clock.resume(this.state.clock, taken.issued);
  }

  /** A program whose time a newer license has taken back does not bring it again. */
  protected override storeTime(s: State): void {
    const times = this.clock.sync(s.clock);
    const leap = leapTo(s, times.seen);
    if (leap > 0 && s.leaps?.issued !== this.#newest) return;
    s.clock = times;
    if (s.leaps) s.leaps.sum += leap;
  }

  /** Tells this license from all others that the device has had. */
  get #name(): string {
    return `${this.grant?.item} ${this.#serial} ${this.grant?.issued.getTime()}`;
  }

  #leftIn({ spent = [], spentUntil }: State): number {
    if (this.grant?.credit === 0) return Infinity;
    if (!this.grant || !this.store.keeps) return 0; // without a store, each visit would have all uses again
    if (spentUntil && this.grant.issued.getTime() <= spentUntil) return 0;
    return Math.max(0, this.grant.credit - (spent.find(({ name }) => name === this.#name)?.uses ?? 0));
  }

  count(s: State, entries: Uses[]): boolean[] {
    return entries.map(({ count }) => count <= this.#leftIn(s) && this.#spend(s, count));
  }

  /** The counts of other licenses stay until those end: going back to one gains nothing. */
  #spend(s: State, count: number): true {
    const [name, all] = [this.#name, s.spent ?? []];
    const uses = count + (all.find((spent) => spent.name === name)?.uses ?? 0);
    const others = all.filter((spent) => spent.name !== name && spent.until > s.clock.seen - (s.leaps?.sum ?? 0));
    s.spent = [...others, { name, uses, until: this.grant?.activeUntil.getTime() ?? 0 }];
    return true;
  }
}

/** The error of a call that needs a license server. */
export const needsServer = (call: string): MusterError =>
  new MusterError("device-license", `a device license has no seat to ${call}: it holds until its end`,
    "use a license key of a license server for that");
