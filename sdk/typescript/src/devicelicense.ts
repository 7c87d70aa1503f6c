/** The two texts of a device without a server: its code, and the license that is issued for the code [ALONE-1]. */

import { type Bytes, concat, crc32, number, Reader, utf8 } from "./bytes.js";
import { MusterError } from "./errors.js";
import { parseLicenseKey } from "./licensekey.js";
import { machineToBind, markOfParts } from "./machine.js";
import { findWord, isNewer, lettersOf } from "./word.js";

const CROCKFORD = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";

/** Whose state it is. Folders and stored states are named by this. */
export interface Owner {
  organization: string;
  project: string;
}

/** The owner of all device licenses. No project has this id. */
export const NO_PROJECT: Owner = { organization: "", project: "device license" };

/** The owner that a license key or a device license names. */
export const ownerOf = (key: string): Owner => (isDeviceLicense(key) ? NO_PROJECT : parseLicenseKey(key));

export interface DeviceLicense {
  proof: Bytes;
  /** As it was signed. */
  grant: Bytes;
}

/** Whether a text is meant as a device license. It may be damaged, or of a later version. */
export const isDeviceLicense = (text: string): boolean =>
  findWord(text ?? "")?.alone ?? /^musterdevice|musterdevice[1-9]/.test(lettersOf(text ?? ""));

/** Takes a device license apart, however it was copied. It verifies nothing but the checksum. */
export function parseDeviceLicense(text: string): DeviceLicense {
  const found = findWord(text);
  if (!found && isNewer(text)) {
    throw new MusterError("license-key", "the device license is of a later version", "update the application");
  }
  try {
    if (!found?.alone) throw new Error("the checksum is wrong");
    const r = new Reader(found.body);
    const license = { proof: r.bytes(r.u16()), grant: r.bytes(r.u16()) };
    r.end();
    return license;
  } catch (cause) {
    const remedy = "copy the device license again, whole";
    throw new MusterError("license-key", "the device license is damaged", remedy, "", { cause });
  }
}

/** The client UUID that a device license names, unverified; undefined for a license key. */
export const namedDevice = (key: string): Bytes | undefined =>
  isDeviceLicense(key) ? parseDeviceLicense(key).grant.slice(3, 19) : undefined; // behind a length and a version

/** The code of a client UUID and a machine's mark: nine groups of five characters. */
export function encodeDeviceCode(uuid: Bytes, mark: bigint): string {
  const body = concat(uuid, number(mark, 8));
  const checksum = number(crc32(concat(utf8("muster device code 1\0"), body)));
  const bits = new Reader(concat(body, checksum)).big(28) << 1n;
  const digits = Array.from({ length: 45 }, (_, i) => CROCKFORD[Number((bits >> BigInt(5 * (44 - i))) & 31n)]);
  return digits.join("").replace(/.{5}(?=.)/g, "$&-");
}

/** The code of a device, from the parts of its machine and the mark that its grant is bound to. */
export const deviceCodeOf = (uuid: Bytes, parts: string[][], known?: bigint): string =>
  encodeDeviceCode(uuid, machineToBind(markOfParts(uuid, parts, known)));
