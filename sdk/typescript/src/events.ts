/** The events of a client. Each comes when its condition begins, by the device's own clock. */

import { type Bytes, equal } from "./bytes.js";
import { SLOT_MS } from "./clock.js";
import { creditUsed, grantOver, lastDay, noGrant, type Standing } from "./reason.js";
import { later, type Timer } from "./timers.js";

/**
 * - `renewed`: a check-in has replaced an earlier grant.
 * - `in-grace`: the license has expired, and serves a few days longer.
 * - `ended`: the grant's time is over, a revision has ended it, or the seat is lost. It does not follow `release`.
 * - `used-up`: the device's credit or the license's quota is used up.
 */
export type EventKind = "renewed" | "in-grace" | "ended" | "used-up";

export interface LicenseEvent {
  kind: EventKind;
  /** A sentence for people. */
  text: string;
}

export type Listener = (event: LicenseEvent) => void;

/** What events follow from. */
export interface Situation extends Standing {
  /** The grant as the server signed it. */
  signed: Bytes;
  /** Why the server has no room; undefined while it has. */
  quotaUsed: string | undefined;
}

const KINDS: EventKind[] = ["renewed", "in-grace", "ended", "used-up"];

function inGrace({ grant, now }: Situation): string | undefined {
  const { expires, graceUntil } = grant ?? {};
  if (!expires || !graceUntil || now < expires.getTime() || now >= graceUntil.getTime()) return undefined;
  return `the license expired on ${lastDay(expires)}, and its grace ends on ${lastDay(graceUntil)}`;
}

function ended(situation: Situation): string | undefined {
  const { grant, now, seatLost } = situation;
  if (!grant) return seatLost ? noGrant(situation).what : undefined;
  return now >= grant.activeUntil.getTime() ? grantOver(grant, situation).what : undefined;
}

function usedUp({ grant, left, quotaUsed, deviceCode }: Situation): string | undefined {
  if (quotaUsed) return quotaUsed;
  return grant && left === 0 ? creditUsed(grant, deviceCode).what : undefined;
}

/** Calls a function of the application later. What it throws is logged: in Node, it would end the program. */
export function callSafely(listener: () => unknown): void {
  Promise.resolve().then(listener).catch((error: unknown) => console.error("muster: a listener failed:", error));
}

export class Events {
  readonly #listeners = new Set<{ kind: EventKind; listener: Listener }>();
  /** The conditions that held at the last look. */
  readonly #holding = new Map<EventKind, string>();
  #signed: Bytes | undefined;
  #timer: Timer | undefined;
  #closed = false;

  /** @param timePassed is called when a condition has begun or ended by the clock alone */
  constructor(readonly situation: () => Situation, readonly timePassed: () => void) {}

  on(kind: EventKind, listener: Listener): () => void {
    if (!KINDS.includes(kind)) throw new RangeError(`there is no event "${kind}": use one of ${KINDS.join(", ")}`);
    this.look();
    const entry = { kind, listener };
    this.#listeners.add(entry);
    const text = this.#holding.get(kind);
    if (text) this.#tell(entry, text);
    return () => void this.#listeners.delete(entry);
  }

  /** Fires the events whose condition has begun, and returns whether any condition has changed. */
  look(): boolean {
    if (this.#closed) return false;
    const situation = this.situation();
    const { grant, signed } = situation;
    if (grant && this.#signed && !equal(signed, this.#signed)) {
      this.#fire("renewed", `the grant was renewed, and ends on ${lastDay(grant.activeUntil)}`);
    }
    this.#signed = grant && signed;
    this.#plan(situation);
    return [
      this.#note("in-grace", inGrace(situation)),
      this.#note("ended", ended(situation)),
      this.#note("used-up", usedUp(situation)),
    ].includes(true);
  }

  close(): void {
    this.#closed = true;
    clearTimeout(this.#timer);
  }

  #note(kind: EventKind, text: string | undefined): boolean {
    const held = this.#holding.has(kind);
    if (text) this.#holding.set(kind, text);
    else this.#holding.delete(kind);
    if (text && !held) this.#fire(kind, text);
    return held !== this.#holding.has(kind);
  }

  #fire(kind: EventKind, text: string): void {
    for (const entry of this.#listeners) if (entry.kind === kind) this.#tell(entry, text);
  }

  #tell(entry: { kind: EventKind; listener: Listener }, text: string): void {
    callSafely(() => this.#listeners.has(entry) && entry.listener({ kind: entry.kind, text }));
  }

  /** Looks again at the next end, and once a slot: timers stand still while a device sleeps. */
  #plan({ grant, now }: Situation): void {
    clearTimeout(this.#timer);
    const waits = [grant?.expires, grant?.activeUntil].map((end) => (end?.getTime() ?? 0) - now).filter((ms) => ms > 0);
    if (waits.length > 0) this.#timer = later(Math.min(SLOT_MS, ...waits), () => this.look() && this.timePassed());
  }
}
