/**
 * Sends the usage of the clients of `start` when a Node program ends [SDK-9].
 *
 * After a signal, the clients close as usual. After `process.exit` or an uncaught error, the event loop does not run
 * again. So the usage in memory goes into a file, and a thread opens the folder and sends while the program waits.
 */

import { existsSync } from "node:fs";
import { Worker } from "node:worker_threads";
import { dropClaims } from "./claim.js";
import { type Client, forOthers, keptForNextRun } from "./client.js";
import { isDeviceLicense } from "./devicelicense.js";
import { ending, type Sender, whenIdle } from "./ending.js";
import { MusterError } from "./errors.js";
import type { Order } from "./exit-thread.js";
import { isStored, restoreNow } from "./folder.js";
import { saveLeftovers } from "./leftovers.js";
import { clearBoards } from "./lock.js";
import type { Options } from "./node.js";
import { ownFolder } from "./opening.js";

interface Started {
  client: Client;
  options: Options;
  /** A listener delays signals while the program computes. So it waits until the client has counted something. */
  wantsSignals: boolean;
}

const started = new Set<Started>();

/** Sends a client's usage at the end of the program, unless the client is closed before. */
export function sendAtExit(client: Client, options: Options, handleSignals: boolean): void {
  const entry = { client, options, wantsSignals: false };
  const cancelIdle = whenIdle(() => void client.close());
  const [close, adder] = [client.close.bind(client), client.adder.bind(client)];
  const counts = () => {
    if (!handleSignals || entry.wantsSignals || !started.has(entry)) return;
    entry.wantsSignals = true;
    ending().add(sender);
  };
  const forget = () => {
    cancelIdle();
    started.delete(entry);
    if (started.size === 0) ending().remove(sender);
    else ending().add(sender);
  };
  let closing: Promise<void> | undefined;
  client.close = (wait) => (closing ? closing.catch(() => undefined) : (closing = close(wait).finally(forget)));
  if (isDeviceLicense(options.licenseKey)) return; // there is no server to send to
  client.adder = (interval) => {
    counts();
    return haltAtSignal(adder(interval));
  };
  client.subscribe(() => client.unsent > 0 && counts());
  haltAtSignal(client);
  started.add(entry);
  ending().add(sender);
  if (client.unsent > 0) counts();
}

let signaled = false;

/** After a signal, counting never returns. The error of a closed client would make the program fail before it has sent. */
function haltAtSignal<T extends Pick<Client, "add" | "addCode">>(counter: T): T {
  const [add, addCode] = [counter.add.bind(counter), counter.addCode.bind(counter)];
  const never = () => new Promise<never>(() => undefined);
  counter.add = (module, uses) => (signaled ? never() : add(module, uses));
  counter.addCode = (module, code) => (signaled ? never() : addCode(module, code));
  return counter;
}

/** The clients with usage on the disk that waits to be sent. */
let unsent: Started[] = [];
/** Those, and the clients that give a seat back. */
let unfinished: Started[] = [];

const sender: Sender = {
  wantsSignals: () => [...started].some((entry) => entry.wantsSignals),
  close() {
    signaled = true;
    return Promise.allSettled([...started].map(({ client }) => client.close()));
  },
  save() {
    unsent = [...started].filter((entry) => save(entry) || entry.client.unsent > 0);
    unfinished = [...started].filter((entry) => unsent.includes(entry) || entry.client.givesSeatBack);
    dropClaims();
    clearBoards(); // else the thread would leave the seats to this program
  },
  send(deadline) {
    const entries = performance.now() < deadline ? unfinished.filter(threadCanSend) : [];
    const flags = startThread(entries);
    return () => {
      if (flags) Atomics.wait(flags, entries.length, 0, deadline - performance.now());
      for (const entry of unsent) if (flags?.[entries.indexOf(entry)] !== 1) report(entry, keptForNextRun());
    };
  },
};

/** Whether there was usage in memory, and it is on the disk now. */
function save(entry: Started): boolean {
  const [client, dir] = [entry.client, ownFolder(entry.options)];
  let written = false; // by a write whose end the client has not seen
  const uses = client.takeUnstored((state) => isStored(state) && (written = true));
  try {
    restoreNow(dir);
    return saveLeftovers(dir, uses, client.now) || written;
  } catch (cause) {
    const remedy = "check free space and permissions";
    report(entry, new MusterError("not-kept", `the last usage can't be kept in ${dir}`, remedy, "", { cause }));
    return false;
  }
}

/** Calls the application at once, because promises do not run any more. Its failure must not change the exit code. */
function report({ options }: Started, problem: MusterError): void {
  try {
    options.onProblem?.(problem);
  } catch (error) {
    console.error("muster: a listener failed:", error);
  }
}

/**
 * The URL or path of this module, from the stack. `import.meta` would be a syntax error where a tool such as Jest turns
 * the SDK into CommonJS.
 */
function ownFile(): string | undefined {
  const { prepareStackTrace, stackTraceLimit } = Error;
  const fileOf = (_: Error, [site]: NodeJS.CallSite[]) => site?.getFileName() ?? undefined;
  Reflect.set(Error, "prepareStackTrace", fileOf); // unlike an assignment, it does not throw where Error is frozen
  Reflect.set(Error, "stackTraceLimit", 1);
  const file = new Error().stack;
  Reflect.set(Error, "prepareStackTrace", prepareStackTrace);
  Reflect.set(Error, "stackTraceLimit", stackTraceLimit);
  return file;
}

/** The thread's module. It is missing where a bundler has packed the SDK into the application. */
function threadModule(): string | undefined {
  const own = ownFile();
  if (!own?.startsWith("file:") || !own.endsWith("/exit.js")) return undefined;
  const url = own.replace(/exit\.js$/, "exit-thread.js");
  return existsSync(new URL(url)) ? url : undefined;
}

/** A function can't be passed to a thread, and the application's `fetch` may be the only permitted way out. */
const threadCanSend = ({ options }: Started): boolean => !options.fetch && threadModule() !== undefined;

/** It wakes the waiting program in any case, also if the module can't be loaded. */
const THREAD = `import("node:worker_threads").then(({ workerData: order }) =>
  import(order.module).then(({ send }) => send(order)).finally(() => {
    Atomics.store(order.flags, order.clients.length, 1);
    Atomics.notify(order.flags, order.clients.length);
  }))`;

/** Returns the flags of the order; undefined if no thread runs. */
function startThread(all: Started[]): Int32Array | undefined {
  if (all.length === 0) return undefined;
  try {
    const clients = all.map(({ client, options }) =>
      ({ ...forOthers(options), dir: options.dir, releasesAtEnd: client.givesSeatBack }));
    const flags = new Int32Array(new SharedArrayBuffer(4 * (clients.length + 1)));
    const workerData: Order = { module: threadModule(), clients, flags, stoppedAt: Date.now() };
    new Worker(THREAD, { eval: true, execArgv: [], workerData }).on("error", () => undefined).unref();
    return flags;
  } catch {
    return undefined; // Node's permissions may forbid threads
  }
}
