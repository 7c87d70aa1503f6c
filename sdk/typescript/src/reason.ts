/** Why a client is not valid, and errors worded for the situation of the device. */

import { type Buyer, buyerError, withPage } from "./buyer.js";
import { LARGER_QUOTA, MusterError, textsOf } from "./errors.js";
import type { Grant } from "./grant.js";
import { sameMachine, unreadableFacts } from "./machine.js";
import { CAUSE_REVOKED, type ChargeWay } from "./messages.js";
import {
  BUYER_DEVICE_FREED, BUYER_REVOKED, CLOCK_WAS_AHEAD, CLOCK_WAS_AHEAD_REMEDY,
  CREDIT_USED, CREDIT_USED_REMEDY, DEVICE_LICENSE_ENDED, DEVICE_LICENSE_USED_UP, FACTS_UNREADABLE,
  FACTS_UNREADABLE_REMEDY, GRANT_ENDED, GRANT_ENDED_REMEDY, GRANT_TAKEN, LICENSE_ENDED, LICENSE_ENDED_REMEDY, NO_GRANT,
  NO_GRANT_REMEDY, OTHER_MACHINE, OTHER_MACHINE_REMEDY, QUEUED, QUEUED_REMEDY, SEAT_FREED as SEAT_WAS_FREED,
  SEAT_FREED_REMEDY, SEATS_TAKEN, SEATS_TAKEN_REMEDY, WORK_GOES_ON,
} from "./sentences.js";

/** What a device knows of a grant that is gone, or was refused. */
export interface Loss {
  /** The operator freed the seat, and the server gave no other. */
  seatLost?: boolean;
  /** A new revision of the license was the cause of that. */
  revoked?: boolean;
  /** Another program of the device gave the seat back. */
  taken?: boolean;
  /** The refusal of the last check-in, if the server had no room. */
  noRoom?: MusterError;
  /** The answer to the last report said that the quota is used up. */
  quotaFull?: boolean;
  /** Only under a hosted license. */
  buyer?: Buyer;
}

/** What decides whether an application may work. */
export interface Standing extends Loss {
  grant: Grant | undefined;
  /** The position of the background work in the server's queue; 0 while it does not wait. */
  position: number;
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

/** The day, in UTC, of the last moment before an end. */
export const lastDay = (end: Date): string => new Date(end.getTime() - 1).toISOString().slice(0, 10);

/** Says that the license is over, with its days of grace; undefined while it is not. */
function licenseEnd({ expires, graceUntil }: Grant, now: number): string | undefined {
  return expires && graceUntil && now >= graceUntil.getTime() ? LICENSE_ENDED(lastDay(expires)) : undefined;
}

export function noGrant({ seatLost, revoked, taken }: Standing): MusterError {
  if (revoked) return new MusterError("no-license", ...textsOf(SEAT_FREED, { cause: CAUSE_REVOKED }));
  if (seatLost) return new MusterError("no-license", SEAT_WAS_FREED, SEAT_FREED_REMEDY);
  if (taken) return new MusterError("no-license", GRANT_TAKEN, GRANT_ENDED_REMEDY);
  return new MusterError("no-license", NO_GRANT, NO_GRANT_REMEDY);
}

const reworded = ({ code, item, cause }: MusterError, what: string, remedy: string): MusterError =>
  new MusterError(code, what, remedy, item, { cause });

/** Rewords why there is no valid grant, for the buyer of a hosted license. Undefined where the usual words serve. */
export function buyerReason({ code, what, remedy, item }: MusterError, { buyer, seatLost, revoked }: Standing): MusterError | undefined {
  if (!buyer) return undefined;
  const { page, refusal } = buyer;
  const freed = seatLost && !revoked;
  if (refusal) return buyerError(code, freed ? `${BUYER_DEVICE_FREED}, and ${refusal.what}` : refusal.what, refusal.remedy, item);
  if (seatLost) return withPage(page, code, freed ? BUYER_DEVICE_FREED : BUYER_REVOKED);
  return remedy === LICENSE_ENDED_REMEDY ? withPage(page, code, what, item) : undefined;
}

/** Adds why the server gives no new grant, and the position in its queue. */
function withRefusal(reason: MusterError, standing: Standing): MusterError {
  const { noRoom, seatLost, revoked, position } = standing;
  const worded = position === 0 && buyerReason(reason, standing);
  if (worded) return worded;
  if (revoked) return reason;
  const refused = noRoom && !seatLost ? reworded(reason, `${reason.what}, and ${noRoom.what}`, noRoom.remedy) : reason;
  return position > 0 ? reworded(reason, `${refused.what}; ${QUEUED(position)}`, QUEUED_REMEDY) : refused;
}

const newLicense = (deviceCode: string): string => `get a new device license for the code ${deviceCode}`;

/** `left` is more than 0 where an application has asked for more than that. */
export function creditUsed(grant: Grant | undefined, deviceCode: string, left = 0): MusterError {
  if (!grant?.deviceLicense) return new MusterError("credit", CREDIT_USED, CREDIT_USED_REMEDY, grant?.item);
  const what = left > 0 ? "the device license has too few uses left" : DEVICE_LICENSE_USED_UP;
  return new MusterError("credit", what, newLicense(deviceCode), grant.item);
}

export function grantOver(grant: Grant, { now, deviceCode }: Standing): MusterError {
  if (grant.deviceLicense) {
    const what = DEVICE_LICENSE_ENDED(lastDay(grant.activeUntil));
    if (Date.now() >= grant.activeUntil.getTime()) return new MusterError("grant-over", what, newLicense(deviceCode), grant.item);
    const clock = CLOCK_WAS_AHEAD(lastDay(new Date(now + 1)), lastDay(new Date(Date.now() + 1)));
    return new MusterError("grant-over", `${what}; ${clock}; its code is ${deviceCode}`, CLOCK_WAS_AHEAD_REMEDY, grant.item);
  }
  const ended = licenseEnd(grant, now);
  if (ended) return new MusterError("grant-over", ended, LICENSE_ENDED_REMEDY, grant.item);
  const moment = grant.activeUntil.toISOString().slice(0, 19).replace("T", " ");
  return new MusterError("grant-over", GRANT_ENDED(moment), GRANT_ENDED_REMEDY, grant.item);
}

/** The reason where a grant does not hold only because facts of the machine can't be read. */
export function factsUnreadable(grant: Grant, machine: bigint): MusterError | undefined {
  const names = unreadableFacts(grant.machine, machine);
  return names ? new MusterError("copied", FACTS_UNREADABLE(names), FACTS_UNREADABLE_REMEDY, grant.item) : undefined;
}

/** Undefined while the application may work. */
export function reasonOf(standing: Standing): MusterError | undefined {
  const { grant, now, left, machine, deviceCode, fault } = standing;
  if (!grant) return fault ?? withRefusal(noGrant(standing), standing);
  if (!sameMachine(grant.machine, machine)) {
    const unreadable = factsUnreadable(grant, machine);
    return unreadable ?? new MusterError("copied", OTHER_MACHINE, OTHER_MACHINE_REMEDY, grant.item);
  }
  if (now >= grant.activeUntil.getTime()) return withRefusal(grantOver(grant, standing), standing);
  return left > 0 ? undefined : creditUsed(grant, deviceCode);
}

/** Whether an error says that no server was there that serves. */
export const isAway = ({ code }: MusterError): boolean => code === "unreachable" || code === "busy";

export const isNoRoom = (error: unknown): boolean => error instanceof MusterError && error.code === LIMIT_EXCEEDED;

/** Rewords the error of a contact by what the device knows. `asked` is the charge way that it asked for. */
export function explain(error: MusterError, standing: Standing, asked?: ChargeWay): MusterError {
  const { code, what, remedy, item } = error;
  const { grant, now } = standing;
  if (standing.buyer && (typeof code === "number" || error === standing.buyer.refusal)) return error; // it is worded
  if (code === LIMIT_EXCEEDED) return narrow(error, grant, asked);
  const ended = grant?.item === item && licenseEnd(grant, now);
  if (code === EXPIRED && ended) return reworded(error, ended, LICENSE_ENDED_REMEDY);
  if (!isAway(error) || !(grant || standing.fault)) return error;
  const reason = reasonOf(standing);
  if (reason) return reworded(error, `${reason.what}, and ${what}`, remedy);
  return reworded(error, what, `${remedy}; ${WORK_GOES_ON}`);
}

/**
 * Rewords the general text of LIMIT_EXCEEDED by the charge way of the last grant, or the one asked for. A refusal with
 * a place in the queue is about seats.
 */
export function narrow(error: MusterError, last?: Grant, asked?: ChargeWay, hasPlace = false): MusterError {
  const [what, remedy] = textsOf(LIMIT_EXCEEDED);
  const way = last?.item === error.item ? last.chargeWay : asked;
  if (error.what !== what || error.remedy !== remedy) return error;
  if (way === "scan" || way === "page" || way === "domain") return reworded(error, what, LARGER_QUOTA);
  return way || hasPlace ? reworded(error, SEATS_TAKEN, SEATS_TAKEN_REMEDY) : error;
}
