/** Bytes in and out of the layouts of docs/internals/PROTOCOL.md: big-endian, lengths before what they measure. */

export type Bytes = Uint8Array<ArrayBuffer>;

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

export const utf8 = (text: string): Bytes => encoder.encode(text) as Bytes;
export const text = (bytes: Uint8Array): string => decoder.decode(bytes);

export function concat(...parts: ArrayLike<number>[]): Bytes {
  const all = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    all.set(part, at);
    at += part.length;
  }
  return all;
}

export function equal(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, i) => byte === b[i]);
}

export const hex = (bytes: Uint8Array): string => Array.from(bytes, (b) => b.toString(16).padStart(2, "0")).join("");

/** An unsigned number in `size` bytes, 4 if left out. */
export function number(value: number | bigint, size = 4): Bytes {
  const bytes = new Uint8Array(size);
  for (let rest = BigInt(value), i = size - 1; i >= 0; i--, rest >>= 8n) bytes[i] = Number(rest & 255n);
  return bytes;
}

/** CRC-32 as in zlib. */
export function crc32(bytes: Uint8Array, before = 0): number {
  let crc = ~before;
  for (const byte of bytes) {
    crc ^= byte;
    for (let i = 0; i < 8; i++) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
  }
  return ~crc >>> 0;
}

/** Fresh bytes of a cryptographic generator; pages without WebCrypto have it too. */
export const random = (size: number): Bytes => crypto.getRandomValues(new Uint8Array(size));

/** A random u32. */
export const random32 = (): number => new DataView(random(4).buffer).getUint32(0);

/** Reads a layout from its first byte to its last. Every method throws when the bytes end too early. */
export class Reader {
  #at = 0;
  readonly #bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  bytes(size: number): Bytes {
    if (size > this.#bytes.length - this.#at) throw new Error("the bytes end too early");
    return this.#bytes.slice(this.#at, (this.#at += size)) as Bytes;
  }
  big(size: number): bigint {
    return this.bytes(size).reduce((value, byte) => (value << 8n) | BigInt(byte), 0n);
  }
  u8 = (): number => Number(this.big(1));
  u16 = (): number => Number(this.big(2));
  u32 = (): number => Number(this.big(4));

  /** A u64 that is a time or an amount. What no number holds exactly is an error. */
  u64(): number {
    const value = this.big(8);
    if (value > BigInt(Number.MAX_SAFE_INTEGER)) throw new Error("a number is too large");
    return Number(value);
  }
  string8 = (): string => text(this.bytes(this.u8()));
  list8<T>(entry: () => T): T[] {
    return Array.from({ length: this.u8() }, entry);
  }

  /** Throws when something is left over. */
  end(): void {
    if (this.#at < this.#bytes.length) throw new Error("there are bytes left over");
  }
}
