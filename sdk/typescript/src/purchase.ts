/** From a pasted text to a hosted license: the activation code is found, exchanged for a key, and kept [HOST-4]. */

import { sha256 } from "@noble/hashes/sha2.js";
import { findCode } from "./activationcode.js";
import { buyerError } from "./buyer.js";
import { hex, utf8 } from "./bytes.js";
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

/** The place of the purchase for one product and portal. */
export class Keeper {
  readonly #name: string;

  constructor(readonly shelf: Shelf, product: string, portal: string) {
    this.#name = `activation-${hex(sha256(utf8(`${product}\0${portal}`))).slice(0, 16)}.json`;
  }

  /** A text that is damaged is none. It throws if the storage can't be read: the code may be there later. */
  async read(): Promise<Purchase | undefined> {
    const text = await this.shelf.getItem(this.#name);
    try {
      const kept: Purchase = JSON.parse(text as string);
      parseLicenseKey(kept.licenseKey);
      return findCode(kept.code) && kept.page ? kept : undefined;
    } catch {
      return undefined;
    }
  }

  async write(purchase: Purchase): Promise<void> {
    await this.shelf.setItem(this.#name, JSON.stringify(purchase));
  }
}

/**
 * The license of the code in a text, or of the kept code if the text is empty. Undefined without a portal, and if the
 * text is a license key or a device license.
 */
export async function findHosted(
  text: string,
  product: string,
  shelf: Shelf,
  { portal: address, fetch, signal }: Pick<StartOptions, "portal" | "fetch" | "signal">,
): Promise<Hosted | undefined> {
  const portal = address ? new Portal(address, fetch) : undefined;
  if (!portal || findWord(text)) return undefined;
  const code = findCode(text);
  if (!code && KEY.test(text)) return undefined;
  if (!code && text.trim()) throw buyerError("bad-code", CODE_MISTYPED, CODE_MISTYPED_REMEDY(portal.address));
  const keeper = new Keeper(shelf, product, portal.address);
  const kept = await keeper.read().catch((error: unknown) => (code ? undefined : Promise.reject(error)));
  if (kept && (!code || code === kept.code)) return new Hosted(portal, keeper, kept);
  if (!code) throw buyerError("bad-code", CODE_MISSING, CODE_MISSING_REMEDY);
  const began = performance.now();
  const { purchase, error } = await portal.ask(code, { timeout: CALL_TIMEOUT_MS, patient: true, signal });
  if (!purchase) throw error;
  return new Hosted(portal, keeper, purchase, performance.now() - began);
}
