/**
 * muster for Node: `start` a client and count. Or `open` one with a folder, and check in yourself.
 *
 * All processes of a service on one machine may use the same folder; they are one device. Each machine needs its own,
 * unless it is the default folder.
 */

import { hostname } from "node:os";
import { resolve } from "node:path";
import { type CheckOptions, checkBy } from "./check.js";
import { type Client, checkProduct, type Options as CommonOptions } from "./client.js";
import { fileShelf } from "./codefile.js";
import { deviceCodeOf, isDeviceLicense, NO_PROJECT } from "./devicelicense.js";
import type { Diagnosis } from "./diagnosis.js";
import { sendAtExit } from "./exit.js";
import { machineParts } from "./facts.js";
import { openFolder } from "./folder.js";
import { peek } from "./grant.js";
import { defaultFolder, makeDefaultFolder } from "./home.js";
import { identify, startInHome } from "./identity.js";
import { openOwn, sendOthersOf } from "./opening.js";
import { keepKey } from "./projects.js";
import { serverFolder } from "./servers.js";
import { withRemedies } from "./shelf.js";
import { type Attempt, type StartOptions as CommonStartOptions, startWith } from "./start.js";
import { NO_LICENSE } from "./state.js";
import { isLabel } from "./user.js";
import { nodeWay } from "./way.js";

export * from "./public.js";

export interface Options extends CommonOptions {
  /** A folder on a local disk for the license state. It is made if it is missing. */
  dir: string;
  /** For the SDK itself: the default folder, of which `dir` may be a part. */
  home?: string;
}

/** The program may change its working directory later. */
const absolute = <Dir extends string | undefined>(dir: Dir): Dir => (dir && resolve(dir)) as Dir;

/** The other SDKs call a named user `user`, and plain JavaScript has no types that would show the mistake. */
function refuseUser(options: object): void {
  if (!("user" in options) || !options.user) return;
  throw new TypeError('the option "user" is only for browsers; to give a person a seat, pass the name as "namedUser"');
}

/** Opens the license state in a folder. It does not wait for a server. */
export async function open(given: Options): Promise<Client> {
  refuseUser(given);
  return openIn(given.dir ?? "")(given);
}

async function openAndSend(options: Options): Promise<Client> {
  const client = await openOwn(options);
  void sendOthersOf(options);
  return client;
}

export interface StartOptions extends CommonStartOptions {
  /** A folder on a local disk. The default is one of the user, for this product and project. */
  dir?: string;
  /**
   * True also sends the usage at SIGTERM, SIGINT and SIGHUP, unless the application handles that signal. Node calls no
   * listener during synchronous work, so even Ctrl-C then waits for the event loop. The default is false, except in the
   * first process of a container, which would ignore these signals otherwise.
   */
  handleSignals?: boolean;
}

/** Finds the folder of the server, in the given folder or in the default one. A hosted license may change its server. */
async function inFolder(given: string | undefined, common: CommonOptions): Promise<Options> {
  const { licenseKey, use, hosted } = common;
  const dir = absolute(given) ?? (await defaultFolder(licenseKey, use.product));
  if (isDeviceLicense(licenseKey)) return { ...common, dir };
  const options = { ...common, dir, home: given ? undefined : dir };
  if (!hosted) options.dir = await serverFolder(dir, licenseKey);
  await identify(options);
  if (options.home && !hosted) await keepKey(options);
  return options;
}

const openIn = (dir: string | undefined) => async (options: CommonOptions): Promise<Client> =>
  openAndSend(await inFolder(dir, options));

/**
 * Licenses an application in one call. It checks in unless a stored grant is valid, and renews and sends in the
 * background. When the program ends, it sends for 5 seconds at most, also at `process.exit` and an uncaught error. For
 * signals, see `handleSignals`. The label is the host name, unless the options say another; "" is none.
 *
 * With the option `fetch`, or in a bundle, `process.exit` and uncaught errors only store the usage for the next start.
 */
export async function start(
  licenseKey: string,
  vendorKey: string | string[],
  product: string,
  { dir, handleSignals, label = isLabel(hostname()) ? hostname() : "", ...options }: StartOptions = {},
): Promise<Client> {
  refuseUser(options);
  const opener = async (all: Options) => {
    const client = await openAndSend(all);
    sendAtExit(client, all, handleSignals ?? process.pid === 1);
    return client;
  };
  const folder = absolute(dir); // features start later
  const choose = async (common: CommonOptions, attempt: Attempt<Options>) => {
    const all = await inFolder(folder, common);
    return all.home && !all.namedUser ? startInHome(all, attempt) : attempt(all);
  };
  const shelf = withRemedies(fileShelf(folder), options.onProblem);
  return startWith(opener, shelf, licenseKey, vendorKey, product, { label, ...options }, choose);
}

/**
 * The code for which a device license is issued. It needs no key and no network. Give it the same `dir` as `start`: the
 * folder holds the device's identity, and is made if it is missing.
 */
export async function deviceCode(product: string, { dir }: Pick<StartOptions, "dir"> = {}): Promise<string> {
  checkProduct(product);
  const store = await openFolder(dir ?? (await makeDefaultFolder(NO_PROJECT, product)));
  const state = await store.load().finally(() => store.close());
  return deviceCodeOf(state.uuid, machineParts(), peek((state.licenses?.at(-1) ?? NO_LICENSE).grant).machine);
}

/**
 * Tests each address of a license key step by step. It takes no seat and counts nothing. A failed step is no error.
 * A device license is tested against the device in `dir`.
 */
export const check = (
  licenseKey: string,
  { dir, ...options }: CheckOptions & Pick<StartOptions, "dir"> = {},
): Promise<Diagnosis> => checkBy(nodeWay, openIn(dir), withRemedies(fileShelf(dir)), licenseKey, options);
