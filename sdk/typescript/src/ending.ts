/**
 * Sees the end of a Node program coming, and gives clients time to send [SDK-9].
 *
 * The `exit` event follows `process.exit`, an uncaught exception and an unhandled rejection, so Node's own report and
 * exit code stay as they are. A signal has a listener here only while it has no other one. So libraries that count
 * listeners find only their own, and if they raise the signal again, it arrives here.
 */

import { constants } from "node:os";
import { isatty } from "node:tty";
import { isMainThread } from "node:worker_threads";
import { within } from "./timers.js";
import { LAST_SEND_MS } from "./timing.js";

/** Launchers such as npm pass on a Ctrl-C that the program has got from the terminal too. That is no second one. */
const ECHO_MS = 200;
const SIGNALS = ["SIGTERM", "SIGINT", "SIGHUP"] as const;
type Signal = (typeof SIGNALS)[number];

/** The clients of one copy of the SDK. Copies of different versions meet, so this interface only grows. */
export interface Sender {
  wantsSignals(): boolean;
  /** Closes the clients after a signal, while the event loop still runs. */
  close(): Promise<unknown>;
  /** Writes the usage in memory to the disk, without the event loop. */
  save(): void;
  /** Begins to send without the event loop. The result blocks until that is done, or `performance.now` is at the deadline. */
  send(deadline: number): () => void;
}

class Ending {
  readonly #senders = new Set<Sender>();
  /** The signal by which the process is about to end. */
  #signal: { name: Signal; at: number } | undefined;
  #deadline: number | undefined;

  /** Adds a sender, or takes note that it wants signals now. */
  add(sender: Sender): void {
    if (this.#senders.size === 0) this.#hook("on");
    this.#senders.add(sender);
    this.#listen();
  }

  remove(sender: Sender): void {
    if (this.#senders.delete(sender) && this.#senders.size === 0) this.#hook("off");
    this.#listen();
  }

  #hook(method: "on" | "off"): void {
    const events: NodeJS.EventEmitter = process;
    events[method]("exit", this.#finish);
    events[method]("newListener", this.#onNewListener);
    events[method]("removeListener", this.#onRemovedListener);
  }

  /** The new listener is not added yet. If ours went now, Node would stop watching the signal for both. */
  #onNewListener = (event: unknown): void => {
    if (SIGNALS.includes(event as Signal)) process.nextTick(() => this.#listen());
  };

  #onRemovedListener = (event: unknown, listener: unknown): void => {
    if (SIGNALS.includes(event as Signal) && listener !== this.#onSignal) this.#listen();
  };

  #listen(): void {
    const wanted = isMainThread && [...this.#senders].some((sender) => sender.wantsSignals());
    for (const signal of SIGNALS) {
      const listeners = process.listeners(signal);
      if (wanted && listeners.length === 0) process.on(signal, this.#onSignal);
      else if (!wanted || listeners.length > 1) process.off(signal, this.#onSignal);
    }
  }

  /** The application runs on while its clients close. If it exits or fails meanwhile, it still ends by the signal. */
  #onSignal = (signal: Signal | undefined): void => {
    if (!signal || process.listenerCount(signal) > 1) return; // `process.emit` names no signal, and ends no program
    const [first, now] = [this.#signal, performance.now()];
    if (signal === first?.name && now - first.at < ECHO_MS) return;
    this.#signal = { name: signal, at: now };
    this.#deadline = first ? now : now + LAST_SEND_MS;
    if (first) {
      this.#finish();
      return;
    }
    process.prependListener("exit", this.#finish);
    void within(LAST_SEND_MS, Promise.allSettled([...this.#senders].map((sender) => sender.close()))).then(this.#finish);
  };

  /** The application does not run again after this. */
  #finish = (): void => {
    const senders = [...this.#senders];
    const deadline = this.#deadline ?? performance.now() + LAST_SEND_MS;
    for (const sender of senders) sender.save();
    for (const sender of senders) this.remove(sender); // without a listener, a signal ends the wait below
    for (const wait of senders.map((sender) => sender.send(deadline))) wait();
    if (this.#signal) endBy(this.#signal.name);
  };
}

function endBy(signal: Signal): void {
  try {
    // Node resets the terminal at a signal only if that signal never had a listener.
    if (isatty(0) && process.stdin.isRaw) process.stdin.setRawMode(false);
    process.kill(process.pid, signal);
  } catch {
    // Windows can't raise SIGHUP.
  }
  process.exit(128 + constants.signals[signal]); // the first process of a container is immune to its own signals
}

const shared = process as unknown as Record<symbol, Pick<Ending, "add" | "remove"> | undefined>;

/** All copies of the SDK share one: each would take the listener of another for the application's. */
export const ending = (): Pick<Ending, "add" | "remove"> => (shared[Symbol.for("muster.ending")] ??= new Ending());

const idleWork = new Set<() => void>();

/** Runs work when the program has nothing more to do, and returns a function that cancels it. */
export function whenIdle(work: () => void): () => void {
  if (!process.listeners("beforeExit").includes(runIdleWork)) process.once("beforeExit", runIdleWork);
  idleWork.add(work);
  return () => {
    idleWork.delete(work);
    if (idleWork.size === 0) process.off("beforeExit", runIdleWork);
  };
}

function runIdleWork(): void {
  const all = [...idleWork];
  idleWork.clear();
  for (const work of all) work();
}
