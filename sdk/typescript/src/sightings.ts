/** Codes that were read a moment ago: a camera sees the same barcode in many frames. Only hashes are kept. */

import { sha256 } from "@noble/hashes/sha2.js";
import { concat, hex, number, utf8 } from "./bytes.js";
import { CODE_REPEAT_MS } from "./timing.js";

const CODES_MAX = 4_096;

function keyOf(module: string, code: string | Uint8Array): string {
  if (typeof code !== "string" && !ArrayBuffer.isView(code)) throw new TypeError("a code is a string or a Uint8Array");
  const name = utf8(module);
  return hex(sha256(concat(number(name.length), name, typeof code === "string" ? utf8(code) : code)).subarray(0, 16));
}

export class Sightings {
  /** When each code was seen last; the oldest comes first. */
  readonly #seen = new Map<string, number>();
  readonly #adding = new Map<string, Promise<void>>();

  /** @param running milliseconds that only grow */
  constructor(readonly running: () => number = () => performance.now()) {}

  /** Calls `add` and returns true, unless the code is a repeat. If `add` fails, the code was not seen. */
  async count(module: string, code: string | Uint8Array, add: () => Promise<void>): Promise<boolean> {
    const [key, now] = [keyOf(module, code), this.running()];
    while (this.#adding.has(key)) await this.#adding.get(key)?.catch(() => undefined);
    const repeat = now - (this.#seen.get(key) ?? -Infinity) < CODE_REPEAT_MS;
    if (!repeat) {
      const adding = add().then(() => this.#see(key)).finally(() => this.#adding.delete(key));
      this.#adding.set(key, adding);
      await adding;
    } else this.#see(key);
    return !repeat;
  }

  #see(key: string): void {
    this.#seen.delete(key);
    this.#seen.set(key, this.running());
    if (this.#seen.size > CODES_MAX) this.#seen.delete(this.#seen.keys().next().value as string);
  }
}
