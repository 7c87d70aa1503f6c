/** What an application holds: it works under a grant, counts what it uses, and leaves the rest to a timer. */

import { type CallOptions, throwIfAborted, unlessAborted } from "./abort.js";
import { Adder } from "./adder.js";
import { buyerError, withPage } from "./buyer.js";
import { equal, hex, utf8 } from "./bytes.js";
import { ServerClock, SLOT_MS } from "./clock.js";
import { Counter, type Uses } from "./counter.js";
import { DAY_MS, releaseDay, startOfDay } from "./days.js";
import { Device } from "./device.js";
import { isDeviceLicense, parseDeviceLicense } from "./devicelicense.js";
import { closed, isDiskFull, MusterError } from "./errors.js";
import { callSafely, type EventKind, Events, type Listener, type Situation } from "./events.js";
import { type Feature, Features, type StartChild } from "./feature.js";
import { type Grant, parseVendorKeys } from "./grant.js";
import type { Holder } from "./holder.js";
import type { Hosted } from "./hosted.js";
import { parseLicenseKey } from "./licensekey.js";
import { Link } from "./link.js";
import type { Use } from "./messages.js";
import { Patience } from "./patience.js";
import type { Platform, Turn } from "./platform.js";
import { BRIEF_MS, SeatQueue } from "./queue.js";
import { explain, isAway, isNoRoom, LIMIT_EXCEEDED, reasonOf } from "./reason.js";
import { longPause, retryAtEnd, retryLimit, retryPause, retryStopped, Schedule } from "./schedule.js";
import {
  BUYER_SEAT_KEPT_REMEDY, FEATURE_NEEDS_START, FEATURE_NEEDS_START_REMEDY, FEATURE_UNNAMED, FEATURE_UNNAMED_REMEDY,
  SEAT_KEPT, SEAT_KEPT_REMEDY, UNSENT,
} from "./sentences.js";
import { Sightings } from "./sightings.js";
import { needsServer, Standalone } from "./standalone.js";
import { freeze, type State, unsent } from "./state.js";
import { type Timer, within } from "./timers.js";
import { ADDER_INTERVAL_MS, LAST_SEND_MS, START_RENEWAL_MS } from "./timing.js";
import { isLabel, userLabel } from "./user.js";
import { type CheckInOptions, timeToWait } from "./waiting.js";

export interface Options {
  /** The string that the operator gave, or a device license. */
  licenseKey: string;
  /** The text of the vendor's .key.pub, built into the application; several while keys change. Trust comes from it alone. */
  vendorKey: string | string[];
  /** What the application is and needs: it has to match an item of the license. */
  use: Use;
  /** What people call this device, such as its host name: at most 100 bytes. It goes only to a server whose operator has allowed that. */
  label?: string;
  /**
   * The person who works with the application: at most 64 bytes, on one line. The seat then belongs to this name, on
   * any machine, and the label is "user@label". Several users may share a device. A device license ignores it.
   */
  namedUser?: string;
  /** Called when `valid`, `grant`, `problem` or `unsent` may have changed. */
  onChange?: (client: Client) => void;
  /**
   * Receives the errors of the background work, and "unsent" from `close`. With it, the background work asks each
   * server once and tries again by its timer, which keeps no program from ending.
   */
  onProblem?: (problem: MusterError) => void;
  /** Posts to the server in the place of the platform's own. */
  fetch?: typeof fetch;
  /** For the SDK itself: `start` has got the license key for an activation code. */
  hosted?: Hosted;
  /** For the SDK itself: the license is hosted, though this client asks no portal. See `forOthers`. */
  mayMove?: boolean;
  /** For the SDK itself: this client only sends what others have left. See `forOthers`. */
  ofOthers?: boolean;
  /** For the SDK itself: a newer license key of the same server, whose addresses count. */
  addressesOf?: string;
  /** For the SDK itself: `start` has made this client, and the application does not keep its seat. */
  releasesAtEnd?: boolean;
  /** For the SDK itself: how a client of `start` gets the children of its features. */
  startChild?: StartChild;
  /**
   * For the SDK itself: the turns that a client takes with its children. They share one stream, and at the same time
   * each would send the changes of all.
   */
  family?: Turn;
}

/** The options of a client that only sends what another user or device has left, or a program that is ending. */
export const forOthers = ({ hosted, ...options }: Options): Options => ({
  ...options, licenseKey: hosted?.purchase.licenseKey ?? options.licenseKey,
  mayMove: options.mayMove || hosted !== undefined, ofOthers: true, onChange: undefined, onProblem: undefined,
  releasesAtEnd: false, startChild: undefined, family: undefined,
});

const PAUSE_MS = 300; // without a further use, before usage gets its number
const FROZEN_MAX = 8; // changes that wait; usage behind them is added up

function labelOf({ label = "" }: Options, { user }: State): string {
  if (!isLabel(label)) throw new RangeError("a label has at most 100 bytes, on one line");
  return user ? userLabel(user.name, label) : label;
}

export function checkProduct(product: string): void {
  if (!product) throw new RangeError("the product is missing");
}

/** What an application needs has to fit into a request. */
function checkUse({ modules = [], product, edition = "", deployment = "", validation = "", released }: Use): void {
  releaseDay({ released });
  const long = [product, edition, deployment, validation, ...modules].find((text) => utf8(text).length > 255);
  checkProduct(product);
  if (long !== undefined) throw new RangeError(`${long.slice(0, 20)}… is longer than 255 bytes`);
  if (modules.length > 64) throw new RangeError(`${modules.length} modules, at most 64 are allowed`);
}

/** A device license makes a device that has no link to any server. */
function holderOf(options: Options, platform: Platform, state: State): Holder {
  const { licenseKey, vendorKey, fetch } = options;
  const clock = new ServerClock(platform.bootClock);
  const setup = () => ({
    store: platform.store, state, clock, vendorKeys: [vendorKey].flat().flatMap(parseVendorKeys),
    use: { deployment: platform.deployment, ...options.use }, machine: platform.machine,
    board: platform.board, sharedUuid: platform.sharedUuid || state.user !== undefined, mayMove: options.mayMove,
    isPage: platform.deployment === "browser", twins: platform.twins, processName: platform.processName,
    ofOthers: options.ofOthers,
  });
  if (isDeviceLicense(licenseKey)) return new Standalone(setup(), parseDeviceLicense(licenseKey));
  const listen = () => clock.listen();
  const { addresses } = parseLicenseKey(options.addressesOf ?? licenseKey);
  const key = { ...parseLicenseKey(licenseKey), addresses };
  const link = new Link({ licenseKey: key, uuid: state.uuid, listen, fetch, watchConnect: platform.watchConnect });
  return new Device(setup(), link, labelOf(options, state), options.hosted);
}

/** The state of a user notes whose it is: a program with another user may send its usage. */
async function loadState({ store, user }: Platform): Promise<State> {
  const state = await store.load();
  if (!user || (state.user && equal(state.user.device, user.device))) return state;
  return store.update((s) => Object.assign(s, { user }));
}

export const keptForNextRun = (): MusterError =>
  new MusterError("unsent", UNSENT, "it is sent when a license server answers");

export class Client {
  readonly #device: Holder;
  /** The same device if it has a license server; undefined under a device license. */
  readonly #served: Device | undefined;
  readonly #platform: Platform;
  readonly #counter: Counter;
  readonly #events: Events;
  readonly #patience = new Patience();
  readonly #began = performance.now();
  readonly #sightings = new Sightings();
  readonly #adders = new Set<Adder>();
  readonly #subscribers = new Set<() => void>();
  readonly #onProblem: Options["onProblem"];
  readonly #features: Features | undefined;
  readonly #family: Turn;
  readonly #releasesAtEnd: boolean;
  #problem: MusterError | undefined;
  #wanted = false; // there was a check-in: renew the grant
  #need = ""; // for a check-in, at the last look
  #failures = 0;
  #pause: Timer | undefined;
  #closed = false;
  readonly #leaving = new AbortController();
  readonly #schedule = new Schedule(() => this.now, () => void this.#work());
  readonly #queue = new SeatQueue({
    contact: (work, signal, brief) => this.#contact(work, signal, brief),
    valid: () => this.valid,
    moved: () => this.#onChange(),
    closing: this.#leaving.signal,
  });

  /** Applications call `open`. */
  static async start(options: Options, platform: Platform): Promise<Client> {
    const client = new Client(options, platform, await loadState(platform));
    await client.#device.adopt(client.#device.state);
    await client.#device.keepTime(SLOT_MS); // the program may be killed
    const license = client.#served?.license;
    client.#wanted = license !== undefined && (license.grant.length > 0 || license.lost === true);
    client.#events.look();
    client.#need = client.#needNow();
    client.#schedule.plan(client.unsent > 0 || client.#isDue() || client.#served?.stale ? 0 : client.#nextPause());
    return client;
  }

  private constructor(options: Options, platform: Platform, state: Holder["state"]) {
    checkUse(options.use);
    this.#device = holderOf(options, platform, state);
    this.#served = this.#device instanceof Device ? this.#device : undefined;
    this.#platform = platform;
    this.#counter = new Counter(this.#device, () => this.#onChange(), () => this.reason);
    this.#events = new Events(() => this.#situation(), () => this.#onChange());
    if (options.onChange) this.subscribe(() => options.onChange?.(this));
    const { onProblem, startChild } = options;
    this.#features = startChild && new Features(startChild, this, this.#leaving.signal);
    this.#family = options.family ?? ((work) => work());
    this.#releasesAtEnd = options.releasesAtEnd === true;
    this.#onProblem = onProblem && ((problem) => callSafely(() => onProblem(problem)));
  }

  /** The client UUID, by which operators see the device. */
  get uuid(): string {
    return hex(this.#device.state.uuid).toUpperCase().replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
  }
  /** The code for which a device license is issued. */
  get deviceCode(): string {
    return this.#device.deviceCode;
  }
  /** Whether the application may work now. It does not contact the server. */
  get valid(): boolean {
    return this.reason === undefined;
  }
  /** Why the application may not work, such as "no-license", "grant-over" or "credit". Undefined while it may. */
  get reason(): MusterError | undefined {
    return reasonOf(this.#situation());
  }
  /** How much may be used before it is reported; Infinity where the license does not limit that. */
  get left(): number {
    return this.#device.left;
  }
  /** Uses that are left of the quota, or of a device license. Undefined where that is not known, as for seats. */
  get remaining(): number | undefined {
    return this.#device.remaining;
  }
  /** The last grant; `valid` says whether it still counts. */
  get grant(): Grant | undefined {
    return this.#device.grant;
  }
  /** Why the last contact with a server failed; undefined after one that did not. */
  get problem(): MusterError | undefined {
    return this.#problem;
  }
  /** Uses that are counted and not yet acknowledged by the server. */
  get unsent(): number {
    return this.#served ? unsent(this.#served.state) : 0;
  }
  /** False where nothing can be stored, as in some private windows: what is not sent ends with the window. */
  get keeps(): boolean {
    return this.#platform.store.keeps;
  }
  /** Milliseconds by the server's clock, as far as this device can tell. */
  get now(): number {
    return this.#device.clock.now();
  }

  /**
   * Calls a listener at each event of a kind, and returns a function that ends this. If the event's condition holds
   * already, the listener is called for that too.
   */
  on(kind: EventKind, listener: Listener): () => void {
    return this.#events.on(kind, listener);
  }

  /** Calls a listener whenever `onChange` is called, and returns a function that ends this. */
  subscribe(listener: () => void): () => void {
    const own = () => listener();
    this.#subscribers.add(own);
    return () => void this.#subscribers.delete(own);
  }

  /**
   * Asks the server for a grant, and verifies it. A refusal is a MusterError with the server's code. After a failure
   * or an abort, the background work goes on asking.
   */
  checkIn(options: CheckInOptions = {}): Promise<Grant> {
    const { signal, waitForSeat = 0 } = options;
    if (!this.#served) return this.#verified();
    if (waitForSeat !== 0) return this.#waitForSeat(options);
    this.#wanted ||= !signal?.aborted;
    return this.#contact((device) => device.checkIn(), signal);
  }

  async #waitForSeat(options: CheckInOptions): Promise<Grant> {
    timeToWait(options); // throws if it is none
    this.#wanted ||= !options.signal?.aborted;
    const page = this.#served?.hosted?.page;
    return this.#queue.wait(options).catch((error: MusterError) => {
      throw page && isNoRoom(error) ? withPage(page, error.code, error.what, error.item) : error;
    });
  }

  /** Under a device license, a check-in only says whether the license holds. */
  async #verified(): Promise<Grant> {
    if (this.#closed) throw closed();
    await this.refresh();
    const { grant, reason } = this;
    if (reason || !grant) throw reason;
    return grant;
  }

  /**
   * Takes the seat or the tokens of a module, until the feature or this client is closed:
   * `await using cfd = await client.feature("CFD")`. It asks with the options of `start`, also `waitForSeat`. Features
   * of one module share one seat. A module that this client's own grant has needs no further seat, and a client holds
   * up to 64 others.
   */
  async feature(module: string, { signal }: CallOptions = {}): Promise<Feature> {
    if (!this.#features) throw new RangeError(`${FEATURE_NEEDS_START}: ${FEATURE_NEEDS_START_REMEDY}`);
    if (!module) throw new RangeError(`${FEATURE_UNNAMED}: ${FEATURE_UNNAMED_REMEDY}`);
    return this.#features.open(module, signal);
  }

  /**
   * Keeps the seat without a server until a moment, or until the end of a day in UTC, such as "2027-03-01". The license
   * has to allow that. After a refusal the client keeps the grant that it has. `release` returns the seat earlier.
   */
  async borrow(until: Date | string, { signal }: CallOptions = {}): Promise<Grant> {
    if (!this.#served) throw needsServer("borrow");
    const end = typeof until === "string" ? startOfDay(until, "until") + DAY_MS : Number(until);
    if (!(end >= 1000)) throw new RangeError(`until is ${until}: give a Date, or a day such as "2027-03-01"`);
    const grant = await this.#contact((device) => device.borrow(Math.floor(end / 1000)), signal);
    this.#wanted = true;
    return grant;
  }

  /**
   * Checks in if the application can't work without that. It also gives a renewal that is due a moment: a short program
   * would never renew in the background, or send its label. After a refusal it sends what waits [APP-8].
   */
  async getGrant(options: CheckInOptions = {}): Promise<void> {
    const entered = this.#served?.hosted?.entered;
    const { valid } = this;
    if (!valid) await this.#firstCheckIn(options).catch((error: unknown) => this.#sendAfter(error));
    const due = valid ? this.#isDue() || entered : this.#isDue() && !this.#problem;
    if (due) await within(START_RENEWAL_MS, this.#work(options.signal, !entered));
    throwIfAborted(options.signal);
    if (!this.grant && timeToWait(options) > 0) await this.checkIn(options); // the renewal has ended the grant
    if (this.#served?.license.lost) throw this.#problem ?? this.reason;
    this.#queue.wanted ||= timeToWait(options) > 0;
  }

  async #sendAfter(error: unknown): Promise<never> {
    if (error instanceof MusterError && typeof error.code === "number") await this.#platform.sendOthers?.();
    throw error;
  }

  /** A missing server gets only a moment where the grant of another use would serve. */
  async #firstCheckIn(options: CheckInOptions): Promise<void> {
    if (await this.#served?.coveringLicense()) {
      this.#wanted = true;
      const ask = (device: Device) => device.link.once(() => device.checkIn(), START_RENEWAL_MS);
      await this.#contact((device) => this.#patience.run(device, () => ask(device)), options.signal, true)
        .catch((error: unknown) => this.valid || timeToWait(options) > 0 || Promise.reject(error));
    }
    if (!this.valid) await this.checkIn(options);
  }

  /**
   * Counts uses of a module, "" for none in particular. When it returns they are stored, and will be counted once. Count
   * before you use the result: with the error "credit" nothing is counted, and it can't be used.
   */
  async add(module: string, uses = 1): Promise<void> {
    await this.#store(this.#check(module, uses));
  }

  /**
   * Counts one use and returns true, unless the same code of this module was seen within the last 3 seconds. Each
   * sighting starts the 3 seconds again. Codes go neither to the disk nor to the server.
   */
  async addCode(module: string, code: string | Uint8Array): Promise<boolean> {
    this.#check(module, 1);
    return this.#sightings.count(module, code, () => this.add(module));
  }

  /** Makes an adder: it counts in memory, and stores its sums every so many milliseconds. */
  adder(interval = ADDER_INTERVAL_MS): Adder {
    if (this.#closed) throw closed();
    const adder = new Adder({
      sightings: this.#sightings,
      atExit: this.#platform.atExit,
      check: (module, uses) => this.#check(module, uses),
      store: (uses) => this.#store(uses),
      failed: (error) => this.#failed(error),
      closed: (adder) => this.#adders.delete(adder),
    }, interval);
    this.#adders.add(adder);
    return adder;
  }

  #check(module: string, uses: number): Uses {
    if (this.#closed) throw closed();
    return this.#counter.check(module, uses);
  }

  async #store(uses: Uses): Promise<void> {
    if (!this.#served) return uses.limited ? this.#counter.store(uses) : undefined;
    try {
      await this.#counter.store(uses);
    } finally {
      if (this.left < (this.grant?.credit ?? 0) / 2 && this.#failures === 0) this.#schedule.plan(0); // a report brings more
    }
    await this.#soon();
  }

  /** Stores the sums of all adders. A failure is a problem of the background work. */
  async #flush(store = (adder: Adder) => adder.flush()): Promise<void> {
    await Promise.all([...this.#adders].map((adder) => store(adder).catch((error: unknown) => this.#failed(error))));
  }

  #failed(error: unknown): void {
    if (!(error instanceof MusterError)) return;
    this.#problem = error;
    this.#onProblem?.(error);
    this.#onChange();
  }

  /**
   * In a page, usage gets its number when a burst is over: one that closes can send only what has one. Before the server has
   * answered this program, nothing is numbered ahead of its sending: the state might have come out of a backup.
   */
  async #soon(): Promise<void> {
    if (this.#closed) return;
    if (!this.keeps) return void (await this.#contact((device) => device.settle()).catch(() => undefined));
    if (!this.#served?.inStep) return this.#failures > 0 ? undefined : this.#schedule.plan(PAUSE_MS); // a retry is planned
    const { deployment } = this.#platform;
    if (deployment !== "browser" && deployment !== "mobile") return;
    // An app freezes nothing. Its write brings back a state that was cleared, since it can't watch its storage.
    const freezes = (s: State) => deployment === "browser" && s.changes.length < FROZEN_MAX && freeze(s);
    clearTimeout(this.#pause);
    this.#pause = setTimeout(() => void this.#device.update(freezes).catch(() => undefined), PAUSE_MS);
  }

  /** Sends what is counted, also by adders. It happens by itself once a slot of three minutes. */
  async send({ signal }: CallOptions = {}): Promise<void> {
    if (this.#adders.size > 0) await this.#flush();
    const send = async (device: Device) => {
      const { grant } = device;
      await device.settle();
      if (device.hosted && grant && device.license.revoked) await device.checkIn(); // its refusal tells a refund from a move
    };
    if (!this.#served) return;
    await this.#contact(send, signal);
    await this.#platform.sendOthers?.();
  }

  /**
   * Sends what is counted and gives the device's seat back, unless other programs still use it. The grant ends then.
   * When it fails before, the seat is kept, and renewed. Beyond the license's FreeCap it succeeds, and a problem with
   * the code 120 says that the seat stays taken.
   */
  release({ signal }: CallOptions = {}): Promise<void> {
    if (!this.#served) return Promise.reject(needsServer("release"));
    const wanted = this.#wanted;
    this.#wanted = false;
    this.#queue.leave();
    const release = (device: Device) => device.release();
    const released = this.#flush().then(() => this.#contact(release, signal));
    return released.then(() => this.#noteSeatKept(), (error: unknown) => {
      if (this.grant) this.#wanted ||= wanted;
      throw error;
    });
  }

  #noteSeatKept(): void {
    if (!this.#served?.seatKept) return;
    this.#failed(this.#served.hosted
      ? buyerError(LIMIT_EXCEEDED, SEAT_KEPT, BUYER_SEAT_KEPT_REMEDY)
      : new MusterError(LIMIT_EXCEEDED, SEAT_KEPT, SEAT_KEPT_REMEDY));
  }

  /** Sends what it can without waiting: the page is closing. */
  farewell(): void {
    this.#served?.farewell();
  }

  /** For the SDK itself: the uses that only memory holds, because the program ends. A credit can't be checked then. */
  takeUnstored(isStored: (state: State) => boolean): Uses[] {
    const pending = [...this.#counter.pending].filter(([uses, state]) => !uses.limited && !(state && isStored(state)));
    const all = [...pending.map(([uses]) => uses), ...[...this.#adders].flatMap((adder) => adder.takeSums())];
    return all.map((uses) => this.#served?.atPresentHost(uses) ?? uses);
  }

  /** For the SDK itself: whether the end of this client gives its seat back [APP-11]. */
  get givesSeatBack(): boolean {
    return this.#releasesAtEnd && this.#served?.mayReleaseAtEnd === true;
  }

  /** Goes by what another tab has changed. */
  async refresh(state?: State): Promise<void> {
    await this.#device.adopt(state ?? (await this.#platform.store.load()));
    this.#onChange();
  }

  /** Does what is due now, without waiting for the timer: the page is seen again, or the network is back. */
  wake(): void {
    if (this.#events.look()) this.#onChange();
    void this.#flush().then(() => this.#schedule.plan(0));
  }

  /**
   * Stops. Sends what is counted before, for so many milliseconds at most; 0 sends nothing. What is left goes out at the
   * next start. By default, a server that was away less than three minutes ago has only a moment for its first answer.
   * It also closes the features. After `start`, it gives seats back unless the time is 0, see the option `keepSeat`.
   */
  async close(wait?: number): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    this.#leaving.abort();
    this.#schedule.close();
    clearTimeout(this.#pause);
    this.#events.close();
    this.#queue.leave();
    await this.#flush((adder) => adder.close());
    await this.#counter.idle();
    const hasWork = this.unsent > 0 || this.givesSeatBack;
    const sending = this.#served && hasWork && (wait ?? LAST_SEND_MS) > 0 ? this.#last(this.#served, wait) : undefined;
    await Promise.all([sending, this.#features?.close(wait)]);
    await this.#device.keepTime(1000); // sending has just kept it
    await this.#served?.close();
    await this.#turn(() => this.#platform.store.close());
  }

  /** Sends once more, without trying again where no server answers. */
  async #last(device: Device, wait?: number): Promise<void> {
    device.link.hurry();
    const finish = async (): Promise<void> => {
      await device.settle(); // it also reads a loan that another program has just got
      if (this.givesSeatBack) await device.release();
    };
    const send = () => finish().catch((error: unknown) => {
      if (error instanceof MusterError) this.#problem = error;
    });
    await within(wait ?? LAST_SEND_MS, this.#turn(() => (wait === undefined ? this.#patience.run(device, send) : send())));
    if (this.unsent === 0 || this.#borrows()) return;
    this.#onProblem?.(keptForNextRun());
  }

  #turn = <T>(work: () => Promise<T>): Promise<T> =>
    this.#family(() => this.#platform.turn(work, this.#leaving.signal));

  /** Whether the background work should check in. It leaves that to a wait for a seat. */
  #isDue = (): boolean =>
    this.#wanted && !this.#queue.waits && (!this.valid || this.now >= (this.#served?.renewAt ?? Infinity));

  /** While a borrowed grant lasts, a server that is away is no problem. */
  #borrows = (): boolean => this.grant?.borrowed === true && this.valid;

  #situation(): Situation {
    const { grant, machine, signed, left, deviceCode, fault } = this.#device;
    const { position } = this.#queue;
    return { ...this.#served?.loss, grant, signed, machine, deviceCode, fault, left, position, now: this.now };
  }

  #needNow(): "" | "renewal" | "grant" {
    if (!this.#wanted || !this.#served) return "";
    if (this.now >= (this.grant?.activeUntil.getTime() ?? 0)) return "grant";
    return this.now >= this.#served.renewAt ? "renewal" : "";
  }

  /** A need that arises between two contacts, as by a suspend or by another program, is met at once. */
  #onChange(): void {
    const need = this.#needNow();
    if (need && need !== this.#need) this.#schedule.plan(0);
    this.#need = need;
    this.#events.look();
    for (const subscriber of this.#subscribers) callSafely(subscriber);
  }

  /**
   * Has one contact at a time, tells what comes of it, and plans the next. An abort is no problem. `brief` says that the
   * work asks each server once.
   */
  async #contact<T>(work: (device: Device) => Promise<T>, signal?: AbortSignal, brief = false): Promise<T> {
    if (this.#closed) throw closed();
    const device = this.#served as Device; // a client with a device license makes no contact
    const { grant } = this; // a refusal may take it away
    this.#events.look(); // after a suspend, the end of the grant is the first event
    const plain = () => work(device);
    const asking = { signal, closing: this.#leaving.signal, patient: !brief };
    const talk = () => device.hosted?.contact(device, plain, asking) ?? plain();
    try {
      const result = await unlessAborted<T>(signal, this.#turn, () => device.link.until(signal, talk));
      [this.#problem, this.#failures] = [undefined, 0];
      return result;
    } catch (error) {
      if (!signal?.aborted) this.#failures++;
      if (!(error instanceof MusterError)) throw error;
      if (typeof error.code === "number") await device.noteRefusal().catch(() => undefined); // the refusal matters more
      this.#problem = explain(error, { ...this.#situation(), grant: this.grant ?? (error.item ? grant : undefined) },
        this.#device.use.chargeWay);
      throw this.#problem;
    } finally {
      this.#need = this.#needNow();
      this.#schedule.plan(this.#nextPause());
      this.#onChange();
    }
  }

  #nextPause(): number {
    const lasts = (this.grant?.activeUntil.getTime() ?? 0) - this.now;
    const refused = typeof this.#problem?.code === "number" || this.#problem?.code === "bad-code";
    if (refused) return Math.min(longPause(), lasts > 0 ? retryAtEnd(lasts) : Infinity);
    const most = this.valid || !this.#wanted ? Infinity : retryStopped();
    if (this.#failures > 0) return Math.min(retryPause(this.#failures), retryLimit(lasts), most);
    const renewAt = this.#wanted && this.#served && !this.#queue.waits ? this.#served.renewAt : Infinity;
    return Math.min(longPause(), Math.max(1000, renewAt - this.now));
  }

  /**
   * Whether a round of the background work could delay the end of a program that works without it. A program that
   * has outlived a short run needs its renewal and its credit in time.
   */
  #holdsProgram(): boolean {
    const { grant } = this;
    if (!grant || !this.valid || !this.#onProblem || !this.#platform.watchConnect) return false;
    const pressing = grant.activeUntil.getTime() - this.now < 2 * SLOT_MS || this.left < grant.credit / 2;
    return !pressing || performance.now() - this.#began < LAST_SEND_MS;
  }

  async #work(signal?: AbortSignal, optional = this.#holdsProgram()): Promise<void> {
    this.#schedule.clear();
    if (!this.#served) return this.#watch();
    if (this.#queue.calls > 0) return this.#schedule.plan(BRIEF_MS); // a long contact would cost the place in the queue
    const { waits } = this.#queue;
    const work = async (device: Device) => {
      // This reads what other tabs have done, too. A full disk stops no renewal.
      await device.settle().catch((error: unknown) => (isDiskFull(error) && this.#isDue()) || Promise.reject(error));
      this.#events.look();
      if (this.#isDue()) await device.checkIn();
      else if (this.#wanted && !waits && device.stale) await device.refresh();
    };
    const once = (device: Device) => device.link.once(() => work(device), waits ? BRIEF_MS : undefined);
    const brief = this.#onProblem !== undefined || waits;
    const round = brief ? once : work;
    const limited = (device: Device) => this.#patience.run(device, () => round(device));
    await this.#contact(optional ? limited : round, signal, brief).catch((error: unknown) => {
      this.#report(error);
      if (isNoRoom(error) && this.#wanted && !this.#closed) void this.#queueAgain();
    });
    if (!this.#problem && !this.#closed) void this.#platform.sendOthers?.();
  }

  async #queueAgain(): Promise<void> {
    await this.#queue.waitAgain().catch((error: unknown) => isNoRoom(error) || this.#report(error));
    this.#schedule.plan(this.#nextPause());
  }

  /** Passes an error of the background work on. It is `problem` in any case. */
  #report(error: unknown): void {
    if (!(error instanceof MusterError) || this.#closed || (isAway(error) && this.#borrows())) return;
    this.#onProblem?.(error);
  }

  /** The background work under a device license: it keeps the time, and sees what other processes have used. */
  async #watch(): Promise<void> {
    await this.#device.keepTime(1000);
    await this.refresh().catch(() => undefined);
    this.#schedule.plan(longPause());
  }
}
