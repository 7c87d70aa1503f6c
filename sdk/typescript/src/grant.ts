/**
 * Grants, and how a device proves them with nothing but the vendor's public key (docs/internals/PROTOCOL.md, section
 * 10) [CLI-2].
 */

import { sha256 } from "@noble/hashes/sha2.js";
import { type Bytes, concat, equal, number, Reader, utf8 } from "./bytes.js";
import { signedBy } from "./curve.js";
import { DAY_MS, releaseDay } from "./days.js";
import { MusterError, refusal } from "./errors.js";
import { CHARGE_WAYS, type ChargeWay, type Use } from "./messages.js";

/** What the application may do, and until when. */
export interface Grant {
  project: string;
  /** `LicenseId/ItemId` */
  item: string;
  chargeWay: ChargeWay;
  /** The license has expired and serves a few days longer: time to renew it. */
  inGrace: boolean;
  /** Instances granted, of items that count them. */
  instances: number;
  /** By the server's clock. */
  issued: Date;
  /** The grant ends here. */
  activeUntil: Date;
  /** The license expires here; undefined for one without an end. */
  expires: Date | undefined;
  /** The days of grace end here. It is `expires` where there are none. */
  graceUntil: Date | undefined;
  /** The item's quota: scans, pages, devices or what else its charge way counts. */
  quota: number;
  /** Uses that the server sets aside for this device at most: it has no more before it reports them. 0: any number. */
  credit: number;
  /** Mark of the machine that it holds on, 0 for any. */
  machine: bigint;
  /** Ordinals by name. An item without modules allows every one and has none here. */
  modules: Record<string, number>;
  /** The item's edition; empty if it allows any. */
  edition: string;
  /** The vendor's own values of the item, such as `{ MaxCores: "16" }`. */
  values: Record<string, string>;
  /** Releases from this moment on are not licensed; undefined if all are. */
  updatesUntil: Date | undefined;
  /** For how many milliseconds a seat may be borrowed; 0 if it may not. */
  borrowFor: number;
  /** The quota starts again each month or year; undefined if it never does. */
  every: "month" | "year" | undefined;
  /** The seat is borrowed: it needs no server until `activeUntil`. */
  borrowed: boolean;
  /** It comes from a device license. `credit` is then the license's number of uses. */
  deviceLicense: boolean;
}

/** A verified grant, and the device that it is for. */
export interface Licensed {
  grant: Grant;
  uuid: Bytes;
  /** Of a device license. */
  serial: number;
}

const [IN_GRACE, BORROWED, DEVICE_LICENSE] = [1, 8, 16];
const PERIODS = [undefined, "month", "year"] as const;
const UPDATES_ENDED = 125;
/** Among the servers of a license, this says that its items have terms of version 2. */
const LEAVES_V2 = utf8("muster leaves v2");

/** The expiry of a license without an end: the last second of the year 9999. */
const NO_END = 253_402_300_799;

/** Reads the texts of vendors' public key files, one after the other, or the base64 of one key alone. */
export function parseVendorKeys(files: string): Bytes[] {
  const keys = [...files.matchAll(/^PublicKey:\s*(\S+)/gm)].map(([, key]) => key ?? "");
  return (keys.length > 0 ? keys : [files.trim()]).map(parseKey);
}

function parseKey(base64: string): Bytes {
  let key: Bytes;
  try {
    key = Uint8Array.from(atob(base64), (c) => c.charCodeAt(0));
  } catch {
    key = new Uint8Array(0);
  }
  if (key.length !== 32) throw new TypeError("vendorKey is no public key of a vendor: it is the text of the file that ends in .key.pub");
  return key;
}

/** The first 8 bytes of a proof's hash, by which a device tells the server that it has the proof; 0 for none. */
export const proofName = (proof: Uint8Array): bigint => (proof.length > 0 ? new Reader(sha256(proof)).big(8) : 0n);

/** Verifies a grant for this device and this use. After any failure there is no grant: it throws. */
export async function verifyGrant(signed: Bytes, proof: Bytes, vendorKeys: Bytes[], uuid: Bytes, use: Use): Promise<Grant> {
  const licensed = await verifyForAnyDevice(signed, proof, vendorKeys, use);
  check(equal(licensed.uuid, uuid), "the grant is for another device");
  check(!licensed.grant.deviceLicense, "the grant belongs to a device license");
  return licensed.grant;
}

/** Verifies all of a grant but its device. The error is a MusterError where a person can act on it. */
export async function verifyForAnyDevice(
  signed: Bytes,
  proof: Bytes,
  vendorKeys: Bytes[],
  use: Use,
): Promise<Licensed> {
  const { identity, license, item } = await verifyProof(proof, vendorKeys);
  const leaf = await openGrant(signed, identity);
  checkTerms(leaf, license, item);
  checkUse(leaf, item, use);
  const grant = grantOf(leaf, item);
  checkNewerTerms(grant, license, item, use);
  return { grant, uuid: leaf.uuid, serial: leaf.number };
}

function grantOf(leaf: Leaf, item: Item): Grant {
  return {
    project: leaf.project,
    item: `${leaf.license}/${leaf.item}`,
    chargeWay: CHARGE_WAYS[leaf.chargeWay - 1] as ChargeWay,
    inGrace: (leaf.flags & IN_GRACE) !== 0,
    instances: leaf.instances,
    issued: new Date(leaf.issued * 1000),
    activeUntil: new Date(leaf.activeUntil * 1000),
    expires: item.expiry < NO_END ? new Date(item.expiry * 1000) : undefined,
    graceUntil: item.expiry < NO_END ? new Date((item.expiry + item.grace) * 1000) : undefined,
    quota: Number(item.quota),
    credit: leaf.credit,
    machine: leaf.machine,
    modules: Object.fromEntries(leaf.modules.map((m) => [m.name, m.ordinal])),
    edition: item.edition,
    values: Object.fromEntries(item.values),
    updatesUntil: item.updatesUntil > 0 ? new Date(item.updatesUntil * 1000) : undefined,
    borrowFor: item.borrow * 1000,
    every: PERIODS[item.every],
    borrowed: (leaf.flags & BORROWED) !== 0,
    deviceLicense: (leaf.flags & DEVICE_LICENSE) !== 0,
  };
}

/** Verifies that the vendor has licensed a server for an item. It throws if not. */
export async function verifyProof(proof: Bytes, vendorKeys: Bytes[]) {
  const identity = readIdentity(proof);
  const { license, item } = await openCertificate(proof.subarray(IDENTITY_BYTES), vendorKeys);
  check(license.servers.some((server) => equal(server, identity.uuid)), "the license is for another server");
  check(license.bindings.includes(identity.mode), "the license does not allow how this server is bound");
  return { identity, license, item };
}

function check(holds: boolean, otherwise: string): asserts holds {
  if (!holds) throw new Error(otherwise);
}

const IDENTITY_BYTES = 97;

interface Identity {
  mode: number;
  signingKey: Bytes;
  uuid: Bytes;
}

function readIdentity(proof: Uint8Array): Identity {
  const r = new Reader(proof);
  const [mode, signingKey] = [r.u8(), r.bytes(32)];
  r.bytes(32); // handshake key
  const machine = r.bytes(32).some((byte) => byte !== 0);
  check((mode === 1 && !machine) || (mode === 2 && machine), "the server's identity contradicts itself");
  const uuid = sha256(concat(utf8("muster server uuid 1\0"), proof.subarray(0, IDENTITY_BYTES))).slice(0, 16);
  return { mode, signingKey, uuid };
}

// Trees are those of RFC 6962.
const leafHash = (leaf: Uint8Array): Bytes => sha256(concat([0], leaf));

function root(hash: Bytes, index: number, size: number, path: Bytes[]): Bytes {
  check(index < size, "a leaf lies outside of its tree");
  const rest = [...path];
  const next = (): Bytes => rest.shift() ?? new Uint8Array(0);
  for (let last = size - 1; last > 0; last = Math.floor(last / 2), index = Math.floor(index / 2)) {
    if (index % 2 === 1) hash = sha256(concat([1], next(), hash));
    else if (index < last) hash = sha256(concat([1], hash, next()));
  }
  check(path.length <= 32 && rest.length === 0, "a path is too long");
  return hash;
}

/** Opens the vendor's certificate of license and item. */
async function openCertificate(bytes: Uint8Array, vendorKeys: Bytes[]) {
  const r = new Reader(bytes);
  check(r.u8() === 1, "the certificate is of a later version");
  const keyId = r.bytes(8);
  const [size, itemIndex] = [r.u32(), r.u32()];
  const [license, item] = [r.bytes(r.u16()), r.bytes(r.u16())];
  const [licensePath, itemPath] = [r.list8(() => r.bytes(32)), r.list8(() => r.bytes(32))];
  const signature = r.bytes(64);
  r.end();
  const key = vendorKeys.find((k) => equal(sha256(concat(utf8("muster vendor key id 1\0"), k)).slice(0, 8), keyId));
  check(key !== undefined, "the license is of another vendor");
  const top = root(leafHash(license), 0, size, licensePath);
  check(itemIndex >= 1 && equal(top, root(leafHash(item), itemIndex, size, itemPath)), "the item is not of this license");
  check(await signedBy(key, signature, concat(utf8("muster license certificate 1\0"), top, number(size))), "the vendor did not sign this license");
  return { license: readLicense(license), item: readItem(item) };
}

type License = ReturnType<typeof readLicense>;
type Item = ReturnType<typeof readItem>;
type Leaf = ReturnType<typeof readLeaf>;

function readLicense(bytes: Uint8Array) {
  const r = new Reader(bytes);
  check(r.u8() === 1, "the license's terms are of a later version");
  const terms = {
    id: r.string8(), revision: r.u32(), organization: r.string8(), servers: r.list8(() => r.bytes(16)), bindings: r.list8(r.u8),
  };
  r.end();
  return terms;
}

function readItem(bytes: Uint8Array) {
  const r = new Reader(bytes);
  const version = r.u8();
  check(version === 1 || version === 2, "the item's terms are of a later version");
  const terms = {
    id: r.string8(), product: r.string8(), versions: r.list8(r.u16), edition: r.string8(), deployment: r.string8(), modules: r.list8(r.string8),
    chargeWay: r.u8(), start: r.u64(), expiry: r.u64(), grace: r.u64(), quota: r.big(8), flags: r.u8(),
  };
  const value = (): [string, string] => [r.string8(), r.string8()];
  const newer = version === 2
    ? { updatesUntil: r.u64(), borrow: r.u64(), every: r.u8(), values: r.list8(value) }
    : { updatesUntil: 0, borrow: 0, every: 0, values: [] };
  r.end();
  const known = terms.flags <= 1 && CHARGE_WAYS[terms.chargeWay - 1] !== undefined && newer.every < PERIODS.length;
  check(known, "the item's terms are not known here");
  return { version, ...terms, ...newer };
}

/** Opens one grant of the batch that the server signed. */
async function openGrant(signed: Uint8Array, server: Identity): Promise<Leaf> {
  const r = new Reader(signed);
  const leaf = r.bytes(r.u16());
  const [index, previous, size, at] = [r.bytes(8), r.bytes(32), r.u32(), r.u32()];
  const path = r.list8(() => r.bytes(32));
  const signature = r.bytes(64);
  r.end();
  const statement = concat(
    utf8("muster grant batch v1\0"), server.uuid, index, previous, number(size), root(leafHash(leaf), at, size, path),
  );
  check(await signedBy(server.signingKey, signature, statement), "the server did not sign this grant");
  return readLeaf(leaf);
}

/** Reads a stored grant without verifying it, to see what other applications of the device hold. */
export function peek(signed: Uint8Array): GrantSummary {
  try {
    const r = new Reader(signed);
    const { revision, flags, activeUntil: end, machine, chargeWay: way, modules } = readLeaf(r.bytes(r.u16()));
    const [activeUntil, chargeWay] = [end * 1000, CHARGE_WAYS[way - 1]];
    return { revision, activeUntil, borrowedUntil: flags & BORROWED ? activeUntil : 0, machine, chargeWay, modules };
  } catch {
    return { revision: 0, activeUntil: 0, borrowedUntil: 0, machine: 0n, modules: [] };
  }
}

/** Times are in milliseconds. */
interface GrantSummary {
  revision: number;
  activeUntil: number;
  borrowedUntil: number;
  machine: bigint;
  chargeWay?: ChargeWay;
  modules: { name: string }[];
}

/** Whether a grant claims to permit some modules. This is far cheaper than verifying it. */
export function mayPermit(signed: Uint8Array, wanted: string[] = []): boolean {
  const { modules } = peek(signed);
  return modules.length === 0 || wanted.every((module) => modules.some(({ name }) => name === module));
}

function readLeaf(bytes: Uint8Array) {
  const r = new Reader(bytes);
  const version = r.u8();
  check(version === 1 || version === 2, "the grant is of a later version");
  const leaf = {
    uuid: r.bytes(16), project: r.string8(), license: r.string8(), item: r.string8(), revision: r.u32(), number: r.u32(), chargeWay: r.u8(),
    flags: r.u8(), instances: r.u32(), issued: r.u64(), activeUntil: r.u64(), bootClock: r.big(8),
    modules: r.list8(() => ({ ordinal: r.u16(), name: r.string8() })),
    credit: version === 2 ? r.u32() : 0,
    machine: version === 2 ? r.big(8) : 0n,
  };
  r.end();
  return leaf;
}

/** A genuine server grants no more than the vendor signed. */
function checkTerms(leaf: Leaf, license: License, item: Item): void {
  const same = leaf.license === license.id && leaf.item === item.id && leaf.revision === license.revision && leaf.chargeWay === item.chargeWay;
  check(same, "the grant is for another item than its proof");
  check(item.flags === 0, "the item is revoked");
  const inTime = leaf.issued >= item.start && leaf.activeUntil <= item.expiry + item.grace;
  check(inTime && BigInt(leaf.instances) <= item.quota, "the grant is for more than the vendor licensed");
  check(item.modules.length === 0 || leaf.modules.every((m) => item.modules.includes(m.name)), "the grant has modules that the vendor did not license");
}

/** A server may not hide the terms of version 2, and they have to allow this release [OWN-1]. */
function checkNewerTerms(grant: Grant, license: License, item: Item, use: Use): void {
  if (item.version === 1 && license.servers.some((server) => equal(server, LEAVES_V2))) {
    const what = "the grant leaves out terms of its license";
    throw new MusterError("not-genuine", what, "check in again, and tell the operator if this stays", grant.item);
  }
  if (grant.updatesUntil && releaseDay(use) * DAY_MS >= grant.updatesUntil.getTime()) {
    const lastDay = new Date(grant.updatesUntil.getTime() - 1).toISOString().slice(0, 10);
    const what = `the license covers releases until ${lastDay}, and this one is of ${use.released}`;
    throw new MusterError(UPDATES_ENDED, what, refusal(UPDATES_ENDED).remedy, grant.item);
  }
}

/** The item is for what the application is: not another, cheaper product of the vendor. */
function checkUse(leaf: Leaf, item: Item, use: Use): void {
  const fits =
    item.product === use.product &&
    (item.versions.length === 0 || item.versions.includes(use.version ?? 0)) &&
    (item.edition === "" || item.edition === (use.edition ?? "")) &&
    (item.deployment === "" || item.deployment === (use.deployment ?? "")) &&
    (!use.chargeWay || CHARGE_WAYS[item.chargeWay - 1] === use.chargeWay) &&
    (item.modules.length === 0 || (use.modules ?? []).every((name) => leaf.modules.some((m) => m.name === name)));
  check(fits, "the license is for another product, or another use of it");
}
