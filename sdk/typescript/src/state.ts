/**
 * What a device keeps, and how answers change it (PROTOCOL.md, section 7). All of it is pure: a store runs these
 * functions on the newest state and writes the result in one piece, so that tabs which do so at the same time agree.
 *
 * Usage waits in `lines` until it gets a number in the stream; then it is a change, and stays as it is: the same number,
 * tag and content go out until they are answered [CLI-3].
 */

import { type Bytes, crc32, random, random32, utf8 } from "./bytes.js";
import type { Answer, Body, CheckIn, Line, Place, Use } from "./messages.js";
import type { User } from "./user.js";

export interface Change {
  /** In the stream; 0: not numbered yet. A check-in with 0 asks for a place in the stream. */
  number: number;
  tag: number;
  body: Body;
  /** It may have reached the server. */
  sent: boolean;
  /** While the device asks for its place: the number under which a page that closed may have sent it. */
  former?: number;
  /** A check-in that asks for a new stream. */
  anew?: boolean;
}

/** A grant, and who goes by it: pages of one origin may have license keys of several projects, and need different things. */
export interface License {
  /** The license key's project and what the application needs, as text. */
  of: string;
  /** Signed; empty once the seat is given back. */
  grant: Bytes;
  proof: Bytes;
  /** The number that reports give to the grant's item. */
  item: number;
  /** The operator has freed the seat: the grant lasts on, but the device has to ask for another one at once. */
  freed?: boolean;
  /** The seat was freed, and the server refused another one. */
  lost?: boolean;
  /** It was lost by a new revision of the license. */
  revoked?: boolean;
}

export interface State {
  format: 1;
  uuid: Bytes;
  /** Set if that is the client UUID of a named user. */
  user?: User;
  /** In pages and Node: names of the handshake keys of its license keys, the newest first. */
  servers?: string[];
  /** In Node: the device is that of another project's folder, see identity.ts. The path is relative. */
  inherited?: { from: string };
  /** In Node: marks of the machines that have used the folder, the newest last. */
  machines?: string[];
  /** In Node: the files of leftovers.ts that are counted. */
  leftovers?: string[];
  /** When a run last waited in vain for the server, by the wall clock; see patience.ts. */
  awayAt?: number;
  /** The milliseconds that the server's last answer took. */
  answerTime?: number;
  /** 0: none yet. */
  stream: number;
  token: bigint;
  /** The last number that the server has taken. */
  taken: number;
  deviceKey: bigint;
  /** Position of the server's ledger, from the newest grant. */
  position?: Bytes;
  /** From the newest grant or refusal: the mark of the label that the server has, 0 if it wants none. */
  labelMark?: number;
  /** The server has the label of this application. */
  labelled?: boolean;
  /** Not answered yet, in the order of their numbers. */
  changes: Change[];
  /** Usage that has no number yet. */
  lines: (Line & { item: number })[];
  /** The newest comes last. */
  licenses?: License[];
  /** The projects that the server has refused. */
  refused?: string[];
  /** What the server has set aside of items, as of its newest answers. Changes that wait are not taken from it yet. */
  credits?: { item: number; uses: number }[];
  /** What is left of the quotas of items, as of the server's newest answers, with their times in milliseconds. */
  quotas?: { item: number; uses: number; at?: number }[];
  /** The applications that have borrowed a seat, each until a time in milliseconds. */
  borrowers?: { of: string; item: number; until: number }[];
  /** What was used under device licenses, each until its end in milliseconds. */
  spent?: { name: string; uses: number; until: number }[];
  /** Device licenses that were issued until this time, in milliseconds, have no uses left: their counts were lost. */
  spentUntil?: number;
  leaps?: Leaps;
  clock: Times;
}

/** The newest device license so far, and the length of all leaps of the time since; see leaps.ts. Times are in milliseconds. */
export interface Leaps {
  license: string;
  serial: number;
  issued: number;
  sum: number;
}

/** What is known of the time, in milliseconds [CLI-11]. */
export interface Times {
  /** The server's clock when it was heard last, 0 for never, and the device's two clocks at that moment. */
  heard: number;
  wall: number;
  boot: number;
  /** The latest time that the device went by. */
  seen: number;
  /** The device's running clock then; missing in what earlier versions kept. */
  seenBoot?: number;
  /** How often the server was heard: the newest word counts, also one that corrects an earlier. */
  words?: number;
  /** The latest that the server ever said: corrections go a day behind it, however many. */
  latest?: number;
  /** The latest that both the server and the wall clock have reached. A server whose clock was ahead may go back to it. */
  agreed?: number;
}

export const newState = (uuid = random(16)): State => ({
  format: 1, uuid, stream: 0, token: 0n, taken: 0, deviceKey: 0n, changes: [], lines: [], clock: { heard: 0, wall: 0, boot: 0, seen: 0 },
});

export const NO_LICENSE: License = { of: "", grant: new Uint8Array(0), proof: new Uint8Array(0), item: 0 };
/** A client with all its features has 65, and other programs may share the store. */
const LICENSES_MAX = 128;

/** The project in the name of a license. */
export const projectOf = (of: string): string => JSON.parse(of)[0];

/** The license of an application. One that has none yet works on under the newest of its project, if that allows it. */
export const licenseOf = ({ licenses = [] }: State, of: string): License =>
  licenses.find((l) => l.of === of) ?? licenses.filter((l) => projectOf(l.of) === projectOf(of)).pop() ?? NO_LICENSE;

/** Notes that the server has refused a project. The grant of another one does not serve it any more [APP-9]. */
export function keepRefusal(s: State, project: string): void {
  s.refused = [...(s.refused ?? []), project].slice(-LICENSES_MAX);
}

export const hasLicense = ({ licenses = [] }: State, of: string): boolean => licenses.some((l) => l.of === of);

export function keepLicense(s: State, license: License): void {
  s.licenses = [...(s.licenses ?? []).filter((l) => l.of !== license.of), license].slice(-LICENSES_MAX);
}

/** The device has no seat of an item any more. `lost`: it did not give the seat back by itself. */
export function loseSeat(s: State, item: number, lost = false): void {
  for (const l of s.licenses ?? []) if (l.item === item) [l.grant, l.freed, l.lost] = [NO_LICENSE.grant, false, lost];
}

/** The operator has freed the device's seat of an item. */
export function seatFreed(s: State, item: number): void {
  for (const l of s.licenses ?? []) if (l.item === item && l.grant.length > 0) l.freed = true;
}

/** Notes what is set aside of an item now; undefined: nothing new. */
export function keepCredit(s: State, item: number, uses: number | undefined): void {
  if (uses !== undefined) s.credits = [{ item, uses }, ...(s.credits ?? []).filter((c) => c.item !== item)].slice(0, LICENSES_MAX);
}

/** How much of an item may be used before it is reported, where that is limited [SCAN-4]. */
export const left = (s: State, item: number): number =>
  Math.max(0, (s.credits?.find((c) => c.item === item)?.uses ?? 0) - unsent(s, item));

/** Notes what the server says is left of an item's quota; undefined: it does not tell. */
export function keepRemaining(s: State, item: number, uses: number | undefined): void {
  const others = (s.quotas ?? []).filter((q) => q.item !== item);
  const at = s.clock.seen;
  if (uses !== undefined || s.quotas) s.quotas = uses === undefined ? others : [{ item, uses, at }, ...others];
  s.quotas?.splice(LICENSES_MAX);
}

/** What is left of an item's quota once the server has all that was counted here [VAL-1]. */
export function remaining(s: State, item: number): number | undefined {
  const known = s.quotas?.find((q) => q.item === item);
  return known && Math.max(0, known.uses - unsent(s, item));
}

/** Stands for a label in the server's answers. */
const markOf = (label: string): number => Math.max(1, crc32(utf8(label)));

/** The label for the next check-in: none, unless the server wants one and has another. */
export const newLabel = ({ labelMark, labelled }: State, label: string): string | undefined =>
  labelMark && labelMark !== markOf(label) && (label || labelled) ? label : undefined;

/** What an answer says of the label. */
export const heardLabel = ({ labelled }: State, label: string, labelMark: number): Partial<State> =>
  ({ labelMark, labelled: labelMark === markOf(label) ? label !== "" : labelled });

/** How many uses the server has not acknowledged yet: of an item, or of all. */
export const unsent = (s: State, item?: number): number =>
  [...s.lines, ...s.changes.flatMap(({ body }) => (body.kind === "report" ? body.lines.map((line) => ({ ...line, item: body.item })) : []))]
    .filter((line) => item === undefined || line.item === item)
    .reduce((sum, line) => sum + line.count, 0);

/** The most uses in one line of a report. */
export const COUNT_MAX = 2 ** 30;
const LINES_MAX = 64; // of a report
export const CLONE = 151;

/** Counts uses in a slot. */
export function count(s: State, item: number, slot: number, module: number, uses: number): void {
  const line = s.lines.find((l) => l.item === item && l.slot === slot && l.module === module && l.count + uses <= COUNT_MAX);
  if (line) line.count += uses;
  else s.lines.push({ item, slot, module, count: uses });
}

/** The highest number that was ever given in this stream. */
const lastNumber = (s: State): number => s.changes.reduce((last, c) => Math.max(last, c.number), s.taken);

/** Puts a change behind all others. */
export function push(s: State, body: Body): Change {
  const placed = s.stream !== 0 && s.changes[0]?.number !== 0;
  const change: Change = { number: placed ? lastNumber(s) + 1 : 0, tag: random32(), body, sent: false };
  s.changes.push(change);
  return change;
}

/** A field that is undefined comes back from a store as null. */
export function sameUse(a: Use, b: Use): boolean {
  const text = (use: Use) => JSON.stringify(use, (_, value) => value ?? undefined);
  return text(a) === text(b);
}

/** Puts a check-in behind all others, unless one for the same use waits already. */
export function pushCheckIn(s: State, body: CheckIn): Change {
  return s.changes.find((c) => c.body.kind === "check-in" && sameUse(c.body.use, body.use)) ?? push(s, body);
}

/** Makes a report of usage that has no number yet. */
export function freeze(s: State): void {
  const item = s.lines[0]?.item;
  if (item === undefined) return;
  const lines = s.lines.filter((l) => l.item === item).slice(0, LINES_MAX);
  s.lines = s.lines.filter((l) => !lines.includes(l));
  push(s, { kind: "report", item, lines: lines.map(({ slot, module, count }) => ({ slot, module, count })) });
}

/** How many reports the waiting usage needs at most. */
export const reportsDue = ({ changes, lines }: State): number =>
  changes.filter(isReport).length + new Set(lines.map(({ item }) => item)).size + Math.floor(lines.length / LINES_MAX);

export const isReport = ({ body }: Change): boolean => body.kind === "report";

export interface Sending {
  change: Change;
  place: Place;
  /** It goes out for the first time: who knows its number already, knows it from another change. */
  fresh: boolean;
  /** It got its number for this sending: no page that closed can have sent it before. */
  made: boolean;
  /** It went out more than once before the answer came. */
  again?: boolean;
}

/** The change to send next, which counts as sent from now on. `ask` makes a check-in, for who has to ask for his place. */
export function next(s: State, ask: () => CheckIn): Sending | undefined {
  const made = s.changes.length === 0;
  if (made) freeze(s);
  const first = s.changes[0];
  if (!first) return undefined;
  if (first.number === 0 && first.body.kind !== "check-in") {
    s.changes.unshift({ number: 0, tag: random32(), body: ask(), sent: false, anew: s.stream === 0 });
  }
  const change = s.changes[0] as Change;
  const fresh = !change.sent;
  change.sent = true;
  return { change: { ...change }, place: placeOf(s, change), fresh, made };
}

export function placeOf(s: State, { number, tag, anew }: Change): Place {
  return { uuid: s.uuid, stream: anew ? 0 : s.stream, token: anew ? 0n : s.token, sequence: number, tag };
}

/** Applies the answer to a change. False: another tab has settled it meanwhile, and nothing changes. */
export function settle(s: State, sending: Sending, answer: Answer, ask: () => CheckIn): boolean {
  const { change } = sending;
  const first = s.changes[0];
  const waits = first?.tag === change.tag && first.number === change.number && first.anew === change.anew;
  if (waits) apply(s, first, sending, answer, ask);
  return waits;
}

function apply(s: State, first: Change, { fresh, made, again }: Sending, answer: Answer, ask: () => CheckIn): void {
  switch (answer.kind) {
    case "accepted":
      // Numbers that were never given here: the device was restored from a backup [CLI-5].
      if (answer.sequence > lastNumber(s) && (fresh || s.changes.some((c) => !c.sent))) {
        losePlace(s, fresh, made, ask);
        return;
      }
      if (first.number === 0) s.changes.shift();
      else take(s, answer.sequence);
      return;
    case "out-of-step":
      s.taken = answer.sequence - 1;
      renumber(s);
      return;
    case "no-stream":
      losePlace(s, fresh && !again, made, ask);
      return;
    case "granted":
    case "refused":
      s.changes.shift();
      // A device without a stream keeps what waits, and asks again with the next check-in.
      if (answer.stream !== 0) findPlace(s, answer);
  }
}

function take(s: State, sequence: number): void {
  s.taken = sequence;
  s.changes = s.changes.filter((c) => c.number === 0 || c.number > sequence);
}

/** Numbers what waits from the last number taken on. What gets another number has not been sent under it. */
export function renumber(s: State): void {
  s.changes.forEach((c, i) => {
    const number = s.taken + 1 + i;
    c.sent &&= c.number === number;
    c.number = number;
    delete c.former;
  });
}

/** The server does not know where the device is: a check-in asks, first for the old stream, then for a new one. */
function losePlace(s: State, fresh: boolean, made: boolean, ask: () => CheckIn): void {
  const first = s.changes[0] as Change;
  if (first.body.kind === "check-in") {
    if (first.number === 0) first.anew = true;
    first.number = 0;
  }
  // What was not sent, as far as is known, gets another number, behind what the server has taken.
  for (const c of s.changes) {
    if (c.sent && !(c === first && fresh)) continue;
    if (c.number !== 0 && !(c === first && made)) c.former = c.number;
    c.number = 0;
  }
  if (first.body.kind !== "check-in") s.changes.unshift({ number: 0, tag: random32(), body: ask(), sent: false });
}

/** The server has said where the device is. */
function findPlace(s: State, at: Answer & { kind: "granted" | "refused" }): void {
  const same = s.stream === at.stream;
  const retired = same && s.token === at.token && !(at.kind === "refused" && at.code === CLONE);
  // The stream is as the device left it: what it had taken by then includes what a closing page sent.
  if (retired) s.changes = s.changes.filter(({ former }) => former === undefined || former > at.sequence);
  [s.stream, s.token] = [at.stream, at.token];
  if (same) take(s, at.sequence);
  s.taken = at.sequence;
  renumber(s);
}
