/** Messages, in wire order (docs/internals/PROTOCOL.md, section 6). */

import type { Bytes } from "./bytes.js";
import { releaseDay } from "./days.js";
import { bigAt, bytesAt, type Field, listOf, pack, textAt, unpack, wholeAt } from "./msgpack.js";

/** What an application asks a license for. */
export interface Use {
  /** Product code, as in the license. */
  product: string;
  /** Major version. */
  version?: number;
  /** The day of this release, such as "2027-03-01". A license with `UpdatesUntil` refuses later releases with 125. */
  released?: string;
  /** `javascript`, `mobile`, `desktop`, `server`, … */
  edition?: string;
  /** `browser`, `mobile`, `server`, `desktop` or `embedded`; left out: that of the platform. */
  deployment?: string;
  /** Named features, such as `QR`. */
  modules?: string[];
  chargeWay?: ChargeWay;
  /** The domain, application id or process name that the project checks. Pages and Node have a default. */
  validation?: string;
  /** How many instances, of items that count them. */
  instances?: number;
}

/** Charge ways, in the order of their numbers from 1 on. */
export const CHARGE_WAYS = [
  "scan", "page", "device-yearly", "device-quarterly", "device-monthly", "device-daily",
  "concurrent-device", "server", "domain", "concurrent-instance",
] as const;
export type ChargeWay = (typeof CHARGE_WAYS)[number];

/** Whether a charge way counts scans or pages, not seats. */
export const isMetered = (way: ChargeWay): boolean => way === "scan" || way === "page";
/** Seats that end soon after their programs: floating and server seats. */
export const isShortSeat = (way: ChargeWay): boolean => way.startsWith("concurrent-") || way === "server";
export const isLongSeat = (way: ChargeWay): boolean => way.startsWith("device-");

/** One line of a report: a number of uses in one slot. */
export interface Line {
  slot: number;
  /** Ordinal of the module in the grant, 0 for none in particular. */
  module: number;
  count: number;
}

/** Where a change stands: in which stream, and with which number. */
export interface Place {
  uuid: Bytes;
  stream: number;
  token: bigint;
  sequence: number;
  /** Random, drawn when the change is made. */
  tag: number;
}

export interface CheckIn {
  kind: "check-in";
  use: Use;
  /** Milliseconds since the device, or the page, started. */
  bootClock: number;
  /** Name of the proof that the device holds, 0 for none. */
  knownProof: bigint;
  deviceKey: bigint;
  /** Position of the server's ledger, as the newest grant came with it. */
  position: Bytes;
  /** What people call the device; left out: nothing new. */
  label?: string;
  /** Terms of licenses that the application holds to by itself. */
  terms: number;
  /** Mark of this machine, 0 where it is not known. */
  machine: bigint;
}

/** What one call asks for beyond a grant. It is not stored: a check-in that outlasts its call is an ordinary one. */
export interface Wish {
  /** Unix seconds. */
  borrowUntil?: number;
  /** Seconds that the application will still wait for a seat. */
  wait?: number;
  /** In the server's queue, as the server last gave it. */
  place?: Bytes;
}

/** Where a client stands in the server's queue. */
export interface Spot {
  /** From 1; 0: check in again now. */
  position: number;
  /** Milliseconds. */
  askAgain: number;
  place: Bytes;
}

/** It is not stored either. */
interface OfUser {
  /** Tells the machines of a user apart. */
  userMachine?: bigint;
}

export type Body =
  | (CheckIn & Wish & OfUser)
  | { kind: "report"; item: number; lines: Line[]; terms?: number }
  | ({ kind: "release"; item: number; terms?: number } & OfUser);

/** It uses no more than was set aside for it [SCAN-4]. */
export const TERM_CREDIT = 1;
/** It reads item terms of version 2. */
export const TERM_ITEM_V2 = 2;
/** It wants to know the remaining uses. */
export const TERM_REMAINING = 4;
/** It reads the cause and the ended grants of a refusal. */
export const TERM_REASONS = 8;
/** Of a release: all programs of the device have lost their grants for the seat. */
export const TERM_WHOLE_SEAT = 16;
/** It has a label, and checks in again with it at once when an allow list asks for it [USER-2]. */
export const TERM_LABEL = 32;
/** The validation value is the name of the process, which the SDK has filled in. */
export const TERM_PROCESS = 64;

export const [CAUSE_CAP, CAUSE_RESERVE, CAUSE_REVOKED] = [2, 3, 7];

/** Why a server refuses, with its figures [SOLD-2]. */
export interface Reason {
  cause: number;
  amount: number;
  /** Unix seconds at which the quota starts again; 0: never. */
  nextPeriod: number;
}

/** A grant for this item from an earlier revision ends [SOLD-4]. */
export interface EndedGrant {
  item: number;
  revision: number;
}

/** A flag of Accepted: the quota of the report's item is used up. */
export const QUOTA_USED = 1;
/** A flag of an accepted release: it was beyond the license's FreeCap. */
export const SEAT_STAYS = 2;
/** The revision of an ended grant whose seat was freed. */
export const EVERY_REVISION = 2 ** 32 - 1;

/**
 * The bytes of a change. `challenge` is what NoStream answered to it, else 0. `position` is the ledger's, for the first report
 * on a connection.
 */
export function encodeChange(id: number, at: Place, body: Body, challenge = 0n, position?: Bytes): Bytes {
  const type = { "check-in": 1, report: 2, release: 3 }[body.kind];
  const head = [type, id, at.uuid, at.stream, at.token, at.sequence, at.tag];
  if (body.kind === "check-in") return pack([...head, ...checkInFields(body, challenge), ...wishFields(body)]);
  if (body.kind === "release") return pack([...head, body.item, ...lastFields([body.terms ?? 0], body)]);
  const shown = position?.length ? position : null;
  const appended = body.terms ? [shown, body.terms] : shown ? [shown] : [];
  return pack([...head, body.item, body.lines.map((l) => [l.slot, l.module, l.count]), ...appended]);
}

/** The bytes of the question where a client stands in the queue. */
export const encodeWait = (id: number, uuid: Bytes, place: Bytes): Bytes => pack([7, id, uuid, place]);

/** The bytes of a question that changes nothing. */
export const encodePing = (id: number): Bytes => pack([4, id]);

/** The bytes of the question how a check-in would be decided. What the use leaves out fits any license. */
export const encodeProbe = (id: number, uuid: Bytes, use: Use): Bytes =>
  pack([6, id, uuid, 1, ...fieldsOfUse(use), ...(use.released ? [releaseDay(use)] : [])]);

const fieldsOfUse = (use: Use): Field[] => [
  use.product,
  use.version ?? 0,
  use.edition ?? "",
  use.deployment ?? "",
  use.modules ?? [],
  use.chargeWay ? CHARGE_WAYS.indexOf(use.chargeWay) + 1 : 0,
  use.validation ?? "",
  use.instances ?? 0,
];

const checkInFields = ({ use, bootClock, knownProof, deviceKey, position, label, terms, machine }: CheckIn, challenge: bigint): Field[] => [
  ...fieldsOfUse(use),
  bootClock,
  knownProof,
  challenge,
  new Uint8Array(0), // padding, for datagrams
  deviceKey,
  position.length ? position : null,
  label ?? null,
  terms,
  machine,
];

function wishFields(body: CheckIn & Wish & OfUser): Field[] {
  const { use, borrowUntil = 0, wait = 0, place } = body;
  return lastFields([releaseDay(use), borrowUntil, wait, place?.length ? place : null], body);
}

/** These are sent only if one of them is set, or the machine of a user follows. */
function lastFields(fields: Field[], { userMachine }: OfUser): Field[] {
  if (userMachine) return [...fields, userMachine];
  return fields.some(Boolean) ? fields : [];
}

export type Answer = { id: number } & (
  | {
    kind: "granted"; sequence: number; stream: number; token: bigint; time: number; item: number; grant: Bytes;
    proof: Bytes; deviceKey: bigint; position: Bytes; labelMark: number; credit?: number; remaining?: number;
  }
  | { kind: "accepted"; sequence: number; credit?: number; flags?: number; remaining?: number }
  | {
    kind: "refused"; sequence: number; stream: number; token: bigint; code: number; item: number; itemName: string;
    labelMark?: number; spot?: Spot; reason?: Reason; ended?: EndedGrant[];
  }
  | { kind: "waiting"; spot: Spot }
  | { kind: "out-of-step"; sequence: number }
  | { kind: "pong"; time: number }
  | { kind: "busy"; milliseconds: number }
  | { kind: "no-stream"; challenge: bigint }
  | { kind: "too-large" }
  | { kind: "verdict"; code: number; itemName: string; proof: Bytes; reason?: Reason }
);

/** Reads the messages of a Reply. */
export const decodeAnswers = (bytes: Uint8Array): Answer[] => unpack(bytes).map((message) => decodeAnswer(listOf(message)));

function reasonAt(m: unknown[], at: number): Reason | undefined {
  if (m.length < at + 3) return undefined;
  return { cause: wholeAt(m, at), amount: Number(bigAt(m, at + 1)), nextPeriod: wholeAt(m, at + 2) };
}

const endedOf = (pairs: unknown[]): EndedGrant[] =>
  pairs.flatMap((_, i) => (i % 2 === 0 ? [{ item: wholeAt(pairs, i), revision: wholeAt(pairs, i + 1) }] : []));

function decodeAnswer(m: unknown[]): Answer {
  const [type, id] = [wholeAt(m, 0), wholeAt(m, 1)];
  const whole = (at: number): number => wholeAt(m, at);
  const optional = (at: number): number | undefined => ((m[at] ?? null) === null ? undefined : Number(bigAt(m, at)));
  const spot = (at: number): Spot => ({ position: whole(at), askAgain: whole(at + 1), place: bytesAt(m, at + 2) });
  switch (type) {
    case 33:
      return {
        kind: "granted", id, sequence: whole(2), stream: whole(3), token: bigAt(m, 4), time: whole(5), item: whole(6),
        grant: bytesAt(m, 7), proof: bytesAt(m, 8), deviceKey: m.length > 9 ? bigAt(m, 9) : 0n, position: m.length > 10 ? bytesAt(m, 10) : new Uint8Array(0),
        labelMark: m.length > 11 ? whole(11) : 0, credit: optional(12), remaining: optional(13),
      };
    case 34:
      return {
        kind: "accepted", id, sequence: whole(2), credit: optional(3), flags: optional(4), remaining: optional(5),
      };
    case 35:
      return {
        kind: "refused", id, sequence: whole(2), stream: whole(3), token: bigAt(m, 4), code: whole(5), item: whole(6),
        itemName: textAt(m, 7), labelMark: optional(8) ?? 0, spot: m.length > 11 ? spot(9) : undefined,
        reason: reasonAt(m, 12), ended: m.length > 15 ? endedOf(listOf(m[15])) : undefined,
      };
    case 36:
      return { kind: "out-of-step", id, sequence: whole(2) };
    case 37:
      return { kind: "pong", id, time: whole(2) };
    case 38:
      return { kind: "busy", id, milliseconds: whole(2) };
    case 39:
      return { kind: "no-stream", id, challenge: bigAt(m, 2) };
    case 40:
      return { kind: "too-large", id };
    case 42:
      return {
        kind: "verdict", id, code: whole(2), itemName: textAt(m, 3), proof: bytesAt(m, 4), reason: reasonAt(m, 5),
      };
    case 43:
      return { kind: "waiting", id, spot: spot(2) };
  }
  throw new Error(`an answer of type ${type}`);
}
