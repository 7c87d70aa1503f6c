/** A device as the server knows it: its state, its place in a stream, and the changes that it sends. */

import type { Bytes } from "./bytes.js";
import { equal } from "./bytes.js";
import type { Uses } from "./counter.js";
import { MusterError, refusal } from "./errors.js";
import { type Grant, proofName, verifyGrant } from "./grant.js";
import { Holder, type Setup } from "./holder.js";
import { type Link, serverClock } from "./link.js";
import { machineToBind } from "./machine.js";
import {
  type Answer, type Body, type CheckIn, encodeChange, encodePing, encodeWait, isMetered, QUOTA_USED, type Spot,
  TERM_CREDIT, TERM_ITEM_V2, TERM_REMAINING, type Wish,
} from "./messages.js";
import { LIMIT_EXCEEDED } from "./reason.js";
import type { License } from "./state.js";
import * as stream from "./state.js";

const VAIN_MAX = 8; // answers in a row that settle no change
const SEAT_FREED = 160;
const WRONG_PASSWORD = 102;

const BORROW_NOT_LICENSED = 126;
const BORROW_TRIES = 3;
/** A borrowed grant is renewed only so long before its end. */
const BORROW_RENEWAL_MS = 5 * 60_000;
const TERMS = TERM_CREDIT | TERM_ITEM_V2 | TERM_REMAINING;

/** What became of a change. A grant that does not verify may have a fault that says why. */
interface Outcome {
  answer?: Answer;
  grant?: Grant;
  fault?: MusterError;
}

export class Device extends Holder {
  /** The place in the server's queue that came with the last check-in's refusal. */
  spot: Spot | undefined;
  /** The server has answered this program: the state kept here is as new as the server's. */
  inStep = false;
  #quotaFull = false; // by the last report
  #noRoom = false; // by the last check-in
  readonly #of: string; // whose license it goes by
  #verified: Bytes = new Uint8Array(0); // what grant was read from
  #news: { grant: Grant; from: Bytes } | undefined; // verified, and on its way into the state
  #labelSent = false; // by this program
  #shownOn = 0; // the connection that has seen the position of the server's ledger

  constructor(setup: Setup, readonly link: Link, readonly label: string) {
    super(setup);
    this.#of = JSON.stringify([link.project, { ...setup.use, released: undefined }]); // an update keeps the grant
  }

  /** What it goes by, as it is kept. */
  get license(): License {
    return stream.licenseOf(this.state, this.#of);
  }

  get signed(): Bytes {
    return this.#verified;
  }

  /** The server has told this program that the quota is used up. */
  get quotaUsed(): boolean {
    return this.#quotaFull || this.#noRoom;
  }

  get item(): number {
    return this.license.item;
  }

  get left(): number {
    return this.grant?.credit === 0 ? Infinity : stream.left(this.state, this.item);
  }

  get remaining(): number | undefined {
    return this.grant && stream.remaining(this.state, this.item);
  }

  count(s: stream.State, entries: Uses[]): boolean[] {
    const slot = this.clock.slot();
    const counted = entries.map(({ item, module, count, limited }) => {
      const fits = !limited || count <= stream.left(s, item);
      if (fits) stream.count(s, item, slot, module, count);
      return fits;
    });
    if (this.inStep && s.changes.length === 0) stream.freeze(s); // a page may leave right after its first use
    return counted;
  }

  async adopt(state: stream.State): Promise<void> {
    this.state = state;
    const { license } = this;
    if (equal(license.grant, this.#verified)) return;
    const news = this.#news;
    const { grant, fault }: Outcome = news && equal(license.grant, news.from) ? news : await this.#verify(license);
    if (this.license.grant !== license.grant) return; // there is a newer one already
    // Terms are missing from a stored grant that an earlier version of the SDK has asked for.
    const why = fault?.code === "not-genuine" ? new MusterError("no-license", fault.what, fault.remedy) : fault;
    [this.grant, this.fault, this.#verified] = [grant, why, license.grant];
  }

  /** The grant of a license. One that does not verify, as for another version of the application, is none. */
  #verify = ({ grant, proof }: License): Promise<Outcome> =>
    verifyGrant(grant, proof, this.vendorKeys, this.state.uuid, this.use)
      .then((verified) => ({ grant: verified }), (fault: unknown) => (fault instanceof MusterError ? { fault } : {}));

  /**
   * Has the server take all that waits, in order, and returns what it answered to a change of the caller's: `first` may
   * make one, and returns its tag. The wish goes with that change.
   */
  async settle(first?: (s: stream.State) => number, wish: Wish = {}): Promise<Outcome> {
    let result: Outcome = {};
    let lost: MusterError | undefined;
    let tag: number | undefined;
    for (let vain = 0, more = true; more; ) {
      const [made, sending] = await this.update((s) => [tag ?? first?.(s), stream.next(s, () => this.#ask(s))] as const, this.state.stream === 0);
      tag = made;
      if (!sending) break;
      const { change } = sending;
      const answer = await this.#exchange(sending, this.#complete(change.body, change.tag === tag ? wish : {}));
      const { found, fault } = answer.kind === "granted" ? await this.#genuine(answer) : {};
      if (answer.kind === "accepted" && change.body.kind === "report") {
        this.#quotaFull = ((answer.flags ?? 0) & QUOTA_USED) !== 0;
      }
      more = await this.update((s) => {
        if (this.#apply(s, sending, answer) && found) {
          Object.assign(s, found.news);
          stream.keepCredit(s, found.license.item, found.credit);
          stream.keepRemaining(s, found.license.item, found.remaining);
          if (this.#asks(change)) stream.keepLicense(s, found.license); // else it was for another page's needs
        }
        if (answer.kind === "refused" && answer.labelMark) { // the next check-in sends the label if the server has another one
          Object.assign(s, stream.heardLabel(s, this.label, answer.labelMark));
          this.#labelSent = false;
        }
        vain = s.changes.some((c) => c.tag === change.tag) ? vain + 1 : 0;
        return s.changes.length + s.lines.length > 0;
      }, true);
      if (vain === VAIN_MAX) throw lost ?? inVain();
      const homeless = answer.kind === "refused" && answer.stream === 0; // the device has no place in a stream, and gets none
      if (change.tag === tag) result = { answer, grant: found?.verified, fault };
      else if (answer.kind === "refused" && (homeless || (change.body.kind === "report" && answer.code !== SEAT_FREED))) lost = refusal(answer.code, answer.itemName);
      if (homeless) break; // what waits is kept for the next check-in
    }
    if (lost) throw lost;
    return result;
  }

  #asks = ({ body }: stream.Change): boolean => body.kind === "check-in" && JSON.stringify(body.use) === JSON.stringify(this.use);

  #ask = (s: stream.State): CheckIn => {
    const label = stream.newLabel(s, this.label);
    this.#labelSent ||= label !== undefined;
    return {
      kind: "check-in", use: this.use, bootClock: Math.floor(this.clock.boot()),
      knownProof: proofName(stream.licenseOf(s, this.#of).proof),
      deviceKey: s.deviceKey, position: s.position ?? new Uint8Array(0), label, terms: TERMS,
      machine: machineToBind(this.machine),
    };
  };

  /** A stored change as it goes out now. An earlier version of the SDK may have stored it, with fewer terms. */
  #complete(body: Body, wish: Wish): Body {
    if (body.kind === "check-in") return { ...body, terms: TERMS, ...wish };
    if (body.kind === "release") return body;
    const own = body.item === this.item && this.grant !== undefined && isMetered(this.grant.chargeWay);
    return own || stream.remaining(this.state, body.item) !== undefined ? { ...body, terms: TERM_REMAINING } : body;
  }

  /** Sends a change, and again with the word that the server challenges it with. */
  async #exchange(sending: stream.Sending, body: Body): Promise<Answer> {
    for (let shown = 0n, tries = 0; ; tries++) {
      const message = (id: number, on: number) => encodeChange(id, sending.place, body, shown, this.#show(body, on));
      const { answer, again } = await this.link.exchange(message);
      this.inStep = true;
      if (answer.kind === "granted" && !this.clock.hear(answer.time)) throw serverClock();
      sending.again ||= again;
      if (answer.kind !== "no-stream" || answer.challenge === 0n || answer.challenge === shown || tries === VAIN_MAX) return answer;
      shown = answer.challenge;
    }
  }

  /**
   * The position for the first report on a connection; check-ins have it anyway. A server that was put back to an older copy, or
   * that its cluster goes on without, learns of that here: check-ins may be rare.
   */
  #show({ kind }: stream.Change["body"], connection: number): Bytes | undefined {
    if (kind === "release" || this.#shownOn === connection) return undefined;
    this.#shownOn = connection;
    return this.state.position;
  }

  /** What a check-in brings, if it is genuine. The proof is left out when the device has it. */
  async #genuine(answer: Answer & { kind: "granted" }) {
    const { grant, proof, item, deviceKey, position, labelMark, credit, remaining } = answer;
    const license = { of: this.#of, grant, item, proof: proof.length > 0 ? proof : this.license.proof };
    const { grant: verified, fault } = await this.#verify(license);
    if (!verified) return { fault };
    this.#news = { grant: verified, from: grant };
    const label = stream.heardLabel(this.state, this.label, labelMark);
    const news = { deviceKey: deviceKey || this.state.deviceKey, position, ...label };
    return { found: { verified, license, credit, remaining, news } };
  }

  #apply(s: stream.State, sending: stream.Sending, answer: Answer): boolean {
    const applied = stream.settle(s, sending, answer, () => this.#ask(s));
    const { body } = sending.change;
    const freed = answer.kind === "refused" && answer.code === SEAT_FREED;
    if (applied && answer.kind === "accepted" && body.kind === "report") {
      stream.keepCredit(s, body.item, answer.credit);
      stream.keepRemaining(s, body.item, answer.remaining);
    }
    if (freed && body.kind === "report") stream.seatFreed(s, body.item);
    if ((freed || answer.kind === "accepted") && body.kind === "release") stream.loseSeat(s, body.item);
    return applied;
  }

  /** Asks for a grant, behind all that waits. A refusal ends a grant whose seat was freed. */
  async checkIn(wish: Wish = {}): Promise<Grant> {
    try {
      this.spot = undefined;
      const grant = await this.#askForGrant(wish);
      this.#noRoom = false;
      return grant;
    } catch (error) {
      if (!(error instanceof MusterError) || typeof error.code !== "number") throw error;
      this.#noRoom = error.code === LIMIT_EXCEEDED;
      if (this.license.freed) await this.update((s) => this.#dropFreed(s));
      throw error;
    }
  }

  /**
   * Asks for a grant that lasts until a unix second [BORROW-1]. Another tab may send the stored check-in first, as an
   * ordinary one. So only several ordinary grants show that the server knows no borrowing.
   */
  async borrow(borrowUntil: number): Promise<Grant> {
    await this.settle(); // a check-in that waits may have been decided already
    for (let tries = 1; ; tries++) {
      const grant = await this.checkIn({ borrowUntil });
      const end = Math.min(borrowUntil * 1000, grant.expires?.getTime() ?? Infinity);
      if (grant.borrowed && (grant.activeUntil.getTime() >= end || tries === BORROW_TRIES)) return grant;
      if (tries === BORROW_TRIES) throw refusal(BORROW_NOT_LICENSED, grant.item);
    }
  }

  /** Asks where a place in the server's queue stands now. */
  async askPosition(place: Bytes): Promise<Spot> {
    const { answer } = await this.link.exchange((id) => encodeWait(id, this.state.uuid, place));
    return answer.kind === "waiting" ? answer.spot : { position: 0, askAgain: 0, place }; // a check-in tells the rest
  }

  #dropFreed(s: stream.State): void {
    const { freed, item } = stream.licenseOf(s, this.#of);
    if (freed) stream.loseSeat(s, item, true);
  }

  async #askForGrant(wish: Wish): Promise<Grant> {
    for (let tries = 0, greeted = false; tries < VAIN_MAX; tries++) {
      const { answer, grant, fault } = await this.settle((s) => stream.pushCheckIn(s, this.#ask(s)).tag, wish);
      if (answer?.kind === "granted") {
        if (grant) return grant;
        if (fault) throw fault;
        throw new MusterError("not-genuine", "the server's grant does not prove to come from the vendor", "ask the operator which license the server has, and whether it is for this application");
      }
      if (answer?.kind !== "refused") continue; // it was decided before, and has no grant now
      if (answer.code === LIMIT_EXCEEDED && answer.spot?.place.length) this.spot = answer.spot;
      if (answer.code !== WRONG_PASSWORD || greeted) throw refusal(answer.code, answer.itemName, this.use.product);
      this.link.forgetTicket();
      greeted = true;
    }
    throw inVain();
  }

  /** Gives the seat back: the grant ends the moment that this is sent. It stays while no server answers. */
  async release(): Promise<void> {
    await this.settle();
    await this.link.exchange(encodePing);
    await this.update((s) => {
      const { grant, item } = stream.licenseOf(s, this.#of);
      if (grant.length > 0) stream.push(s, { kind: "release", item });
      stream.loseSeat(s, item);
    });
    await this.settle();
  }

  /** Sends what has its number, without waiting for answers: the page is closing. The next visit settles it. */
  farewell(): void {
    const { changes } = this.state;
    if (!this.inStep || changes.length === 0 || changes[0]?.number === 0) return;
    this.link.farewell(changes.map((c) => (id) => encodeChange(id, stream.placeOf(this.state, c), c.body)));
  }

  /**
   * When to check in again: a moment in the second half of the grant's time, another one for each device [GRANT-1]. At
   * once when the operator has freed the seat, when the grant is another application's or for another license key, and, once
   * only, when the server wants the label: grants may last for months. A borrowed grant waits for its last minutes.
   */
  get renewAt(): number {
    if (!this.grant || this.license.freed) return 0;
    const { borrowed } = this.grant;
    const labelDue = !this.#labelSent && stream.newLabel(this.state, this.label) !== undefined;
    if (!stream.hasLicense(this.state, this.#of) || (labelDue && !borrowed)) return 0;
    const [from, to] = [this.grant.issued.getTime(), this.grant.activeUntil.getTime()];
    const part = ((from / 1000) * 40503 + new DataView(this.state.uuid.buffer, this.state.uuid.byteOffset).getUint32(0)) % 65536;
    return Math.max(from + (to - from) * (0.5 + part / 131072), borrowed ? to - BORROW_RENEWAL_MS : 0);
  }
}

const inVain = (): MusterError =>
  new MusterError("unreachable", "the server's answers lead nowhere", "it is tried again by itself; tell the operator if this stays");
