/** The license key: one word that names project, password and servers (docs/internals/PROTOCOL.md, section 3). */

import { type Bytes, crc32, Reader } from "./bytes.js";
import { MusterError } from "./errors.js";

export interface Address {
  transport: "tcp" | "udp" | "https" | "http" | "unknown";
  standby: boolean;
  /** host:port, and the path behind it where there is one. */
  hostPort: string;
  /** X25519 public key of the server at this address. */
  handshakeKey: Bytes;
}

export interface LicenseKey {
  /** Empty for the organization's default project. */
  project: string;
  organization: string;
  password: string;
  addresses: Address[];
}

const HEAD = "muster1";
const TRANSPORTS = ["unknown", "tcp", "udp", "https", "http"] as const;

/** Takes a license key apart, however it was copied. Errors never hold the password. */
export function parseLicenseKey(word: string): LicenseKey {
  if (!word) { // a setting that is not there
    const remedy = "ask the operator of the license server for a license key, or the vendor for a device license";
    throw broken("the license key or device license is missing", remedy);
  }
  const letters = lettersOf(word);
  if (!letters.startsWith(HEAD)) {
    throw /^muster[0-9]/.test(letters)
      ? broken("the license key is of a later version", "update the application")
      : broken("this is no license key");
  }
  try {
    return readKey(new Reader(checkedBytes(letters.slice(HEAD.length))));
  } catch (cause) {
    if (cause instanceof MusterError) throw cause;
    throw broken("the license key is damaged");
  }
}

/** A word without what copying may have added to it. */
export const lettersOf = (word: string): string => word.toLowerCase().replace(/[^a-z0-9]/g, "");

/** Decodes base32 that ends with a checksum, and returns the bytes before that. */
export function checkedBytes(letters: string): Bytes {
  const bytes = base32(letters);
  const body = bytes.subarray(0, -4);
  if (new Reader(bytes.subarray(-4)).u32() !== crc32(body)) throw new Error("the checksum is wrong");
  return body;
}

function broken(what: string, remedy = "copy the license key again, whole"): MusterError {
  return new MusterError("license-key", what, remedy);
}

function readKey(r: Reader): LicenseKey {
  const flags = r.u8();
  if (flags > 1) throw broken("the license key is of a later version", "update the application");
  const [project, organization] = [r.string8(), r.string8()];
  const password = flags & 1 ? r.string8() : "";
  const keys = r.list8(() => r.bytes(32));
  const addresses = r.list8((): Address => {
    const transport = r.u8();
    const handshakeKey = keys[r.u8()];
    if (!handshakeKey) throw new Error("an address without a key");
    const name = TRANSPORTS[transport & 0x7f] ?? "unknown";
    return { transport: name, standby: transport >= 0x80, hostPort: r.string8(), handshakeKey };
  });
  r.end();
  return { project, organization, password, addresses };
}

function base32(letters: string): Bytes {
  const bytes = new Uint8Array(Math.floor((letters.length * 5) / 8));
  let [bits, value, at] = [0, 0, 0];
  for (const letter of letters) {
    const five = "abcdefghijklmnopqrstuvwxyz234567".indexOf(letter);
    if (five < 0) throw new Error("a character is not base32");
    value = ((value << 5) | five) & 0xfff;
    bits += 5;
    if (bits >= 8) bytes[at++] = value >> (bits -= 8);
  }
  return bytes;
}
