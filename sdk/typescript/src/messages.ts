/** Messages, in wire order (docs/PROTOCOL.md, section 6). */

import type { Bytes } from "./bytes.js";
import { bigAt, bytesAt, type Field, listOf, pack, textAt, unpack, wholeAt } from "./msgpack.js";

/** What an application asks a license for. */
export interface Use {
  /** Product code, as in the license. */
  product: string;
  /** Major version. */
  version?: number;
  /** `javascript`, `mobile`, `desktop`, `server`, … */
  edition?: string;
  /** `browser`, `mobile`, `server`, `desktop` or `embedded`; left out: that of the platform. */
  deployment?: string;
  /** Named features, such as `QR`. */
  modules?: string[];
  chargeWay?: ChargeWay;
  /** The domain, application id or process name that the project checks. For a page, the browser sends it. */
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
export type Body = CheckIn | { kind: "report"; item: number; lines: Line[] } | { kind: "release"; item: number };

/** It uses no more than was set aside for it [SCAN-4]. */
export const TERM_CREDIT = 1;

/** A flag of Accepted: the quota of the report's item is used up. */
export const QUOTA_USED = 1;

/**
 * The bytes of a change. `challenge` is what NoStream answered to it, else 0. `position` is the ledger's, for the first report
 * on a connection.
 */
export function encodeChange(id: number, at: Place, body: Body, challenge = 0n, position?: Bytes): Bytes {
  const type = { "check-in": 1, report: 2, release: 3 }[body.kind];
  const head = [type, id, at.uuid, at.stream, at.token, at.sequence, at.tag];
  if (body.kind === "check-in") return pack([...head, ...checkInFields(body, challenge)]);
  if (body.kind === "release") return pack([...head, body.item]);
  return pack([...head, body.item, body.lines.map((l) => [l.slot, l.module, l.count]), ...(position?.length ? [position] : [])]);
}

/** The bytes of a question that changes nothing. */
export const encodePing = (id: number): Bytes => pack([4, id]);

/** The bytes of the question how a check-in would be decided. What the use leaves out fits any license. */
export const encodeProbe = (id: number, uuid: Bytes, use: Use): Bytes => pack([6, id, uuid, 1, ...fieldsOfUse(use)]);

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

export type Answer = { id: number } & (
  | { kind: "granted"; sequence: number; stream: number; token: bigint; time: number; item: number; grant: Bytes; proof: Bytes; deviceKey: bigint; position: Bytes; labelMark: number; credit?: number }
  | { kind: "accepted"; sequence: number; credit?: number; flags?: number }
  | { kind: "refused"; sequence: number; stream: number; token: bigint; code: number; item: number; itemName: string; labelMark?: number }
  | { kind: "out-of-step"; sequence: number }
  | { kind: "pong"; time: number }
  | { kind: "busy"; milliseconds: number }
  | { kind: "no-stream"; challenge: bigint }
  | { kind: "too-large" }
  | { kind: "verdict"; code: number; itemName: string; proof: Bytes }
);

/** Reads the messages of a Reply. */
export const decodeAnswers = (bytes: Uint8Array): Answer[] => unpack(bytes).map((message) => decodeAnswer(listOf(message)));

function decodeAnswer(m: unknown[]): Answer {
  const [type, id] = [wholeAt(m, 0), wholeAt(m, 1)];
  const whole = (at: number): number => wholeAt(m, at);
  switch (type) {
    case 33:
      return {
        kind: "granted", id, sequence: whole(2), stream: whole(3), token: bigAt(m, 4), time: whole(5), item: whole(6),
        grant: bytesAt(m, 7), proof: bytesAt(m, 8), deviceKey: m.length > 9 ? bigAt(m, 9) : 0n, position: m.length > 10 ? bytesAt(m, 10) : new Uint8Array(0),
        labelMark: m.length > 11 ? whole(11) : 0, credit: m.length > 12 ? whole(12) : undefined,
      };
    case 34:
      return {
        kind: "accepted", id, sequence: whole(2), credit: m.length > 3 ? whole(3) : undefined,
        flags: m.length > 4 ? whole(4) : undefined,
      };
    case 35:
      return {
        kind: "refused", id, sequence: whole(2), stream: whole(3), token: bigAt(m, 4), code: whole(5), item: whole(6), itemName: textAt(m, 7), labelMark: m.length > 8 ? whole(8) : 0,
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
      return { kind: "verdict", id, code: whole(2), itemName: textAt(m, 3), proof: bytesAt(m, 4) };
  }
  throw new Error(`an answer of type ${type}`);
}
