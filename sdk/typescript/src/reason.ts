/** Why a client is not valid, and errors worded for the situation of the device. */

import { DAY_MS } from "./days.js";
import { LARGER_QUOTA, MusterError, textsOf } from "./errors.js";
import type { Grant } from "./grant.js";
import { sameMachine, unreadableFacts } from "./machine.js";
import { CAUSE_REVOKED, type ChargeWay } from "./messages.js";
import { FACTS_UNREADABLE, FACTS_UNREADABLE_REMEDY, OTHER_MACHINE, OTHER_MACHINE_REMEDY } from "./sentences.js";

/** What decides whether an application may work. */
export interface Standing {
  grant: Grant | undefined;
  /** The operator freed the seat, and the server gave no other. */
  seatLost: boolean;
  /** A new revision of the license was the cause of that. */
  revoked: boolean;
  /** Milliseconds by the server's clock. */
  now: number;
  left: number;
  /** Mark of this machine. */
  machine: bigint;
  deviceCode: string;
  /** Why there is no grant, where the device has one that it can't use. */
  fault: MusterError | undefined;
}

export const [EXPIRED, LIMIT_EXCEEDED, SEAT_FREED] = [111, 120, 160];
const CONNECT = "connect to the license server";
const RENEW = "have the operator import a renewed license file";

/** The last day of what ends at a moment, with the time where that is not midnight. */
export function lastDay(end: Date): string {
  if (end.getTime() % DAY_MS === 0) return `${new Date(end.getTime() - 1).toISOString().slice(0, 10)} UTC`;
  return `${end.toISOString().slice(0, 10)} at ${end.toISOString().slice(11, 19)} UTC`;
}

/** Says that the license is over, with its days of grace; undefined while it is not. */
function licenseEnd({ expires, graceUntil }: Grant, now: number): string | undefined {
  return expires && graceUntil && now >= graceUntil.getTime() ? `the license ended on ${lastDay(expires)}` : undefined;
}

export function noGrant({ seatLost, revoked }: Standing): MusterError {
  if (revoked) return new MusterError("no-license", ...textsOf(SEAT_FREED, { cause: CAUSE_REVOKED }));
  return seatLost
    ? new MusterError("no-license", "the operator freed this device's seat", "ask the operator for another seat")
    : new MusterError("no-license", "this device has no grant", "check in first");
}

const newLicense = (deviceCode: string): string => `get a new device license for the code ${deviceCode}`;

export function creditUsed(grant: Grant | undefined, deviceCode: string): MusterError {
  return grant?.deviceLicense
    ? new MusterError("credit", "the device license has too few uses left", newLicense(deviceCode), grant.item)
    : new MusterError("credit", "the device has used all that was set aside for it", CONNECT, grant?.item);
}

export function grantOver(grant: Grant, { now, deviceCode }: Standing): MusterError {
  if (grant.deviceLicense) {
    const what = `the device license ended on ${lastDay(grant.activeUntil)}`;
    return new MusterError("grant-over", what, newLicense(deviceCode), grant.item);
  }
  const ended = licenseEnd(grant, now);
  if (ended) return new MusterError("grant-over", ended, RENEW, grant.item);
  return new MusterError("grant-over", `the grant ended on ${lastDay(grant.activeUntil)}`, CONNECT, grant.item);
}

/** The reason where a grant does not hold only because facts of the machine can't be read. */
export function factsUnreadable(grant: Grant, machine: bigint): MusterError | undefined {
  const names = unreadableFacts(grant.machine, machine);
  return names ? new MusterError("copied", FACTS_UNREADABLE(names), FACTS_UNREADABLE_REMEDY, grant.item) : undefined;
}

/** Undefined while the application may work. */
export function reasonOf(standing: Standing): MusterError | undefined {
  const { grant, now, left, machine, deviceCode, fault } = standing;
  if (!grant) return fault ?? noGrant(standing);
  if (!sameMachine(grant.machine, machine)) {
    return factsUnreadable(grant, machine) ?? new MusterError("copied", OTHER_MACHINE, OTHER_MACHINE_REMEDY, grant.item);
  }
  if (now >= grant.activeUntil.getTime()) return grantOver(grant, standing);
  return left > 0 ? undefined : creditUsed(grant, deviceCode);
}

/** Whether an error says that no server was there that serves. */
export const isAway = ({ code }: MusterError): boolean => code === "unreachable" || code === "busy";

/** Rewords the error of a contact by what the device knows. `asked` is the charge way that it asked for. */
export function explain(error: MusterError, standing: Standing, asked?: ChargeWay): MusterError {
  const { code, what, remedy, item, cause } = error;
  const worded = (what: string, remedy: string) => new MusterError(code, what, remedy, item, { cause });
  const { grant, now } = standing;
  const known = grant?.item === item ? grant : undefined;
  const way = known?.chargeWay ?? asked;
  if (code === LIMIT_EXCEEDED && way && remedy === textsOf(code)[1]) return worded(what, moreRoom(way));
  const ended = known && licenseEnd(known, now);
  if (code === EXPIRED && ended) return worded(ended, RENEW);
  if (!isAway(error) || !(grant || standing.fault)) return error;
  const reason = reasonOf(standing);
  if (reason) return worded(`${reason.what}, and ${what}`, remedy);
  return worded(what, `${remedy}; work goes on while the grant is valid`);
}

function moreRoom(way: ChargeWay): string {
  if (way === "scan" || way === "page" || way === "domain") return LARGER_QUOTA;
  if (way.startsWith("concurrent-")) return `try again when fewer are at work, or ${LARGER_QUOTA}`;
  return `have the operator free seats, or ${LARGER_QUOTA}`;
}
