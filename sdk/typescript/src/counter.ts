/** Checks uses against the grant, and writes them into the state. */

import type { Bytes } from "./bytes.js";
import { MusterError } from "./errors.js";
import type { Holder } from "./holder.js";
import { creditUsed } from "./reason.js";
import { COUNT_MAX, type State } from "./state.js";

/** Uses of one module of an item, by their numbers in reports. */
export interface Uses {
  item: number;
  module: number;
  count: number;
  /** The license has a credit: no more than is left may be counted. */
  limited: boolean;
  /** The name of the module. */
  name: string;
  /** Of the grant: it names the server whose numbers these are. */
  proof?: Bytes;
}

export class Counter {
  /** The uses that are being stored, each with the state that has counted it, if any. */
  readonly pending = new Map<Uses, State | undefined>();
  #waiting: { uses: Uses; counted: boolean }[] = [];
  #batch: Promise<void> | undefined;
  #written: Promise<void> = Promise.resolve();

  constructor(readonly device: Holder, readonly changed: () => void, readonly noGrant: () => unknown) {}

  /** Throws if the uses can't be counted under the grant. */
  check(module: string, uses: number): Uses {
    const { grant, item, proof } = this.device;
    if (!Number.isInteger(uses) || uses < 1 || uses > COUNT_MAX) {
      throw new RangeError(`${uses} uses: it is a whole number from 1 on`);
    }
    if (!grant) throw this.noGrant();
    const ordinal = module === "" || Object.keys(grant.modules).length === 0 ? 0 : grant.modules[module];
    if (typeof ordinal !== "number") {
      throw new MusterError("module", `the grant has no module ${module}`, "name one of its modules", grant.item);
    }
    return { item, module: ordinal, count: uses, limited: grant.credit > 0, name: module, proof };
  }

  /** Stores uses durably. What is added while the disk is busy is written together. */
  async store(uses: Uses): Promise<void> {
    const entry = { uses, counted: false };
    this.#waiting.push(entry);
    this.pending.set(uses, undefined);
    this.#batch ??= this.#written = this.idle().then(() => this.#write());
    await this.#batch.finally(() => this.pending.delete(uses));
    if (!entry.counted) throw creditUsed(this.device.grant, this.device.deviceCode, this.device.left);
  }

  /** Waits for the writes that have begun. */
  idle(): Promise<void> {
    return this.#written.catch(() => undefined);
  }

  async #write(): Promise<void> {
    const entries = this.#waiting;
    [this.#waiting, this.#batch] = [[], undefined];
    const counted = await this.device.update((s) => {
      for (const { uses } of entries) this.pending.set(uses, s);
      return this.device.count(s, entries.map(({ uses }) => uses));
    });
    for (const [i, entry] of entries.entries()) entry.counted = counted[i] === true;
    this.changed();
  }
}
