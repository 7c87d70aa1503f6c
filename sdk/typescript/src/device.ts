/** A device as the server knows it: its state, its place in a stream, and the changes that it sends. */

import type { Bytes } from "./bytes.js";
import { equal } from "./bytes.js";
import type { ServerClock } from "./clock.js";
import { MusterError, refusal } from "./errors.js";
import { type Grant, proofName, verifyGrant } from "./grant.js";
import { type Link, serverClock } from "./link.js";
import { type Answer, type CheckIn, encodeChange, encodePing, QUOTA_USED, TERM_CREDIT, type Use } from "./messages.js";
import { machineToBind } from "./machine.js";
import type { Store } from "./platform.js";
import { LIMIT_EXCEEDED } from "./reason.js";
import type { License } from "./state.js";
import * as stream from "./state.js";

const VAIN_MAX = 8; // answers in a row that settle no change
const SEAT_FREED = 160;
const WRONG_PASSWORD = 102;

export class Device {
  /** As this program saw it last. */
  state: stream.State;
  /** Verified. */
  grant: Grant | undefined;
  /** The server has answered this program: the state kept here is as new as the server's. */
  inStep = false;
  #quotaFull = false; // by the last report
  #noRoom = false; // by the last check-in
  readonly #of: string; // whose license it goes by
  #verified: Bytes = new Uint8Array(0); // what grant was read from
  #news: { grant: Grant; from: Bytes } | undefined; // verified, and on its way into the state
  #labelSent = false; // by this program
  #shownOn = 0; // the connection that has seen the position of the server's ledger

  constructor(
    readonly store: Store,
    state: stream.State,
    readonly clock: ServerClock,
    readonly link: Link,
    readonly vendorKeys: Bytes[],
    readonly use: Use,
    readonly label: string,
    /** Mark of this machine. */
    readonly machine: bigint,
  ) {
    this.state = state;
    this.#of = JSON.stringify([link.project, use]);
    clock.sync(state.clock);
  }

  /** What it goes by, as it is kept. */
  get license(): License {
    return stream.licenseOf(this.state, this.#of);
  }

  /** The grant as the server signed it. */
  get signed(): Bytes {
    return this.#verified;
  }

  /** The server has told this program that the quota is used up. */
  get quotaUsed(): boolean {
    return this.#quotaFull || this.#noRoom;
  }

  /** Changes the stored state, in step with all other tabs, and uses it from then on. */
  async update<T>(change: (state: stream.State) => T, lax = false): Promise<T> {
    const [result, state] = await this.store.update((s) => {
      s.clock = this.clock.sync(s.clock);
      return [change(s), s] as const;
    }, lax);
    await this.adopt(state);
    return result;
  }

  /**
   * Keeps the time, so that the next run does not go back behind it [CLI-11], if the kept one is at least so many milliseconds
   * behind. Without a grant it does not matter, and a full disk is no reason to stop.
   */
  async keepTime(step: number): Promise<void> {
    if (this.license.grant.length === 0 || this.clock.now() < this.state.clock.seen + step) return;
    await this.update(() => undefined, true).catch(() => undefined);
  }

  /** Goes by a state, and verifies its grant if that is another one. */
  async adopt(state: stream.State): Promise<void> {
    this.state = state;
    const { license } = this;
    if (equal(license.grant, this.#verified)) return;
    const news = this.#news;
    const grant = news && equal(license.grant, news.from) ? news.grant : await this.#verify(license);
    if (this.license.grant !== license.grant) return; // there is a newer one already
    [this.grant, this.#verified] = [grant, license.grant];
  }

  /** The grant of a license. One that does not verify, since it was for another version of the application, say, is none. */
  #verify = ({ grant, proof }: License): Promise<Grant | undefined> =>
    verifyGrant(grant, proof, this.vendorKeys, this.state.uuid, this.use).catch(() => undefined);

  /**
   * Has the server take all that waits, in order, and returns what it answered to a change of the caller's: `first` may
   * make one, and returns its tag.
   */
  async settle(first?: (s: stream.State) => number): Promise<{ answer?: Answer; grant?: Grant }> {
    let result: { answer?: Answer; grant?: Grant } = {};
    let lost: MusterError | undefined;
    let tag: number | undefined;
    for (let vain = 0, more = true; more; ) {
      const [made, sending] = await this.update((s) => [tag ?? first?.(s), stream.next(s, () => this.#ask(s))] as const, this.state.stream === 0);
      tag = made;
      if (!sending) break;
      const answer = await this.#exchange(sending);
      const found = answer.kind === "granted" ? await this.#genuine(answer) : undefined;
      const { change } = sending;
      if (answer.kind === "accepted" && change.body.kind === "report") {
        this.#quotaFull = ((answer.flags ?? 0) & QUOTA_USED) !== 0;
      }
      more = await this.update((s) => {
        if (this.#apply(s, sending, answer) && found) {
          Object.assign(s, found.news);
          stream.keepCredit(s, found.license.item, found.credit);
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
      if (change.tag === tag) result = { answer, grant: found?.verified };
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
      kind: "check-in", use: this.use, bootClock: Math.floor(this.clock.boot()), knownProof: proofName(stream.licenseOf(s, this.#of).proof), deviceKey: s.deviceKey, position: s.position ?? new Uint8Array(0), label, terms: TERM_CREDIT, machine: machineToBind(this.machine),
    };
  };

  /** Sends a change, and again with the word that the server challenges it with. */
  async #exchange(sending: stream.Sending): Promise<Answer> {
    const { change, place } = sending;
    for (let shown = 0n, tries = 0; ; tries++) {
      const { answer, again } = await this.link.exchange((id, on) => encodeChange(id, place, change.body, shown, this.#show(change.body, on)));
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
  async #genuine({ grant, proof, item, deviceKey, position, labelMark, credit }: Answer & { kind: "granted" }) {
    const license = { of: this.#of, grant, item, proof: proof.length > 0 ? proof : this.license.proof };
    const verified = await this.#verify(license);
    if (!verified) return undefined;
    this.#news = { grant: verified, from: grant };
    return { verified, license, credit, news: { deviceKey: deviceKey || this.state.deviceKey, position, ...stream.heardLabel(this.state, this.label, labelMark) } };
  }

  #apply(s: stream.State, sending: stream.Sending, answer: Answer): boolean {
    const applied = stream.settle(s, sending, answer, () => this.#ask(s));
    const { body } = sending.change;
    const freed = answer.kind === "refused" && answer.code === SEAT_FREED;
    if (applied && answer.kind === "accepted" && body.kind === "report") stream.keepCredit(s, body.item, answer.credit);
    if (freed && body.kind === "report") stream.seatFreed(s, body.item);
    if ((freed || answer.kind === "accepted") && body.kind === "release") stream.loseSeat(s, body.item);
    return applied;
  }

  /** Asks for a grant, behind all that waits. A refusal ends a grant whose seat was freed. */
  async checkIn(): Promise<Grant> {
    try {
      const grant = await this.#askForGrant();
      this.#noRoom = false;
      return grant;
    } catch (error) {
      if (!(error instanceof MusterError) || typeof error.code !== "number") throw error;
      this.#noRoom = error.code === LIMIT_EXCEEDED;
      if (this.license.freed) await this.update((s) => this.#dropFreed(s));
      throw error;
    }
  }

  #dropFreed(s: stream.State): void {
    const { freed, item } = stream.licenseOf(s, this.#of);
    if (freed) stream.loseSeat(s, item, true);
  }

  async #askForGrant(): Promise<Grant> {
    for (let tries = 0, greeted = false; tries < VAIN_MAX; tries++) {
      const { answer, grant } = await this.settle((s) => stream.pushCheckIn(s, this.#ask(s)).tag);
      if (answer?.kind === "granted") {
        if (grant) return grant;
        throw new MusterError("not-genuine", "the server's grant does not prove to come from the vendor", "ask the operator which license the server has, and whether it is for this application");
      }
      if (answer?.kind !== "refused") continue; // it was decided before, and has no grant now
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
   * only, when the server wants the label: grants may last for months.
   */
  get renewAt(): number {
    if (!this.grant || this.license.freed) return 0;
    if (!stream.hasLicense(this.state, this.#of) || (!this.#labelSent && stream.newLabel(this.state, this.label) !== undefined)) return 0;
    const [from, to] = [this.grant.issued.getTime(), this.grant.activeUntil.getTime()];
    const part = ((from / 1000) * 40503 + new DataView(this.state.uuid.buffer, this.state.uuid.byteOffset).getUint32(0)) % 65536;
    return from + (to - from) * (0.5 + part / 131072);
  }
}

const inVain = (): MusterError =>
  new MusterError("unreachable", "the server's answers lead nowhere", "it is tried again by itself; tell the operator if this stays");
