/** The events of a client. Each comes when its condition begins, by the device's own clock. */

import { withPage } from "./buyer.js";
import { type Bytes, equal } from "./bytes.js";
import { buyerReason, creditUsed, grantOver, lastDay, noGrant, type Standing } from "./reason.js";
import { IN_GRACE, QUEUED, QUOTA_USED_UP, RENEWED } from "./sentences.js";
import { later, type Timer } from "./timers.js";
import { LOOK_MS } from "./timing.js";

/**
 * - `renewed`: a check-in has replaced an earlier grant, or brought one after `ended` or a refusal's `used-up`.
 * - `in-grace`: the license has expired, and serves a few days longer.
 * - `ended`: the grant's time is over, a revision has ended it, or the seat is lost, also because another program gave
 *   it back. It does not follow the client's own `release`.
 * - `used-up`: the device's credit or the license's quota is used up, or all seats are taken.
 * - `queued`: the background work waits for a seat that was lost. It comes with each new position.
 */
export type EventKind = "renewed" | "in-grace" | "ended" | "used-up" | "queued";

export interface LicenseEvent {
  kind: EventKind;
  /** A sentence for people. */
  text: string;
  /** Of `queued`: the position in the queue, from 1. */
  position?: number;
}

export type Listener = (event: LicenseEvent) => void;

/** What events follow from. */
export interface Situation extends Standing {
  /** The grant as the server signed it. */
  signed: Bytes;
}

const KINDS: EventKind[] = ["renewed", "in-grace", "ended", "used-up", "queued"];

/** Under a hosted license, the text names the buyer's page. */
const told = (text: string, { buyer }: Situation): string => (buyer ? withPage(buyer.page, 0, text).message : text);

function inGrace(situation: Situation): string | undefined {
  const { grant, now } = situation;
  const { expires, graceUntil } = grant ?? {};
  if (!expires || !graceUntil || now < expires.getTime() || now >= graceUntil.getTime()) return undefined;
  return told(IN_GRACE(lastDay(expires), lastDay(graceUntil)), situation);
}

function ended(situation: Situation): string | undefined {
  const { grant, now, seatLost, taken } = situation;
  if (grant ? now < grant.activeUntil.getTime() : !seatLost && !taken) return undefined;
  const reason = grant ? grantOver(grant, situation) : noGrant(situation);
  return buyerReason(reason, situation)?.message ?? reason.what;
}

function usedUp(situation: Situation): string | undefined {
  const { grant, left, noRoom, quotaFull, deviceCode } = situation;
  if (noRoom || quotaFull) return told(noRoom?.what ?? QUOTA_USED_UP, situation);
  return grant && left === 0 ? creditUsed(grant, deviceCode).what : undefined;
}

/** Calls a function of the application later. What it throws is logged: in Node, it would end the program. */
export function callSafely(listener: () => unknown): void {
  Promise.resolve().then(listener).catch((error: unknown) => console.error("muster: a listener failed:", error));
}

export class Events {
  readonly #listeners = new Set<{ kind: EventKind; listener: Listener }>();
  /** The conditions that held at the last look. */
  readonly #holding = new Map<EventKind, LicenseEvent>();
  #signed: Bytes | undefined;
  #lapsed = false; // there was an end or a refusal since the last grant
  #timer: Timer | undefined;
  #closed = false;

  /** @param timePassed is called when a condition has begun or ended by the clock alone */
  constructor(readonly situation: () => Situation, readonly timePassed: () => void) {}

  on(kind: EventKind, listener: Listener): () => void {
    if (!KINDS.includes(kind)) throw new RangeError(`there is no event "${kind}": use one of ${KINDS.join(", ")}`);
    this.look();
    const entry = { kind, listener };
    this.#listeners.add(entry);
    const event = this.#holding.get(kind);
    if (event) this.#tell(entry, event);
    return () => void this.#listeners.delete(entry);
  }

  /** Fires the events whose condition has begun, and returns whether any condition has changed. */
  look(): boolean {
    if (this.#closed) return false;
    const situation = this.situation();
    const { position, revoked, seatLost, noRoom, buyer } = situation;
    const early = (revoked || (seatLost && !noRoom)) && buyer?.awaitsWords && !this.#holding.has("ended");
    this.#noteGrant(situation);
    this.#plan(situation);
    return [
      this.#note("in-grace", inGrace(situation)),
      this.#note("ended", early ? undefined : ended(situation)),
      this.#note("used-up", usedUp(situation)),
      this.#note("queued", position > 0 ? QUEUED(position) : undefined, { position }),
    ].includes(true);
  }

  close(): void {
    this.#closed = true;
    clearTimeout(this.#timer);
  }

  #noteGrant(situation: Situation): void {
    const { grant, signed, noRoom } = situation;
    if (grant && (this.#signed ? !equal(signed, this.#signed) : this.#lapsed)) {
      this.#fire({ kind: "renewed", text: RENEWED });
      this.#lapsed = false;
    }
    this.#signed = grant && signed;
    this.#lapsed ||= noRoom !== undefined || ended(situation) !== undefined;
  }

  /** Returns whether the condition has changed. */
  #note(kind: EventKind, text: string | undefined, more?: { position: number }): boolean {
    if (!text) return this.#holding.delete(kind);
    const [held, event] = [this.#holding.get(kind), { kind, text, ...more }];
    const begins = !held || held.position !== event.position;
    this.#holding.set(kind, event);
    if (begins) this.#fire(event);
    return begins;
  }

  #fire(event: LicenseEvent): void {
    for (const entry of this.#listeners) if (entry.kind === event.kind) this.#tell(entry, event);
  }

  #tell(entry: { kind: EventKind; listener: Listener }, event: LicenseEvent): void {
    callSafely(() => this.#listeners.has(entry) && entry.listener({ ...event }));
  }

  /** Looks again at the next end, and every few seconds: timers stand still while a device sleeps. */
  #plan({ grant, now }: Situation): void {
    clearTimeout(this.#timer);
    const waits = [grant?.expires, grant?.activeUntil].map((end) => (end?.getTime() ?? 0) - now).filter((ms) => ms > 0);
    if (waits.length > 0) this.#timer = later(Math.min(LOOK_MS, ...waits), () => this.look() && this.timePassed());
  }
}
