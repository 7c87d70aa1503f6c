/**
 * muster for Node: `start` a client and count. Or `open` one with a folder, and check in yourself.
 *
 * All processes of a service on one machine may use the same folder; they are one device. Each machine needs its own.
 */

import { hostname, uptime } from "node:os";
import { type CheckOptions, checkBy } from "./check.js";
import { Client, checkProduct, isLabel, type Options as CommonOptions } from "./client.js";
import { deviceCodeOf, NO_PROJECT } from "./devicelicense.js";
import type { Diagnosis } from "./diagnosis.js";
import { machineFacts } from "./facts.js";
import { openFolder } from "./folder.js";
import { defaultFolder, makeDefaultFolder } from "./home.js";
import { fileBoard } from "./lock.js";
import { inTurn } from "./platform.js";
import { type StartOptions as CommonStartOptions, startWith } from "./start.js";
import { nodeWay } from "./way.js";

export * from "./public.js";

export interface Options extends CommonOptions {
  /** A folder on a local disk for the license state. It is made if it is missing. */
  dir: string;
}

/** Opens the license state in a folder. It does not wait for a server. */
export async function open(options: Options): Promise<Client> {
  const store = await openFolder(options.dir);
  try {
    const client = await Client.start(options, {
      store, deployment: "server", bootClock: () => uptime() * 1000, machine: machineFacts(), turn: inTurn(), atExit,
      board: fileBoard(options.dir),
    });
    store.watch(() => void client.refresh().catch(() => undefined)); // such as a seat that another process borrows
    return client;
  } catch (error) {
    await store.close();
    throw error;
  }
}

export interface StartOptions extends CommonStartOptions {
  /** A folder on a local disk. The default is one of the user, for this product and project. */
  dir?: string;
}

const openIn = (dir: string | undefined) => async (options: CommonOptions): Promise<Client> =>
  open({ ...options, dir: dir ?? (await defaultFolder(options.licenseKey, options.use.product)) });

const exitWork = new Set<() => void>();

function atExit(work: () => void): () => void {
  if (!process.listeners("beforeExit").includes(runExitWork)) process.once("beforeExit", runExitWork);
  exitWork.add(work);
  return () => void exitWork.delete(work);
}

function runExitWork(): void {
  const all = [...exitWork];
  exitWork.clear();
  for (const work of all) work();
}

/**
 * Licenses an application in one call. It checks in unless a stored grant is valid, renews and sends in the background,
 * and closes when the program has nothing more to do. `process.exit` and signals leave no time for that: the next start
 * sends the usage then. The label is the host name, unless the options say another; "" is none.
 */
export async function start(
  licenseKey: string,
  vendorKey: string | string[],
  product: string,
  { dir, label = isLabel(hostname()) ? hostname() : "", ...options }: StartOptions = {},
): Promise<Client> {
  const client = await startWith(openIn(dir), licenseKey, vendorKey, product, { label, ...options });
  atExit(() => void client.close());
  return client;
}

/**
 * The code for which a device license is issued. It needs no key and no network. Give it the same `dir` as `start`: the
 * folder holds the device's identity, and is made if it is missing.
 */
export async function deviceCode(product: string, { dir }: Pick<StartOptions, "dir"> = {}): Promise<string> {
  checkProduct(product);
  const store = await openFolder(dir ?? (await makeDefaultFolder(NO_PROJECT, product)));
  const { uuid } = await store.load().finally(() => store.close());
  return deviceCodeOf(uuid, machineFacts());
}

/**
 * Tests each address of a license key step by step. It takes no seat and counts nothing. A failed step is no error.
 * A device license is tested against the device in `dir`.
 */
export const check = (
  licenseKey: string,
  { dir, ...options }: CheckOptions & Pick<StartOptions, "dir"> = {},
): Promise<Diagnosis> => checkBy(nodeWay, openIn(dir), licenseKey, options);
