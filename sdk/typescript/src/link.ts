/**
 * The way to the server: records by HTTP, tickets, other addresses, and patience (docs/internals/PROTOCOL.md, sections
 * 2, 4 and 11).
 */

import { stoppable, throwIfAborted } from "./abort.js";
import { type Bytes, concat, random32 } from "./bytes.js";
import { agree } from "./curve.js";
import { MusterError, refusal } from "./errors.js";
import type { Address, LicenseKey } from "./licensekey.js";
import { type Answer, decodeAnswers, encodePing } from "./messages.js";
import * as records from "./records.js";
import type { Timer } from "./timers.js";
import { CALL_TIMEOUT_MS, FIRST_ADDRESS_MS, MAIN_RETRY_MS } from "./timing.js";

const BODY_MAX = 1 << 20;
const SEALED_MAX = 2 ** 30;

/** This address does not serve now: another one, or the same later. */
class Later extends Error {
  /** @param milliseconds to wait at least, if the server said so */
  constructor(message: string, readonly milliseconds = 0, options?: ErrorOptions) {
    super(message, options);
  }
}

/** Nothing came back from an address. */
class Silent extends Later {}

/** The server at an address can't read what was sent: it has another key than the license key says. */
class Unreadable extends Later {}

/** The server at an address starts, stops, or is a standby. */
export class NotServing extends Later {
  constructor() {
    super(refusal(100).what);
  }
}

/** The milliseconds that all addresses together have for a first answer, and what has become of them. */
export interface Silence {
  limit: number;
  waited: number;
  answered: boolean;
}

/** Reports when the request to a URL gets its connection. The result is called at the end of the request. */
export type WatchConnect = (url: string, connected: () => void) => (aborted: boolean) => void;

/** The milliseconds that an address has for its first answer, and the end of the exchange by `performance.now`. */
interface Time {
  share: number;
  end: number;
}

type Message = (id: number, connection: number) => Bytes;

const urlOf = ({ transport, hostPort }: Address): string => `${transport}://${hostPort}/`;

export interface LinkOptions {
  licenseKey: LicenseKey;
  uuid: Bytes;
  /** Called before each handshake. Its result takes the server's time; false: that can't be right. */
  listen: () => (time: number) => boolean;
  fetch?: typeof fetch;
  watchConnect?: WatchConnect;
}

export class Link {
  /** Set during work that the program can do without. */
  silence: Silence | undefined;
  /** The milliseconds that the last answer took. */
  answerTime = 0;
  readonly #options: LinkOptions;
  #addresses: Address[] = [];
  readonly #fetch: typeof fetch;
  #at = 0; // who answered last
  #connected: Address | undefined; // who answered last, and has not failed since
  #answering: Address | undefined; // in the call under way
  #connection = 0; // HTTP has none: it is another one after each handshake and failure, and at each address
  #mainsTried = 0;
  #session: records.Session | undefined;
  #renewal = 0; // when to replace the ticket
  #id = random32();
  readonly #waits = new Set<AbortController>();
  #closed = false;
  #hurries = false;
  #asksOnce = false;
  #timeout = CALL_TIMEOUT_MS; // of an exchange
  #signal: AbortSignal | undefined; // of the call that is under way

  constructor(options: LinkOptions) {
    this.#options = options;
    this.#fetch = options.fetch ?? ((...request) => fetch(...request));
    this.use(options.licenseKey);
  }

  /** Goes on with another license key of the same project. */
  use(licenseKey: LicenseKey): void {
    const reachable = licenseKey.addresses.filter((a) => a.transport === "https" || a.transport === "http");
    if (reachable.length === 0) {
      throw new MusterError("license-key", "the license key has no https or http address", "ask the operator to add one (muster address set) and for the new key");
    }
    this.#addresses = [...reachable.filter((a) => !a.standby), ...reachable.filter((a) => a.standby)];
    [this.#options.licenseKey, this.#at, this.#session] = [licenseKey, 0, undefined];
  }

  get licenseKey(): LicenseKey {
    return this.#options.licenseKey;
  }

  /** Of the license key: an organization alone means its default project. */
  get project(): string {
    const { organization, project } = this.#options.licenseKey;
    return `${organization}/${project}`;
  }

  /** Makes the next handshake a new one. */
  forgetTicket(): void {
    this.#session = undefined;
  }

  /**
   * Sends a message and brings its answer. `message` makes it each time that it goes out, for a connection, which has a number.
   * `again` says that it may have arrived more than once.
   */
  async exchange(message: Message, handshakeSuffices = false): Promise<{ answer: Answer; again: boolean }> {
    const end = performance.now() + this.#timeout;
    const id = this.#nextId();
    let again = false;
    for (let pause = 1000; ; pause *= 2) {
      let problem = new Later("");
      const failures = new Map<Address, Later>();
      const order = this.#order();
      for (const [i, at] of order.entries()) {
        throwIfAborted(this.#signal);
        try {
          // A node that does not serve yet may do so in the next round [HA-1].
          const electing = [...failures.values()].some((failure) => failure instanceof NotServing);
          const share = this.#share(end, i, Math.max(order.length - i, electing ? 2 : 1));
          const address = this.#addresses[at] as Address;
          const answer = await this.#ask(address, id, message, { share, end }, handshakeSuffices);
          this.#at = at;
          return { answer, again };
        } catch (error) {
          [this.#connected, this.#answering] = [undefined, undefined];
          if (!(error instanceof Later)) throw error;
          if (!problem.milliseconds) problem = error;
          failures.set(this.#addresses[at] as Address, error);
          again = true;
        }
      }
      throwIfAborted(this.#signal);
      if ([...failures.values()].every((failure) => failure instanceof Unreadable)) {
        throw new MusterError("license-key", problem.message, "ask the operator for a current license key");
      }
      const wait = Math.max(pause, problem.milliseconds) * (1 + Math.random() / 2);
      const last = this.#closed || this.#hurries || this.#asksOnce || this.#silenceLeft() <= 0
        || performance.now() + wait > end;
      if (last) throw gaveUp(problem, failures);
      await this.#within(wait, (over) => new Promise((done) => over.addEventListener("abort", done)));
    }
  }

  /** Fails unless a server answers now. It costs no request where the next one needs a handshake anyway. */
  async connect(): Promise<void> {
    await this.exchange(encodePing, true);
  }

  /**
   * Each address gets an equal part of the time, so that one which swallows packets leaves some for those behind it.
   * The first is the likely one, and gets enough for a slow line.
   */
  #share(end: number, index: number, parts: number): number {
    const left = Math.max(1000, Math.min(end - performance.now(), this.#silenceLeft()));
    return Math.max(left / parts, index === 0 ? Math.min(FIRST_ADDRESS_MS, left / 2) : 0);
  }

  #silenceLeft(): number {
    return this.silence && !this.silence.answered ? this.silence.limit - this.silence.waited : Infinity;
  }

  /** From now on each server is asked once: the program ends. */
  hurry(): void {
    this.#hurries = true;
  }

  /** Runs work in which each server is asked once. An exchange has so many milliseconds for all of them. */
  once<T>(work: () => Promise<T>, timeout = CALL_TIMEOUT_MS): Promise<T> {
    return this.limited(work, timeout, true);
  }

  /** Runs work in which an exchange has so many milliseconds. */
  async limited<T>(work: () => Promise<T>, timeout: number, asksOnce = false): Promise<T> {
    const before = [this.#asksOnce, this.#timeout] as const;
    [this.#asksOnce, this.#timeout] = [asksOnce, timeout];
    try {
      return await work();
    } finally {
      [this.#asksOnce, this.#timeout] = before;
    }
  }

  /** Runs work whose exchanges end when a signal aborts. They throw its reason then. */
  async until<T>(signal: AbortSignal | undefined, work: () => Promise<T>): Promise<T> {
    this.#signal = signal;
    try {
      return await stoppable(signal, () => this.#endWaits(), work);
    } finally {
      [this.#signal, this.#answering] = [undefined, undefined];
    }
  }

  /** Gives up what is under way. */
  close(): void {
    this.#closed = true;
    this.#endWaits();
  }

  #endWaits(): void {
    for (const wait of this.#waits) wait.abort();
  }

  /** Runs work that ends when its time is over, or when the client closes. The work may start that time again. */
  async #within<T>(milliseconds: number, work: (over: AbortSignal, restart: () => void) => Promise<T>): Promise<T> {
    const wait = new AbortController();
    let timer: Timer | undefined;
    const restart = () => {
      clearTimeout(timer);
      timer = setTimeout(() => wait.abort(), milliseconds);
    };
    this.#waits.add(wait);
    if (this.#closed || this.#signal?.aborted) wait.abort();
    try {
      const result = work(wait.signal, restart);
      restart(); // only now: Node loads `fetch` at its first call
      return await result;
    } finally {
      clearTimeout(timer);
      this.#waits.delete(wait);
    }
  }

  /** Sends messages without waiting for answers: the page is closing. Nothing goes out without a ticket. */
  farewell(messages: ((id: number) => Bytes)[]): void {
    const session = this.#session;
    if (!session) return;
    const body = records.request(session, concat(...messages.map((message) => message(this.#nextId()))));
    const over = AbortSignal.timeout?.(CALL_TIMEOUT_MS); // React Native has none
    void this.#send(this.#addresses[this.#at] as Address, body, over, true).catch(() => undefined);
  }

  #nextId = (): number => (this.#id = (this.#id + 1) >>> 0);

  /** Mains before standbys, but who answered last comes first; from a standby the mains are tried again after a while. */
  #order(): number[] {
    const all = [...this.#addresses.keys()];
    const now = performance.now();
    const onStandby = this.#addresses[this.#at]?.standby === true;
    const back = onStandby && now - this.#mainsTried > MAIN_RETRY_MS;
    if (!onStandby || back) this.#mainsTried = now;
    return back ? all : [this.#at, ...all.filter((at) => at !== this.#at)];
  }

  async #ask(address: Address, id: number, message: Message, time: Time, handshakeSuffices: boolean): Promise<Answer> {
    for (let handshakes = 0; handshakes < 2; ) {
      if (!this.#session || this.#session.sealed >= SEALED_MAX) {
        handshakes++;
        this.#session = await this.#greet(address, time);
        if (handshakeSuffices) return { id, kind: "pong", time: 0 };
      } else if (performance.now() > this.#renewal) {
        this.#renewal = performance.now() + 60_000;
        this.#session = await this.#greet(address, time, this.#session).catch(() => this.#session);
      }
      const session = this.#session as records.Session;
      if (this.#connected !== address) [this.#connected, this.#connection] = [address, this.#connection + 1];
      const sealed = records.request(session, message(id, this.#connection));
      const answer = readAnswer(session, id, await this.#post(address, sealed, time));
      if (answer !== "no ticket") return answer;
      this.#session = undefined;
    }
    throw new Later("the server does not take the ticket that it gave");
  }

  async #greet(address: Address, time: Time, former?: records.Session): Promise<records.Session> {
    const { licenseKey, uuid } = this.#options;
    const hello = records.hello(licenseKey, address.handshakeKey, await agree(address.handshakeKey), uuid, former);
    const heard = this.#options.listen();
    let reply = await this.#post(address, hello.record, time);
    if (reply.type === records.Type.reject && reply.body.length === 17) {
      // A server under load does cryptography only for clients that prove to read its answers.
      const again = records.record(records.Type.helloAgain, reply.body.subarray(1), hello.record.subarray(8));
      reply = await this.#post(address, again, time);
    }
    if (reply.type === records.Type.reject && reply.body[0] === records.Reason.unreadable) {
      throw new Unreadable("the license key is for another server, or for an older key of this one");
    }
    const { code, session, time: now = 0 } = reading(reply, records.Type.helloReply, hello.open);
    if (code === 100) throw new NotServing();
    if (!session) throw refusal(code);
    if (!heard(now)) throw serverClock();
    this.#connected = undefined;
    const life = Math.max(0, records.ticketEnd(session) * 1000 - now);
    this.#renewal = performance.now() + life - Math.max(5 * 60_000, (life / 8) * Math.random());
    return session;
  }

  /** A server that has answered gets the rest of the time [APP-5]. */
  async #post(address: Address, body: Bytes, { share, end }: Time): Promise<records.Record> {
    const [began, answers, { silence }] = [performance.now(), this.#answering === address, this];
    const limit = answers ? Math.max(share, end - began) : Math.min(share, this.#silenceLeft());
    if (limit <= 0) throw new Silent(`${urlOf(address)} was not asked`);
    return this.#within(limit, async (over, restart) => {
      let restarts = answers ? 0 : 1; // a connection is no answer: proxies and stopped servers accept it too
      const unwatch = this.#options.watchConnect?.(urlOf(address), () => restarts-- > 0 && restart());
      try {
        const record = await this.#send(address, body, over);
        [this.#answering, this.answerTime] = [address, Math.round(performance.now() - began)];
        if (silence) silence.answered = true;
        return record;
      } finally {
        unwatch?.(over.aborted);
        if (silence) silence.waited += performance.now() - began + 1; // a timer may come that much early
      }
    });
  }

  async #send(address: Address, body: Bytes, signal: AbortSignal, keepalive = false): Promise<records.Record> {
    const url = urlOf(address);
    let answer: Response;
    let bytes: Uint8Array;
    try {
      answer = await this.#fetch(url, {
        method: "POST", body, keepalive, headers: { "Content-Type": "application/octet-stream" }, credentials: "omit", cache: "no-store",
        referrerPolicy: "no-referrer", signal,
      });
      bytes = new Uint8Array(await answer.arrayBuffer());
    } catch (cause) {
      const mixed = address.transport === "http" && globalThis.location?.protocol === "https:";
      if (mixed) throw new Later("a page that came by https may need an https address", 0, { cause });
      throw new Silent(`${url} can't be reached`, 0, { cause });
    }
    try {
      if (!answer.ok || bytes.length > BODY_MAX) throw new Error(`status ${answer.status}`);
      const [first] = records.split(bytes);
      if (first) return first;
    } catch (cause) {
      throw new Later("this is no license server, or a proxy is in the way", 0, { cause });
    }
    throw new Later("the answer is empty");
  }
}

/** Opens what a server sent. What does not open is noise: it changes nothing and is asked for again. */
function reading<T>(reply: records.Record, type: number, open: (reply: records.Record) => T): T {
  if (reply.type === records.Type.reject) throw new Later("the server is busy");
  try {
    if (reply.type === type) return open(reply);
  } catch (cause) {
    throw new Later("the server's answer can't be read", 0, { cause });
  }
  throw new Later("the server's answer is of another kind");
}

function readAnswer(session: records.Session, id: number, reply: records.Record): Answer | "no ticket" {
  if (reply.type === records.Type.reject && reply.body[0] === records.Reason.ticket) return "no ticket";
  const answers = reading(reply, records.Type.reply, (r) => decodeAnswers(records.openAnswers(session, r)));
  const answer = answers.find((a) => a.id === id);
  if (!answer) throw new Later("the server answered something else");
  if (answer.kind === "busy") throw new Later("the server is busy", answer.milliseconds);
  if (answer.kind === "refused" && answer.code === 100) throw new NotServing();
  return answer;
}

function gaveUp(cause: Later, failures: Map<Address, Later>): MusterError {
  const tried = [...failures].map(([{ transport, hostPort }, failure]) =>
    `${transport}://${hostPort}${failure instanceof Silent ? "" : `: ${failure.message}`}`);
  const answered = cause.milliseconds > 0 || [...failures.values()].some((failure) => failure instanceof NotServing);
  const remedy = answered ? "try again in a minute, then ask the operator" : "check the network";
  const code = cause.milliseconds > 0 ? "busy" : "unreachable";
  return new MusterError(code, `no license server answered (${tried.join(", ")})`, remedy, "", { cause });
}

export const serverClock = (): MusterError =>
  new MusterError("server-clock", "the license server's clock is more than a day behind what it said before", "have the operator set it right");
