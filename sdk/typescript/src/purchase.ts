/** From a pasted text to a hosted license: the activation code is found, exchanged for a key, and kept [HOST-4]. */

import { sha256 } from "@noble/hashes/sha2.js";
import { findCode } from "./activationcode.js";
import { buyerError } from "./buyer.js";
import { hex, utf8 } from "./bytes.js";
import { parseVendorKeys } from "./grant.js";
import { Hosted } from "./hosted.js";
import { parseLicenseKey } from "./licensekey.js";
import { Portal, type Purchase } from "./portal.js";
import { CODE_MISSING, CODE_MISSING_REMEDY, CODE_MISTYPED, CODE_MISTYPED_REMEDY } from "./sentences.js";
import type { StartOptions } from "./start.js";
import { CALL_TIMEOUT_MS } from "./timing.js";
import { findWord } from "./word.js";

/**
 * Where a platform keeps small texts by name. `getItem` gives no text for a name that is missing. `setItem` does not
 * throw: work goes on without the text.
 */
export interface Shelf {
  getItem(name: string): unknown;
  setItem(name: string, text: string): unknown;
}

/** The start of a license key or a device license, also of a damaged one. */
const KEY = /muster(device)?\d[a-z2-7]{12}/i;

/** What the user has entered last. */
interface LastEntry {
  /** An activation code is in the purchase of this portal. */
  portal?: string;
  /** The text with a license key or a device license; missing after a code. */
  licenseKey?: string;
}

/** The place of the purchase for one product and portal, and of the last entry. */
export class Keeper {
  /** The last entry is kept for each vendor key, and for the portal: an update may change either of them. */
  readonly #entries: string[];

  constructor(readonly shelf: Shelf, readonly product: string, readonly portal: string, vendorKey: string | string[]) {
    const owners = [...[vendorKey || []].flat().flatMap(parseVendorKeys).map(hex), portal];
    this.#entries = owners.map((owner) => this.#name("entered", owner));
  }

  #name(kind: string, owner: string): string {
    return `${kind}-${hex(sha256(utf8(`${this.product}\0${owner}`))).slice(0, 16)}.json`;
  }

  /** An entry that is missing, damaged or unreadable is empty. */
  async #entry(name: string): Promise<LastEntry> {
    try {
      return { ...JSON.parse((await this.shelf.getItem(name)) as string) };
    } catch {
      return {};
    }
  }

  async readEntry(): Promise<LastEntry> {
    return (await Promise.all(this.#entries.map((name) => this.#entry(name)))).find(({ portal }) => portal) ?? {};
  }

  /** Throws if the storage can't be read: the last entry may be there later. */
  async checkEntries(): Promise<void> {
    for (const name of this.#entries) await this.shelf.getItem(name);
  }

  async writeEntry(licenseKey?: string): Promise<void> {
    const text = JSON.stringify({ portal: this.portal, licenseKey });
    for (const name of this.#entries) {
      if (JSON.stringify(await this.#entry(name)) !== text) await this.shelf.setItem(name, text);
    }
  }

  /** A text that is damaged is none. It throws if the storage can't be read: the code may be there later. */
  async read(portal = this.portal): Promise<Purchase | undefined> {
    const text = await this.shelf.getItem(this.#name("activation", portal));
    try {
      const kept: Purchase = JSON.parse(text as string);
      parseLicenseKey(kept.licenseKey);
      kept.page = kept.page.replace(`${portal}/c/`, `${this.portal}/c/`);
      return findCode(kept.code) && kept.page ? kept : undefined;
    } catch {
      return undefined;
    }
  }

  async write(purchase: Purchase): Promise<void> {
    await this.shelf.setItem(this.#name("activation", this.portal), JSON.stringify(purchase));
  }
}

/**
 * The license that a text stands for. With a portal, it may have an activation code, or be empty for the last entry.
 * `keeper` is missing without a portal, and `hosted` without a code.
 */
export async function findLicense(
  entered: string,
  vendorKey: string | string[],
  product: string,
  shelf: Shelf,
  { portal: address, fetch, signal }: Pick<StartOptions, "portal" | "fetch" | "signal">,
): Promise<{ licenseKey: string; keeper?: Keeper; hosted?: Hosted }> {
  if (!address) return { licenseKey: entered };
  const portal = new Portal(address, fetch);
  const keeper = new Keeper(shelf, product, portal.address, vendorKey);
  const last = await keeper.readEntry();
  const text = entered?.trim() ? entered : (last.licenseKey ?? "");
  const hosted = await findHosted(text, portal, keeper, last, signal);
  return { licenseKey: hosted?.purchase.licenseKey ?? text, keeper, hosted };
}

/** The license of the code in a text, or of the kept code. Undefined for a license key or a device license. */
async function findHosted(text: string, portal: Portal, keeper: Keeper, last: LastEntry, signal?: AbortSignal) {
  if (findWord(text)) return undefined;
  const code = findCode(text);
  if (!code && KEY.test(text)) return undefined;
  if (!code && text) throw buyerError("bad-code", CODE_MISTYPED, CODE_MISTYPED_REMEDY(portal.address));
  const read = (at?: string) => keeper.read(at).catch((error: unknown) => (code ? undefined : Promise.reject(error)));
  const own = await read();
  const kept = own ?? (await read(last.portal));
  if (kept && (!code || code === kept.code)) return new Hosted(portal, keeper, kept, own ? undefined : 0);
  if (!code) {
    await keeper.checkEntries();
    throw buyerError("bad-code", CODE_MISSING, CODE_MISSING_REMEDY);
  }
  const began = performance.now();
  const { purchase, error } = await portal.ask(code, { timeout: CALL_TIMEOUT_MS, patient: true, signal });
  if (!purchase) throw error;
  return new Hosted(portal, keeper, purchase, performance.now() - began);
}
