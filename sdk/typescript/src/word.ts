/** Finds a license key or a device license in a pasted text (docs/internals/PROTOCOL.md, section 3). */

import { type Bytes, crc32, equal, Reader } from "./bytes.js";
import { MusterError } from "./errors.js";

export interface Word {
  /** It is a device license, and no license key. */
  alone: boolean;
  /** The bytes before the checksum. */
  body: Bytes;
}

const CHARACTERS_MAX = 256 << 10;
/** How often a text may have been escaped. */
const SCANNERS_MAX = 3;
const BASE32 = "abcdefghijklmnopqrstuvwxyz234567";
/** Those of links, quoted-printable mail, HTML, JSON and terminals. The group is the number of a character. */
const ESCAPE =
  /(?:[%=]|\\u00)([\da-f]{2})|=\r?\n|<\/?(?:w?br|p|div|span|font|b|i|code|pre)\b[^<>]*>|&#?[\da-z]{2,8};|\\[nrt]|\\u[\da-f]{4}|\[[\d;]+m/gi;

export const lettersOf = (text: string): string => text.replace(/[^A-Za-z\d]/g, "").toLowerCase();

/** Whether a text has no word of this version, and one of a later version. */
export const isNewer = (text: string): boolean =>
  !/muster(device)?1/.test(lettersOf(text)) && /\bmuster(device)?[2-9][a-z2-7]/i.test(text);

/** Undefined if no word is intact. Two different ones are an error. */
export function findWord(pasted: string): Word | undefined {
  if (pasted.length > CHARACTERS_MAX) throw notOne("is longer than 256 KiB");
  let one: Word | undefined;
  for (const text of readingsOf(pasted)) {
    const parts = lettersOf(text).split(/muster(device)?1/);
    for (let i = 1; i < parts.length; i += 2) {
      const body = checkedStart(parts[i + 1] as string);
      if (body.length === 0) continue;
      if (one && !equal(one.body, body)) throw notOne("has two different ones");
      one = { alone: !!parts[i], body };
    }
  }
  return one;
}

/** A text as it is, and without each further layer of escapes. */
export function readingsOf(text: string, layers = SCANNERS_MAX): string[] {
  const plain = text.replace(ESCAPE, (_, hex?: string) => (hex ? String.fromCharCode(Number.parseInt(hex, 16)) : "\n"));
  return layers === 0 || plain === text ? [text] : [text, ...readingsOf(plain, layers - 1)];
}

const notOne = (what: string): MusterError =>
  new MusterError("license-key", `the text of the license key ${what}`, "copy the license key alone");

/** Decodes base32 as far as it goes, and returns the longest start that is followed by its checksum. */
function checkedStart(letters: string): Bytes {
  const bytes = base32(letters.split(/[0189]/, 1)[0] as string);
  let [sum, longest] = [0, 0];
  for (let size = 1; size + 4 <= bytes.length; size++) {
    sum = crc32(bytes.subarray(size - 1, size), sum);
    if (sum === new Reader(bytes.subarray(size)).u32()) longest = size;
  }
  return bytes.subarray(0, longest);
}

function base32(letters: string): Bytes {
  const bytes = new Uint8Array(Math.floor((letters.length * 5) / 8));
  let [bits, value, at] = [0, 0, 0];
  for (const letter of letters) {
    value = ((value << 5) | BASE32.indexOf(letter)) & 0xfff;
    bits += 5;
    if (bits < 8) continue;
    bits -= 8;
    bytes[at++] = value >> bits;
  }
  return bytes;
}
