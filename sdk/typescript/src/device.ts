/** A device as the server knows it: its state, its place in a stream, and the changes that it sends. */

import { EMPTY_RELEASE, isForeign, ownerSettles, withdraw } from "./abandoned.js";
import type { Bytes } from "./bytes.js";
import { equal } from "./bytes.js";
import type { Uses } from "./counter.js";
import { DAY_MS, nextStart } from "./days.js";
import { isDiskFull, MusterError, refusal } from "./errors.js";
import { type Grant, mayPermit, peek, proofName, verifyGrant } from "./grant.js";
import { Holder, type Setup } from "./holder.js";
import type { Hosted } from "./hosted.js";
import type { LicenseKey } from "./licensekey.js";
import { type Link, serverClock } from "./link.js";
import { machineToBind } from "./machine.js";
import {
  type Answer, type Body, CAUSE_REVOKED, type CheckIn, encodeChange, encodePing, encodeWait, isMetered, isShortSeat,
  QUOTA_USED, SEAT_STAYS, type Spot, TERM_CREDIT, TERM_ITEM_V2, TERM_LABEL, TERM_PROCESS, TERM_REASONS, TERM_REMAINING,
  type Use, type Wish,
} from "./messages.js";
import { MemoryStore } from "./platform.js";
import { Presence } from "./presence.js";
import { isAway, LIMIT_EXCEEDED, type Loss, narrow, SEAT_FREED } from "./reason.js";
import { renewal } from "./schedule.js";
import * as seat from "./seat.js";
import { ALLOW_PROCESS } from "./sentences.js";
import type { License } from "./state.js";
import * as stream from "./state.js";
import { PERIOD_SPREAD_MS, REFRESH_MS } from "./timing.js";
import { userMachine } from "./user.js";

const VAIN_MAX = 8; // answers in a row that settle no change
const WRONG_PASSWORD = 102;
const VALIDATION_MISMATCH = 114;
const LABEL_NOW = 2; // the label mark of a refusal that asks for the check-in again, with the label
const IDENTITY_BYTES = 97; // of the server, at the start of a proof

const BORROW_NOT_LICENSED = 126;
const BORROW_TRIES = 3;
const TERMS = TERM_CREDIT | TERM_ITEM_V2 | TERM_REMAINING | TERM_REASONS;
/** How long a check-in that the application does not need waits for a server. */
const REVISION_WAIT_MS = 2_000;

const sameServer = (one: Bytes, other: Bytes): boolean =>
  equal(one.subarray(0, IDENTITY_BYTES), other.subarray(0, IDENTITY_BYTES));

/** What became of a change. A grant that does not verify may have a fault that says why. */
interface Outcome {
  answer?: Answer;
  grant?: Grant;
  fault?: MusterError;
}

export class Device extends Holder {
  /** The place in the server's queue that came with the last check-in's refusal. */
  spot: (Spot & { cause?: number }) | undefined;
  /** The server has answered this program: the state kept here is as new as the server's. */
  inStep = false;
  /** The last release has left the seat taken [DEV-6]. */
  seatKept = false;
  #quotaFull = false; // by the last report
  #noRoom: MusterError | undefined; // by the last check-in
  #lastGrant: Grant | undefined; // also after it is gone
  #taken = false; // the grant, by another program
  #releasing = false;
  #released = false; // by this program; the stored grant may still serve others
  #closed = false;
  #refreshed = 0; // the last exchange of this program that could bring a revision
  #revisionAsked = 0;
  readonly #setup: Setup;
  #spare: Device | undefined; // see #checkInUnstored
  #unstored: License | undefined; // its grant, until the state can be written
  readonly #presence: Presence;
  readonly #sharedUuid: boolean;
  readonly #mayMove: boolean;
  readonly #leftByPage: number[]; // tags of the changes that an earlier page may have sent when it closed
  #pinged = false; // before the first report of this program
  #lastReport: { tag: number; key: LicenseKey } | undefined; // with the license key under which it first went out
  readonly #of: string; // whose license it goes by
  #standIn: string | undefined; // the license of another project, since no server has answered [APP-9]
  #verified: Bytes = new Uint8Array(0); // what grant was read from
  #news: { grant: Grant; from: Bytes } | undefined; // verified, and on its way into the state
  #labelSent = false; // by this program
  #labelAsked = false; // the server has refused the last check-in, which lacked the label, and wants it [USER-2]
  #shownOn = 0; // the connection that has seen the position of the server's ledger

  constructor(setup: Setup, readonly link: Link, readonly label: string, readonly hosted?: Hosted) {
    super(setup);
    this.#setup = setup;
    this.#presence = new Presence(setup.state.uuid, setup.board);
    this.#sharedUuid = setup.sharedUuid === true;
    this.#mayMove = setup.mayMove === true || hosted !== undefined;
    this.#leftByPage = setup.isPage ? setup.state.changes.map(({ tag }) => tag) : [];
    this.#of = JSON.stringify([link.project, { ...setup.use, released: undefined }]); // an update keeps the grant
  }

  /** What it goes by, as it is kept. */
  get license(): License {
    const license = stream.licenseOf(this.state, this.#goesBy(this.state));
    return this.#released ? { ...license, grant: stream.NO_LICENSE.grant } : license;
  }

  /** The name of its license, or of another project's license while that grant is used. */
  #goesBy(s: stream.State): string {
    return !this.#standIn || stream.hasLicense(s, this.#of) || this.#wasRefused(s) ? this.#of : this.#standIn;
  }

  #wasRefused = (s: stream.State): boolean => s.refused?.includes(this.link.project) === true;

  /** Follows any refusal. */
  async noteRefusal(): Promise<void> {
    this.#standIn = undefined;
    if (!this.#wasRefused(this.state)) await this.update((s) => stream.keepRefusal(s, this.link.project), true);
  }

  get signed(): Bytes {
    return this.#verified;
  }

  get loss(): Loss {
    const { lost, revoked } = this.license;
    return {
      seatLost: lost, revoked, taken: this.#taken, noRoom: this.#noRoom, quotaFull: this.#quotaFull,
      buyer: this.hosted,
    };
  }

  /** Whether it has a grant whose time is not over. */
  get active(): boolean {
    return this.clock.now() < (this.grant?.activeUntil.getTime() ?? 0);
  }

  /** Whether it knows what its license counts. */
  get knowsWay(): boolean {
    return Boolean(this.#lastGrant ?? this.use.chargeWay);
  }

  get item(): number {
    return this.license.item;
  }

  get left(): number {
    return this.grant?.credit === 0 ? Infinity : stream.left(this.state, this.item);
  }

  get remaining(): number | undefined {
    if (!this.grant) return undefined;
    const told = this.state.quotas?.find((q) => q.item === this.item)?.at ?? this.grant.issued.getTime();
    return this.clock.now() < nextStart(this.grant, told) ? stream.remaining(this.state, this.item) : undefined;
  }

  count(s: stream.State, entries: Uses[]): boolean[] {
    const slot = this.clock.slot();
    const counted = entries.map((uses) => {
      const { item, module, count, limited } = this.atPresentHost(uses, s);
      const fits = !limited || count <= stream.left(s, item);
      if (fits) stream.count(s, item, slot, module, count);
      return fits;
    });
    if (this.#setup.isPage && this.inStep && s.changes.length === 0) stream.freeze(s); // it may leave at once
    return counted;
  }

  /** Uses that memory has held while the license moved get the numbers of the new host. */
  atPresentHost(uses: Uses, s = this.state): Uses {
    const { proof, item } = stream.licenseOf(s, this.#of);
    if (!this.#mayMove || !uses.proof || sameServer(uses.proof, proof)) return uses;
    const verified = this.proof && sameServer(this.proof, proof); // else another program has just got the grant
    return { ...uses, item, module: (verified && this.#lastGrant?.modules[uses.name]) || 0 };
  }

  async adopt(state: stream.State): Promise<void> {
    this.state = state;
    if (this.#unstored) stream.keepLicense(state, this.#unstored);
    await this.#takeGrant();
    if (!this.#closed) await this.#presence.show(this.item, this.grant?.activeUntil.getTime());
  }

  override async update<T>(change: (state: stream.State) => T, lax = false): Promise<T> {
    const unstored = this.#unstored;
    if (!unstored) return super.update(change, lax);
    await this.store.update((s) => stream.keepLicense(s, unstored));
    this.#unstored = undefined;
    return super.update(change, lax);
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.link.close();
    await this.#presence.show();
    await this.#spare?.close();
  }

  async #takeGrant(): Promise<void> {
    const { license } = this;
    if (equal(license.grant, this.#verified)) return;
    const news = this.#news;
    const { grant, fault }: Outcome = news && equal(license.grant, news.from) ? news : await this.#verify(license);
    if (this.license.grant !== license.grant) return; // there is a newer one already
    // Terms are missing from a stored grant that an earlier version of the SDK has asked for.
    const why = fault?.code === "not-genuine" ? new MusterError("no-license", fault.what, fault.remedy) : fault;
    if (grant) this.findParts(grant);
    if (grant) this.hosted?.granted();
    if (grant) [this.#lastGrant, this.proof, this.#noRoom] = [grant, license.proof, undefined];
    this.#taken = this.grant !== undefined && license.grant.length === 0 && !license.lost && !this.#releasing;
    [this.grant, this.fault, this.#verified] = [grant, why, license.grant];
  }

  /** The grant of a license. One that does not verify, as for another version of the application, is none. */
  #verify = ({ grant, proof }: License): Promise<Outcome> =>
    verifyGrant(grant, proof, this.vendorKeys, this.state.uuid, this.use)
      .then((verified) => ({ grant: verified }), (fault: unknown) => (fault instanceof MusterError ? { fault } : {}));

  /**
   * Has the server take all that waits now, in order, and returns what it answered to a change of the caller's: `first` may
   * make one, and returns its tag. The wish goes with that change. It ends although the application counts on [APP-7].
   */
  async settle(first?: (s: stream.State) => number, wish: Wish = {}): Promise<Outcome> {
    let result: Outcome = {};
    let lost: MusterError | undefined;
    let tag: number | undefined;
    let reports: number | undefined;
    for (let vain = 0, more = true; more; ) {
      const [made, sending, foreign] = await this.#next((s) => {
        reports ??= stream.reportsDue(s);
        return tag ?? first?.(s);
      });
      tag = made;
      if (!sending) break;
      const { change, fresh } = sending;
      if (fresh && change.body.kind === "report") this.#lastReport = { tag: change.tag, key: this.link.licenseKey };
      const stored = foreign && change.number !== 0 ? EMPTY_RELEASE : change.body;
      const body = this.#complete(stored, change.tag === tag ? wish : {});
      const answer = await (foreign ? this.#sendForeign(sending, body) : this.#exchange(sending, body));
      if (!answer) continue;
      if (body.kind === "check-in") this.#noteLabelAsked(body, answer);
      const { found, fault } = answer.kind === "granted" ? await this.#genuine(answer) : {};
      if (answer.kind === "accepted" && change.body.kind === "report") {
        this.#quotaFull = ((answer.flags ?? 0) & QUOTA_USED) !== 0;
        this.#noteReport(change.body.item);
      }
      if (answer.kind === "accepted") this.seatKept ||= ((answer.flags ?? 0) & SEAT_STAYS) !== 0;
      more = await this.update((s) => {
        [s.awayAt, s.answerTime] = [undefined, this.link.answerTime];
        const sent = s.changes.filter((c) => this.#mayBeAtFormerHost(c));
        if (this.#apply(s, sending, answer) && found) {
          const own = this.#asks(change); // else it was for another page's needs
          if (own && this.#mayMove) this.#follow(s, sent, found.license, found.verified);
          Object.assign(s, found.news);
          stream.keepCredit(s, found.license.item, found.credit);
          stream.keepRemaining(s, found.license.item, found.remaining);
          if (own && !seat.releases(s, found.license.item)) stream.keepLicense(s, found.license);
        }
        if (answer.kind === "refused" && answer.labelMark) { // the next check-in sends the label if the server has another one
          Object.assign(s, stream.heardLabel(s, this.label, answer.labelMark));
          this.#labelSent = false;
        }
        vain = s.changes.some((c) => c.tag === change.tag) ? vain + 1 : 0;
        if (reports && vain === 0 && stream.isReport(change)) reports--;
        return !s.changes.every(stream.isReport) || (reports !== 0 && s.changes.length + s.lines.length > 0);
      }, true);
      if (vain === VAIN_MAX) throw lost ?? inVain();
      const homeless = answer.kind === "refused" && answer.stream === 0 && !this.#labelAsked; // it gets no stream
      if (change.tag === tag) result = { answer, grant: found?.verified, fault };
      else if (answer.kind === "refused" && (homeless || (stream.isReport(change) && answer.code !== SEAT_FREED))) {
        lost = refusal(answer.code, answer.itemName, "use" in change.body ? change.body.use : undefined, answer.reason);
      }
      if (homeless || (this.#labelAsked && change.tag === tag)) break; // what waits is kept for the next check-in
    }
    if (lost) throw lost;
    return result;
  }

  /** Lets `make` add a change, and returns its tag, the change to send next, and whether that is foreign. */
  async #next(make: (s: stream.State) => number | undefined) {
    const take = (s: stream.State) =>
      [make(s), stream.next(s, () => this.#ask(s)), isForeign(s, this.use, this.#setup.ofOthers === true)] as const;
    if (!this.#needsPing(this.state)) {
      // The store may have newer usage than this.state.
      const next = await this.update((s) => (this.#needsPing(s) ? undefined : take(s)), this.state.stream === 0);
      if (next) return next;
    }
    await this.link.exchange(encodePing);
    this.#pinged = true;
    return this.update(take, this.state.stream === 0);
  }

  /** A report that has gone out can't follow its license to another host. So the first one waits for a host. */
  #needsPing(s: stream.State): boolean {
    return this.#mayMove && !this.#pinged && stream.unsent(s) > 0;
  }

  /** Whether a change may have gone out under an earlier license key. */
  #mayBeAtFormerHost({ tag, sent, number }: stream.Change): boolean {
    const onlyHere = this.#lastReport?.tag === tag && this.#lastReport.key === this.link.licenseKey;
    return (sent && number !== 0 && !onlyHere) || this.#leftByPage.includes(tag);
  }

  #noteLabelAsked({ label }: CheckIn, answer: Answer): void {
    if (answer.kind === "granted") this.#labelAsked = false;
    if (answer.kind !== "refused") return;
    this.#labelAsked = answer.labelMark === LABEL_NOW && Boolean(this.label) && !label;
  }

  /** A hosted license may have moved to another host. That one gets the usage that waits [HOST-4]. */
  #follow(s: stream.State, sent: stream.Change[], { proof, item }: License, { modules }: Grant): void {
    const former = stream.licenseOf(s, this.#of);
    if (former.of !== this.#of || sameServer(former.proof, proof)) return;
    seat.dropCharged(s, former.item, sent);
    const ordinals = Object.entries(this.#lastGrant?.modules ?? {}).map(([name, old]) => [old, modules[name]] as const);
    seat.moveUsage(s, former.item, item, new Map(ordinals));
  }

  /** Ends the grant, also for the next run. The background work goes on asking for one. */
  async endGrant(): Promise<void> {
    if (this.grant) await this.update((s) => seat.end(s, this.#of));
  }

  /** A revision comes once for the whole stream, so reports bring it only while no other application checks in. */
  #noteReport(item: number): void {
    const [newest] = this.state.licenses?.slice(-1) ?? [];
    if (item === this.item && newest?.of === this.#of) this.#refreshed = this.clock.now();
  }

  /** Whether to ask for a revision: after a day without contact, or when another application has a newer one. */
  get stale(): boolean {
    if (!this.grant || this.grant.borrowed) return false;
    if (this.hosted?.entered) return true;
    const revised = seat.revisionOf(this.state, this.item) > Math.max(this.#revisionAsked, peek(this.signed).revision);
    return revised || this.clock.now() >= Math.max(this.grant.issued.getTime(), this.#refreshed) + REFRESH_MS;
  }

  /**
   * Asks for a revision [SOLD-4]. The grant is still valid, so a failure is no problem, unless the license is hosted:
   * then the portal has to be asked. It pings first: a check-in without an answer would wait in the state.
   */
  async refresh(): Promise<void> {
    const ask = async () => {
      await this.link.exchange(encodePing);
      [this.#refreshed, this.#revisionAsked] = [this.clock.now(), seat.revisionOf(this.state, this.item)];
      await this.checkIn();
    };
    await this.link.once(ask, REVISION_WAIT_MS).catch((error: unknown) => this.hosted && Promise.reject(error));
  }

  #asks = ({ body }: stream.Change): boolean => body.kind === "check-in" && stream.sameUse(body.use, this.use);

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

  /** A stored change as it goes out now. Another machine may have stored it, or an earlier SDK with fewer terms. */
  #complete(body: Body, wish: Wish): Body {
    const { uuid, user, labelMark } = this.state;
    const ofUser = user && { userMachine: userMachine(uuid, user.device, machineToBind(this.machine)) };
    if (body.kind === "check-in") {
      // The server keeps one label for all machines of a user, so another machine may have replaced it.
      const label = this.#labelAsked || (user && labelMark) ? this.label : body.label;
      const validation = this.#processName(body.use);
      const terms = TERMS | (this.label ? TERM_LABEL : 0) | (validation ? TERM_PROCESS : 0);
      const use = validation ? { ...body.use, validation } : body.use;
      return { ...body, use, label, terms, machine: machineToBind(this.machine), ...wish, ...ofUser };
    }
    if (body.kind === "release") return { ...body, ...ofUser };
    const own = body.item === this.item && this.grant !== undefined && isMetered(this.grant.chargeWay);
    return own || stream.remaining(this.state, body.item) !== undefined ? { ...body, terms: TERM_REMAINING } : body;
  }

  /** Stands in for a missing validation value. It is not stored, so a renamed program keeps its grant. */
  #processName({ validation, deployment }: Use): string | undefined {
    return validation || deployment === "browser" || deployment === "mobile" ? undefined : this.#setup.processName;
  }

  /** Sends in the place of another program's check-in, see abandoned.ts. Undefined: there is no answer to apply. */
  async #sendForeign(sending: stream.Sending, body: Body): Promise<Answer | undefined> {
    await this.link.connect(); // an offline program must not wait
    if (await ownerSettles(this.store, sending.change)) return undefined;
    const answer = await this.#exchange(sending, body, 0);
    if (answer.kind !== "no-stream" || answer.challenge === 0n) return answer;
    await this.update((s) => withdraw(s, sending.change, this.#ask(s)));
    return undefined;
  }

  /** Sends a change, and again with the word that the server challenges it with. */
  async #exchange(sending: stream.Sending, body: Body, challengesMax = VAIN_MAX): Promise<Answer> {
    for (let shown = 0n, tries = 0; ; tries++) {
      const message = (id: number, on: number) => encodeChange(id, sending.place, body, shown, this.#show(body, on));
      const heard = this.clock.listen();
      const { answer, again } = await this.link.exchange(message);
      this.inStep = true;
      if (answer.kind === "granted" && !heard(answer.time)) throw serverClock();
      sending.again ||= again;
      if (answer.kind !== "no-stream" || answer.challenge === 0n || answer.challenge === shown) return answer;
      if (tries === challengesMax) return answer;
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
    const released = applied && (freed || answer.kind === "accepted") && body.kind === "release";
    if (released && (body.terms || !seat.hasLoan(s, body.item))) stream.loseSeat(s, body.item);
    if (answer.kind === "refused") this.#endGrants(s, sending.change, answer);
    return applied;
  }

  #endGrants(s: stream.State, change: stream.Change, { reason, ended }: Answer & { kind: "refused" }): void {
    if (reason?.cause === CAUSE_REVOKED && change.body.kind === "report") seat.revoke(s, change.body.item);
    if (ended) seat.endFreed(s, ended);
    if (ended && this.#asks(change)) seat.endOlder(s, this.#of, ended);
  }

  /** Asks for a grant, behind all that waits. A refusal ends a grant whose seat was freed. */
  async checkIn(wish: Wish = {}): Promise<Grant> {
    if (this.hosted) this.hosted.entered = false;
    try {
      [this.spot, this.#released] = [undefined, false];
      const grant = await this.#askForGrant(wish).catch((error: unknown) => this.#checkInUnstored(wish, error));
      this.#noRoom = undefined;
      if (this.remaining) this.#quotaFull = false; // a revision or a new period has brought room
      return grant;
    } catch (error) {
      if (error instanceof MusterError && isAway(error)) await this.#takeCoveringGrant();
      if (!(error instanceof MusterError) || typeof error.code !== "number") throw error;
      const name = error.code === VALIDATION_MISMATCH && this.#processName(this.use);
      const noRoom = error.code === LIMIT_EXCEEDED;
      this.#noRoom = noRoom ? narrow(error, this.#lastGrant, this.use.chargeWay, this.spot !== undefined) : undefined;
      if (this.license.freed) await this.update((s) => this.#dropFreed(s));
      throw this.#noRoom ?? (name ? new MusterError(error.code, error.what, ALLOW_PROCESS(name)) : error);
    }
  }

  /**
   * Gets a known device its grant while the disk is full [APP-6]. A stream whose answers are not stored would look like
   * a clone in the next run, so this uses a second one. It shows no device key: the server forgets such streams first,
   * and so keeps those that have usage. It takes no credit and no loan, which would be lost with the process.
   */
  async #checkInUnstored(wish: Wish, failure: unknown): Promise<Grant> {
    const { uuid, user, stream: known, credits } = this.state;
    if (!isDiskFull(failure) || !known || credits?.length || wish.borrowUntil) throw failure;
    const store = new MemoryStore(uuid);
    const state = Object.assign(store.state, { user });
    this.#spare ??= new Device({ ...this.#setup, store, state, board: undefined }, this.link, this.label);
    const spare = this.#spare;
    const grant = await spare.checkIn(wish).finally(() => (this.spot = spare.spot));
    this.#unstored = spare.license;
    await this.adopt(this.state);
    return grant;
  }

  /** A valid grant for another use or project, such as an earlier version, that covers this one too [APP-3]. */
  async coveringLicense(): Promise<License | undefined> {
    const ended = stream.hasLicense(this.state, this.#of) && this.license.grant.length === 0;
    const end = ({ grant }: License) => peek(grant).activeUntil;
    const others = (this.state.licenses ?? []).filter((l) => !l.freed && end(l) > this.clock.now());
    for (const license of this.active || ended ? [] : others.sort((a, b) => end(b) - end(a))) {
      const [project, { validation, instances = 0 }] = JSON.parse(license.of) as [string, Use];
      const serves = (project === this.link.project || !this.#wasRefused(this.state))
        && validation === this.use.validation && instances >= (this.use.instances ?? 0); // the server checks these
      const { grant } = serves && mayPermit(license.grant, this.use.modules) ? await this.#verify(license) : {};
      if (grant && (grant.machine === 0n || this.hasMark(this.state.uuid, grant.machine))) return license;
    }
    return undefined;
  }

  /** Follows a check-in without an answer. That one stays in the state, so the server decides when it is back. */
  async #takeCoveringGrant(): Promise<void> {
    const license = await this.coveringLicense();
    if (!license) return;
    if (stream.projectOf(license.of) !== this.link.project) this.#standIn = license.of;
    await this.update((s) => this.#standIn || stream.keepLicense(s, { ...license, of: this.#of }));
  }

  /**
   * Asks for a grant that lasts until a unix second [BORROW-1]. Another tab may send the stored check-in first, as an
   * ordinary one. So it is tried several times.
   */
  async borrow(borrowUntil: number): Promise<Grant> {
    await this.settle(); // a check-in that waits may have been decided already
    for (let tries = 1; ; tries++) {
      const grant = await this.checkIn({ borrowUntil });
      const end = Math.min(borrowUntil * 1000, grant.expires?.getTime() ?? Infinity);
      if (grant.borrowed && (grant.activeUntil.getTime() >= end || tries === BORROW_TRIES)) {
        await this.update((s) => seat.noteBorrowed(s, this.#of, grant.activeUntil.getTime()));
        return grant;
      }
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
    const worksOffline = (this.active && this.left > 0) || (await this.coveringLicense());
    if (!worksOffline) await this.link.connect(); // a check-in that can't leave the machine is not stored [APP-12]
    for (let tries = 0, greeted = false; tries < VAIN_MAX; tries++) {
      const { answer, grant, fault } = await this.settle((s) => stream.pushCheckIn(s, this.#ask(s)).tag, wish);
      if (answer?.kind === "granted") {
        if (grant) return grant;
        if (fault) throw fault;
        throw new MusterError("not-genuine", "the server's grant does not prove to come from the vendor", "ask the operator which license the server has, and whether it is for this application");
      }
      if (answer?.kind !== "refused") continue; // it was decided before, and has no grant now
      if (this.#labelAsked) continue;
      if (answer.code === LIMIT_EXCEEDED && answer.spot?.place.length) {
        this.spot = { ...answer.spot, cause: answer.reason?.cause };
      }
      if (answer.code !== WRONG_PASSWORD || greeted) {
        throw refusal(answer.code, answer.itemName, this.use, answer.reason);
      }
      this.link.forgetTicket();
      greeted = true;
    }
    throw inVain();
  }

  /**
   * Only a floating or server seat is given back at the end. A release would end a loan, and that of any other seat
   * counts against FreeCap. A shared client UUID may have a valid grant in another store [SOLD-6].
   */
  get mayReleaseAtEnd(): boolean {
    const { grant } = this;
    return grant !== undefined && isShortSeat(grant.chargeWay) && !this.#sharedUuid
      && !seat.hasLoan(this.state, this.item);
  }

  /** Gives the seat back: the grant ends the moment that this is sent. It stays while no server answers. */
  async release(): Promise<void> {
    [this.#releasing, this.#taken, this.seatKept] = [true, false, false];
    await this.#release().finally(() => (this.#releasing = false));
  }

  async #release(): Promise<void> {
    await this.settle();
    await this.link.exchange(encodePing);
    if (this.#released) return;
    this.#released = true;
    try {
      await this.#leave();
    } catch (error) {
      this.#released = false;
      await this.adopt(this.state);
      throw error;
    }
    await this.settle();
  }

  async #leave(): Promise<void> {
    await this.adopt(this.state); // first, so that one of two programs that release together finds no other
    const [{ item, state: { uuid } }, { twins }, now] = [this, this.#setup, this.clock.now()];
    const [othersRun, twinHolds] = [await this.#presence.anyRuns(item, now), await twins?.hold(uuid, item, now)];
    const leaver = { of: this.#of, othersRun, twinHolds, sharedUuid: this.#sharedUuid };
    await this.update((s) => seat.release(s, { ...leaver, ask: () => this.#ask(s) }));
    if (seat.releases(this.state, item)) await twins?.endGrants(uuid, item);
  }

  /** Sends what has its number, without waiting for answers: the page is closing. The next visit settles it. */
  farewell(): void {
    void this.#presence.show(); // a page with a lock is not kept for the Back button
    const foreign = this.state.changes.findIndex((c) => c.body.kind === "check-in" && !this.#asks(c)); // [APP-12]
    const changes = this.state.changes.slice(0, foreign < 0 ? undefined : foreign);
    if (!this.inStep || changes.length === 0 || changes[0]?.number === 0) return;
    this.link.farewell(changes.map((c) => (id) => encodeChange(id, stream.placeOf(this.state, c), c.body)));
  }

  /**
   * When to check in again: a moment late in the grant's time, another one for each device [GRANT-1]. At
   * once when the operator has freed the seat, when the grant is another application's or for another license key, and, once
   * only, when the server wants the label: grants may last for months. A borrowed grant waits for its last minutes.
   */
  get renewAt(): number {
    if (!this.grant || this.license.freed) return 0;
    const { borrowed } = this.grant;
    const labelDue = !this.#labelSent && stream.newLabel(this.state, this.label) !== undefined;
    if (!stream.hasLicense(this.state, this.#of) || (labelDue && !borrowed)) return 0;
    const from = this.grant.issued.getTime();
    if (from > this.clock.now() + DAY_MS) return 0; // the server's clock was ahead
    const part = ((from / 1000) * 40503 + new DataView(this.state.uuid.buffer, this.state.uuid.byteOffset).getUint32(0)) % 65536;
    const newPeriod = nextStart(this.grant, from) + (PERIOD_SPREAD_MS * part) / 65536;
    return Math.min(renewal(this.grant, part / 65536), borrowed ? Infinity : newPeriod);
  }
}

const inVain = (): MusterError =>
  new MusterError("unreachable", "the server's answers lead nowhere", "it is tried again by itself; tell the operator if this stays");
