/** Checks uses against the grant, and writes them into the state. */

import type { Device } from "./device.js";
import { MusterError } from "./errors.js";
import { creditUsed, noGrant } from "./reason.js";
import { COUNT_MAX, count, freeze, left } from "./state.js";

/** Uses of one module of an item, by their numbers in reports. */
export interface Uses {
  item: number;
  module: number;
  count: number;
  /** The license has a credit: no more than is left may be counted. */
  limited: boolean;
}

export class Counter {
  #waiting: { uses: Uses; counted: boolean }[] = [];
  #batch: Promise<void> | undefined;
  #written: Promise<void> = Promise.resolve();

  constructor(readonly device: Device, readonly changed: () => void) {}

  /** Throws if the uses can't be counted under the grant. */
  check(module: string, uses: number): Uses {
    const { grant, license } = this.device;
    if (!Number.isInteger(uses) || uses < 1 || uses > COUNT_MAX) {
      throw new RangeError(`${uses} uses: it is a whole number from 1 on`);
    }
    if (!grant) throw noGrant(license.lost === true);
    const ordinal = module === "" || Object.keys(grant.modules).length === 0 ? 0 : grant.modules[module];
    if (typeof ordinal !== "number") {
      throw new MusterError("module", `the grant has no module ${module}`, "name one of its modules", grant.item);
    }
    return { item: license.item, module: ordinal, count: uses, limited: grant.credit > 0 };
  }

  /** Stores uses durably. What is added while the disk is busy is written together. */
  async store(uses: Uses): Promise<void> {
    const entry = { uses, counted: false };
    this.#waiting.push(entry);
    this.#batch ??= this.#written = this.idle().then(() => this.#write());
    await this.#batch;
    if (!entry.counted) throw creditUsed(this.device.grant?.item ?? "");
  }

  /** Waits for the writes that have begun. */
  idle(): Promise<void> {
    return this.#written.catch(() => undefined);
  }

  async #write(): Promise<void> {
    const entries = this.#waiting;
    [this.#waiting, this.#batch] = [[], undefined];
    const slot = this.device.clock.slot();
    await this.device.update((s) => {
      for (const entry of entries) {
        const { uses } = entry;
        entry.counted = !uses.limited || uses.count <= left(s, uses.item);
        if (entry.counted) count(s, uses.item, slot, uses.module, uses.count);
      }
      if (this.device.inStep && s.changes.length === 0) freeze(s); // a page may leave right after its first use
    });
    this.changed();
  }
}
