/** How grants end for the applications of one device: by a release [SOLD-6], or by a revision [SOLD-4]. */

import { peek } from "./grant.js";
import { type CheckIn, type EndedGrant, EVERY_REVISION, TERM_WHOLE_SEAT } from "./messages.js";
import {
  type Change, keepLicense, type License, licenseOf, loseSeat, NO_LICENSE, push, renumber, type State,
} from "./state.js";

const NO_GRANT = NO_LICENSE.grant;
const REVOKED = { grant: NO_GRANT, freed: false, lost: true, revoked: true };

const holding = ({ licenses = [] }: State, item: number): License[] =>
  licenses.filter((l) => l.item === item && l.grant.length > 0);

export const hasLoan = (s: State, item: number): boolean =>
  holding(s, item).some((l) => peek(l.grant).borrowedUntil > s.clock.seen);

/** The newest revision among the grants of an item. */
export const revisionOf = (s: State, item: number): number =>
  Math.max(0, ...holding(s, item).map((l) => peek(l.grant).revision));

/** Whether a release of an item waits. */
export const releases = (s: State, item: number): boolean =>
  s.changes.some(({ body }) => body.kind === "release" && body.item === item);

export function noteBorrowed(s: State, of: string, until: number): void {
  const others = (s.borrowers ?? []).filter((b) => b.of !== of && b.until > s.clock.seen);
  s.borrowers = [...others, { of, item: licenseOf(s, of).item, until }];
}

/** The application that releases. */
export interface Leaver {
  of: string;
  ask: () => CheckIn;
  /** Other programs work under a valid grant of the item. */
  othersRun: boolean;
  /** The store of another project has such a program, or has borrowed the seat. */
  twinHolds?: boolean;
  /** Other stores may have the same client UUID. */
  sharedUuid: boolean;
}

/** Ends the grants that a release ends, and queues it, unless the seat stays with other programs. */
export function release(s: State, leaver: Leaver): void {
  const { grant, item } = licenseOf(s, leaver.of);
  if (grant.length === 0) return;
  if (hasLoan(s, item)) {
    leaveLoan(s, item, leaver);
  } else if (!leaver.othersRun && !leaver.twinHolds) {
    loseSeat(s, item);
    push(s, { kind: "release", item });
  }
}

/** The application that has borrowed the seat ends all grants. Another one ends only its own. */
function leaveLoan(s: State, item: number, { of, ask, sharedUuid, twinHolds }: Leaver): void {
  const borrowers = (s.borrowers ?? []).filter((b) => b.item === item && b.until > s.clock.seen);
  const borrower = borrowers.some((b) => b.of === of);
  if (borrower) {
    loseSeat(s, item);
    s.borrowers = s.borrowers?.filter((b) => b.item !== item);
  } else {
    keepLicense(s, { ...licenseOf(s, of), of, grant: NO_GRANT, freed: false });
  }
  if (borrower && !sharedUuid) {
    push(s, { kind: "release", item, terms: TERM_WHOLE_SEAT });
  } else if (sharedUuid || (borrowers.length === 0 && !twinHolds)) {
    push(s, ask()); // all applications share the stream, and the server releases the use of its last check-in
    push(s, { kind: "release", item });
  }
}

/** A revision has ended an item for all applications. */
export function revoke(s: State, item: number): void {
  for (const l of holding(s, item)) Object.assign(l, REVOKED);
}

/** Ends the grant of an application: its license is suspended or refunded, or has a new code. */
export function end(s: State, of: string): void {
  keepLicense(s, { ...licenseOf(s, of), of, ...REVOKED });
}

/**
 * Drops the usage of an item that the former host of a license may have charged: the reports that were `sent` there,
 * and all usage under a credit.
 */
export function dropCharged(s: State, item: number, sent: Change[]): void {
  const credited = s.credits?.some((credit) => credit.item === item && credit.uses > 0);
  const charged = (c: Change) => c.body.kind === "report" && c.body.item === item && (credited || sent.includes(c));
  s.changes = s.changes.filter((c) => !charged(c));
  if (credited) s.lines = s.lines.filter((line) => line.item !== item);
  renumber(s);
}

/** Gives waiting usage the numbers that its item and its modules have on another server. */
export function moveUsage(s: State, from: number, to: number, modules: Map<number, number | undefined>): void {
  const reports = s.changes.flatMap(({ body }) => (body.kind === "report" && body.item === from ? [body] : []));
  const lines = s.lines.filter((line) => line.item === from);
  for (const usage of [...lines, ...reports]) usage.item = to;
  for (const line of [...lines, ...reports.flatMap((report) => report.lines)]) line.module = modules.get(line.module) ?? 0;
}

/** Ends the grants of all applications whose seat was freed, as the refusal of a check-in says [SEAT-2]. */
export function endFreed(s: State, ended: EndedGrant[]): void {
  const freed = ended.flatMap(({ item, revision }) => (revision === EVERY_REVISION ? holding(s, item) : []));
  for (const l of freed) Object.assign(l, REVOKED, { revoked: false });
}

/** Ends the grant of an application if the refusal of its check-in names it. */
export function endOlder(s: State, of: string, ended: EndedGrant[]): void {
  const own = licenseOf(s, of);
  const older = ended.some(({ item, revision }) => item === own.item && peek(own.grant).revision < revision);
  if (older && own.grant.length > 0) keepLicense(s, { ...own, of, ...REVOKED });
}
