/** What an application holds: it works under a grant, counts what it uses, and leaves the rest to a timer. */

import { hex, utf8 } from "./bytes.js";
import { ServerClock, SLOT_MS } from "./clock.js";
import { Device } from "./device.js";
import { MusterError } from "./errors.js";
import { type Grant, parseVendorKeys } from "./grant.js";
import { parseLicenseKey } from "./licensekey.js";
import { Link } from "./link.js";
import { machineMark, sameMachine } from "./machine.js";
import type { Use } from "./messages.js";
import type { Platform } from "./platform.js";
import { count, freeze, left, unsent } from "./state.js";

export interface Options {
  /** The string that the operator gave. */
  licenseKey: string;
  /** The text of the vendor's .key.pub, built into the application; several while keys change. Trust comes from it alone. */
  vendorKey: string | string[];
  /** What the application is and needs: it has to match an item of the license. */
  use: Use;
  /** What people call this device, such as its host name: at most 100 bytes. It goes only to a server whose operator has allowed that. */
  label?: string;
  /** Called when `valid`, `grant`, `problem` or `unsent` may have changed. */
  onChange?: (client: Client) => void;
  /**
   * Receives the errors of the background work, and "unsent" from `close`. With it, the background work asks each
   * server once and tries again by its timer, which keeps no program from ending.
   */
  onProblem?: (problem: MusterError) => void;
  /** Posts to the server in the place of the platform's own. */
  fetch?: typeof fetch;
}

const COUNT_MAX = 2 ** 30;
const CLOSE_MS = 5_000;
const RENEW_MS = 2_000; // that a start waits for a renewal while its grant is valid
const PAUSE_MS = 300; // without a further use, before usage gets its number
const FROZEN_MAX = 8; // changes that wait; usage behind them is added up
const RETRY_MAX_MS = 5 * 60_000;

/** Whether servers keep a text as a label. */
export const isLabel = (text: string): boolean => utf8(text).length <= 100 && !/\p{Cc}/u.test(text);

function labelOf({ label = "" }: Options): string {
  if (!isLabel(label)) throw new RangeError("a label has at most 100 bytes, on one line");
  return label;
}

/** What an application needs has to fit into a request. */
function checkUse({ modules = [], product, edition = "", deployment = "", validation = "" }: Use): void {
  const long = [product, edition, deployment, validation, ...modules].find((text) => utf8(text).length > 255);
  if (!product) throw new RangeError("the product is missing");
  if (long !== undefined) throw new RangeError(`${long.slice(0, 20)}… is longer than 255 bytes`);
  if (modules.length > 64) throw new RangeError(`${modules.length} modules, at most 64 are allowed`);
}

interface Counting {
  item: number;
  module: number;
  count: number;
  /** No more than is left may be counted. */
  limited: boolean;
  counted: boolean;
}

const closed = (): MusterError => new MusterError("closed", "the client is closed", "open a new one");

/** Waits for work, however it ends, for so many milliseconds at most. */
async function within(wait: number, work: Promise<unknown>): Promise<void> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const over = new Promise<void>((done) => (timer = setTimeout(done, wait)));
  await Promise.race([work.catch(() => undefined), over]);
  clearTimeout(timer);
}

export class Client {
  readonly #device: Device;
  readonly #platform: Platform;
  readonly #onChange: () => void;
  readonly #onProblem: Options["onProblem"];
  #problem: MusterError | undefined;
  #wanted = false; // there was a check-in: renew the grant
  #failures = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #due = Infinity;
  #pause: ReturnType<typeof setTimeout> | undefined;
  #uses: Counting[] = [];
  #batch: Promise<void> | undefined;
  #written: Promise<void> = Promise.resolve();
  #closed = false;
  readonly #leaving = new AbortController();

  /** Applications call `open`. */
  static async start(options: Options, platform: Platform): Promise<Client> {
    const client = new Client(options, platform, await platform.store.load());
    await client.#device.adopt(client.#device.state);
    await client.#device.keepTime(SLOT_MS); // the program may be killed
    client.#wanted = client.#device.license.grant.length > 0;
    client.#plan(client.unsent > 0 || client.#isDue() ? 0 : SLOT_MS);
    return client;
  }

  private constructor(options: Options, platform: Platform, state: Device["state"]) {
    checkUse(options.use);
    const clock = new ServerClock(platform.bootClock);
    const link = new Link({
      licenseKey: parseLicenseKey(options.licenseKey), uuid: state.uuid, heard: (time) => clock.hear(time), fetch: options.fetch,
    });
    const use = { deployment: platform.deployment, ...options.use };
    this.#device = new Device(platform.store, state, clock, link, [options.vendorKey].flat().flatMap(parseVendorKeys), use, labelOf(options), machineMark(state.uuid, platform.machine));
    this.#platform = platform;
    this.#onChange = () => queueMicrotask(() => options.onChange?.(this)); // an error in it is its own, and no answer to who counts
    const { onProblem } = options;
    this.#onProblem = onProblem && ((problem) => queueMicrotask(() => onProblem(problem)));
  }

  /** The client UUID, by which operators see the device. */
  get uuid(): string {
    return hex(this.#device.state.uuid).toUpperCase().replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
  }
  /** Whether the application may work now. It does not contact the server. */
  get valid(): boolean {
    const { grant } = this;
    return grant !== undefined && this.now < grant.activeUntil.getTime() && this.left > 0 && sameMachine(grant.machine, this.#device.machine);
  }
  /** How much may be used before it is reported; Infinity where the license does not limit that. */
  get left(): number {
    const { grant, license, state } = this.#device;
    return grant?.credit === 0 ? Infinity : left(state, license.item);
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
    return unsent(this.#device.state);
  }
  /** False where nothing can be stored, as in some private windows: what is not sent ends with the window. */
  get keeps(): boolean {
    return this.#platform.store.keeps;
  }
  /** Milliseconds by the server's clock, as far as this device can tell. */
  get now(): number {
    return this.#device.clock.now();
  }

  /** Asks the server for a grant, and verifies it. A refusal is a MusterError with the server's code. */
  checkIn(): Promise<Grant> {
    this.#wanted = true;
    return this.#contact(() => this.#device.checkIn());
  }

  /**
   * Checks in if the application can't work without that. It also gives a renewal that is due a moment: a short program
   * would never renew in the background.
   */
  async getGrant(): Promise<void> {
    if (!this.valid) await this.checkIn();
    else if (this.#isDue()) await within(RENEW_MS, this.#work());
  }

  /**
   * Counts uses of a module, "" for none in particular. When it returns they are stored, and will be counted once. Count
   * before you use the result: with the error "credit" nothing is counted, and it can't be used.
   */
  async add(module: string, uses = 1): Promise<void> {
    const { grant, license } = this.#device;
    if (this.#closed) throw closed();
    if (!Number.isInteger(uses) || uses < 1 || uses > COUNT_MAX) throw new RangeError(`${uses} uses: it is a whole number from 1 on`);
    if (!grant) throw new MusterError("no-license", "there is no grant to count under", "check in first");
    const named = Object.keys(grant.modules).length > 0 && module !== "";
    const ordinal = !named ? 0 : Object.hasOwn(grant.modules, module) ? grant.modules[module] : undefined;
    if (ordinal === undefined) throw new MusterError("module", `the grant has no module ${module}`, "name one of its modules", grant.item);
    const use = { item: license.item, module: ordinal, count: uses, limited: grant.credit > 0, counted: false };
    this.#uses.push(use);
    // What is added while the disk is busy is written together.
    this.#batch ??= this.#written = this.#written.then(() => this.#write(), () => this.#write());
    await this.#batch;
    if (this.left < grant.credit / 2 && this.#failures === 0) this.#plan(0); // a report brings more
    if (!use.counted) {
      throw new MusterError("credit", "the device has used all that was set aside for it", "connect to the license server: what waits goes out by itself", grant.item);
    }
    await this.#soon();
  }

  async #write(): Promise<void> {
    const uses = this.#uses;
    [this.#uses, this.#batch] = [[], undefined];
    const slot = this.#device.clock.slot();
    await this.#device.update((s) => {
      for (const use of uses) {
        use.counted = !use.limited || use.count <= left(s, use.item);
        if (use.counted) count(s, use.item, slot, use.module, use.count);
      }
      if (this.#device.inStep && s.changes.length === 0) freeze(s); // a page may leave right after its first use
    });
    this.#onChange();
  }

  /**
   * Usage gets its number when a burst is over: a page that closes can send only what has one. Before the server has
   * answered this program, nothing is numbered ahead of its sending: the state might have come out of a backup.
   */
  async #soon(): Promise<void> {
    if (!this.keeps) return this.send().catch(() => undefined);
    if (this.#closed) return;
    if (!this.#device.inStep) return this.#failures > 0 ? undefined : this.#plan(PAUSE_MS); // a retry is planned already
    clearTimeout(this.#pause);
    this.#pause = setTimeout(() => void this.#device.update((s) => s.changes.length < FROZEN_MAX && freeze(s)).catch(() => undefined), PAUSE_MS);
  }

  /** Sends what is counted. It happens by itself once a slot of three minutes. */
  async send(): Promise<void> {
    await this.#contact(() => this.#device.settle());
  }

  /** Sends what is counted and gives the device's seat back. The grant ends then. When it fails before, the seat is kept, and renewed. */
  release(): Promise<void> {
    const wanted = this.#wanted;
    this.#wanted = false;
    return this.#contact(() => this.#device.release()).catch((error: unknown) => {
      if (this.grant) this.#wanted ||= wanted;
      throw error;
    });
  }

  /** Sends what it can without waiting: the page is closing. */
  farewell(): void {
    this.#device.farewell();
  }

  /** Goes by what another tab has changed. */
  async refresh(): Promise<void> {
    await this.#device.adopt(await this.#platform.store.load());
    this.#onChange();
  }

  /** Does what is due now, without waiting for the timer: the page is seen again, or the network is back. */
  wake(): void {
    this.#plan(0);
  }

  /**
   * Stops. Sends what is counted before, for so many milliseconds at most; 0 sends nothing. What is left goes out at the
   * next start.
   */
  async close(wait = CLOSE_MS): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    this.#leaving.abort();
    clearTimeout(this.#timer);
    clearTimeout(this.#pause);
    await this.#written.catch(() => undefined);
    if (this.unsent > 0 && wait > 0) await this.#last(wait);
    await this.#device.keepTime(1000); // sending has just kept it
    this.#device.link.close();
    await this.#turn(() => this.#platform.store.close());
  }

  /** Sends once more, without trying again where no server answers. */
  async #last(wait: number): Promise<void> {
    this.#device.link.hurry();
    await within(wait, this.#turn(() => this.#device.settle()));
    if (this.unsent === 0) return;
    const remedy = "it is sent when a license server answers";
    this.#onProblem?.(new MusterError("unsent", "usage is kept on disk for the next run", remedy));
  }

  #turn = <T>(work: () => Promise<T>): Promise<T> => this.#platform.turn(work, this.#leaving.signal);

  #isDue = (): boolean => this.#wanted && (!this.valid || this.now >= this.#device.renewAt);

  /** Has one contact at a time, tells what comes of it, and plans the next. */
  async #contact<T>(work: () => Promise<T>): Promise<T> {
    if (this.#closed) throw closed();
    try {
      const result = await this.#turn(work);
      [this.#problem, this.#failures] = [undefined, 0];
      return result;
    } catch (error) {
      if (error instanceof MusterError) this.#problem = error;
      this.#failures++;
      throw error;
    } finally {
      this.#plan(this.#nextPause());
      this.#onChange();
    }
  }

  #nextPause(): number {
    if (typeof this.#problem?.code === "number") return RETRY_MAX_MS * (1 + Math.random() / 2); // until somebody changed something
    if (this.#failures > 0) return Math.min(RETRY_MAX_MS, 1000 * 2 ** this.#failures) * (1 + Math.random() / 2);
    const slot = SLOT_MS * (0.75 + Math.random() / 2);
    return this.#wanted ? Math.min(slot, Math.max(1000, this.#device.renewAt - this.now)) : slot;
  }

  /** Has the timer run out after so many milliseconds, or before. */
  #plan(wait: number): void {
    const due = performance.now() + wait;
    if (this.#closed || due >= this.#due) return;
    clearTimeout(this.#timer);
    this.#due = due;
    this.#timer = setTimeout(() => void this.#work(), wait);
    (this.#timer as { unref?: () => void }).unref?.(); // Node may end meanwhile
  }

  async #work(): Promise<void> {
    clearTimeout(this.#timer);
    this.#due = Infinity;
    const work = async () => {
      await this.#device.settle(); // reads what other tabs have done, too
      if (this.#isDue()) await this.#device.checkIn();
    };
    await this.#contact(this.#onProblem ? () => this.#device.link.once(work) : work).catch((error: unknown) => {
      if (error instanceof MusterError && !this.#closed) this.#onProblem?.(error); // it is `problem` in any case
    });
  }
}
