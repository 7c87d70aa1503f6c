/** The person who has a seat on any machine [USER-1]. The same functions are in protocol/user.go. */

import { sha256 } from "@noble/hashes/sha2.js";
import { type Bytes, concat, Reader, utf8 } from "./bytes.js";
import { isDeviceLicense } from "./devicelicense.js";
import { parseLicenseKey } from "./licensekey.js";

const [NAME_MAX, LABEL_MAX] = [64, 100];

/** Whose state it is. */
export interface User {
  name: string;
  /** The client UUID that the device has without a user. */
  device: Bytes;
}

/** Whether servers keep a text as a label. */
export const isLabel = (text: string, most = LABEL_MAX): boolean =>
  utf8(text).length <= most && !/[^ -~\u00a0-\uffff]/.test(text);

/** The form in which names are compared: without spaces at the ends, and with A to Z in lower case. */
export function userName(given: string): string {
  const name = given.replace(/^ +| +$/g, "").replace(/[A-Z]/g, (letter) => letter.toLowerCase());
  if (!name || !isLabel(name, NAME_MAX)) throw new RangeError("a user's name has 1 to 64 bytes, on one line");
  return name;
}

/** 8 bytes of a hash of organization and name, 4 of a hash of the organization, and "user". */
export function userUuid(organization: string, name: string): Bytes {
  const hash = (text: string, size: number) => sha256(utf8(`muster ${text}`)).slice(0, size);
  const uuid = concat(
    hash(`user v1\0${organization}\0${userName(name)}`, 8), hash(`organization v1\0${organization}`, 4), utf8("user"),
  );
  uuid[6] = ((uuid[6] as number) & 0x0f) | 0x80; // version and variant of RFC 9562
  uuid[8] = ((uuid[8] as number) & 0x3f) | 0x80;
  return uuid;
}

/** The user that options name. Under a device license there is none. */
export function userIn(options: { licenseKey: string; namedUser?: string }): { name: string; uuid: Bytes } | undefined {
  const name = options.namedUser && userName(options.namedUser);
  if (!name || isDeviceLicense(options.licenseKey)) return undefined;
  return { name, uuid: userUuid(parseLicenseKey(options.licenseKey).organization, name) };
}

/** Tells the machines of a user apart: by the mark to bind, or without one by the device's own client UUID. */
export const userMachine = (user: Bytes, device: Bytes, mark: bigint): bigint =>
  mark || new Reader(sha256(concat(utf8("muster user machine v1\0"), user, device))).big(8) | 0x0001_0001_0001_0001n;

/** The label of a device with a user, such as anna@laptop. It is cut between two characters. */
export function userLabel(name: string, label: string): string {
  const letters = [...(label ? `${name}@${label}` : name)];
  while (utf8(letters.join("")).length > LABEL_MAX) letters.pop();
  return letters.join("");
}
