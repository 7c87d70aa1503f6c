/** Checks uses against the grant, and writes them into the state. */

import type { Bytes } from "./bytes.js";
import { MusterError } from "./errors.js";
import type { Grant } from "./grant.js";
import type { Holder } from "./holder.js";
import { creditUsed } from "./reason.js";
import { NO_MODULE_REMEDY } from "./sentences.js";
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

/** The number of a module in reports; undefined if the grant lacks the module. */
function ordinalOf({ modules }: Grant, module: string): number | undefined {
  const ordinal = module === "" || Object.keys(modules).length === 0 ? 0 : modules[module];
  return typeof ordinal === "number" ? ordinal : undefined;
}

/** The error for a module that a grant lacks; undefined if the grant has it. */
export function noModule(grant: Grant, module: string): MusterError | undefined {
  if (ordinalOf(grant, module) !== undefined) return undefined;
  return new MusterError("module", `the grant has no module ${module}`, NO_MODULE_REMEDY, grant.item);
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
    const ordinal = ordinalOf(grant, module);
    if (ordinal === undefined) throw noModule(grant, module);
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
