/** The license key: one word that names project, password and servers (docs/internals/PROTOCOL.md, section 3). */

import { findCode } from "./activationcode.js";
import { type Bytes, Reader } from "./bytes.js";
import { MusterError } from "./errors.js";
import { CODE_NEEDS_PORTAL } from "./sentences.js";
import { findWord, isNewer, lettersOf } from "./word.js";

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

const TRANSPORTS = ["unknown", "tcp", "udp", "https", "http"] as const;

/** Finds a license key in a text, and takes it apart. Errors never hold the password. */
export function parseLicenseKey(word: string): LicenseKey {
  if (!word) { // a setting that is not there
    const remedy = "ask the operator of the license server for a license key, or the vendor for a device license";
    throw broken("the license key or device license is missing", remedy);
  }
  const found = findWord(word);
  if (!found && findCode(word)) throw broken(CODE_NEEDS_PORTAL, "call start with the option portal");
  if (!found && isNewer(word)) throw broken("the license key is of a later version", "update the application");
  if (found ? found.alone : !lettersOf(word).includes("muster1")) throw broken("this is no license key");
  try {
    return readKey(new Reader(found?.body ?? new Uint8Array(0)));
  } catch (cause) {
    if (cause instanceof MusterError) throw cause;
    throw broken("the license key is damaged");
  }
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
