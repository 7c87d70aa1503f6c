/**
 * Opens the devices of a folder in Node. Each user has a separate folder inside it, so none of them finds the grant
 * of another [USER-1].
 */

import { uptime } from "node:os";
import { basename, dirname, join } from "node:path";
import { type Bytes, hex } from "./bytes.js";
import { Client, forOthers, type Options as CommonOptions } from "./client.js";
import { watchConnect } from "./connecting.js";
import { isDeviceLicense, namedDevice } from "./devicelicense.js";
import { whenIdle } from "./ending.js";
import type { MusterError } from "./errors.js";
import { callSafely } from "./events.js";
import { machineParts } from "./facts.js";
import { entriesOf, formerDevices, hasUnsent, openFolder, takeDamage } from "./folder.js";
import { SEAT } from "./home.js";
import { adoptLeftovers, hasLeftovers } from "./leftovers.js";
import { fileBoard } from "./lock.js";
import type { Options } from "./node.js";
import { inTurn, type Platform } from "./platform.js";
import { forgetKey, partOf, siblingOptions, twinsOf } from "./projects.js";
import { userIn } from "./user.js";

/** No such project, a wrong password, a disabled project. */
const KEY_REFUSALS: unknown[] = [101, 102, 162];
const USER_FOLDER = /^user-[\da-f]{32}$/;

/** The folder with the state that the options name. */
export function ownFolder(options: Options): string {
  const user = userIn(options);
  return user ? join(options.dir, `user-${hex(user.uuid)}`) : options.dir;
}

/** Opens the state of the device, or of its user. */
export async function openOwn(options: Options): Promise<Client> {
  const [named, sendOthers] = [userIn(options), () => sendOthersOf(options)];
  const [former, twins] = [namedDevice(options.licenseKey), twinsOf(options)];
  if (!named) return openDevice(options, options.dir, { former, sendOthers, twins });
  const plain = await openFolder(options.dir);
  const user = { name: named.name, device: (await plain.load().finally(() => plain.close())).uuid };
  return openDevice(options, ownFolder(options), { first: named.uuid, user, sendOthers });
}

/** `former` and `first` are those of `openFolder`. */
type Choice = { former?: Bytes; first?: Bytes } & Pick<Platform, "user" | "sendOthers" | "twins" | "board">;

async function openDevice(options: CommonOptions, dir: string, { former, first, ...more }: Choice): Promise<Client> {
  const [store, board] = [await openFolder(dir, former, first, options.family), fileBoard(dir)];
  try {
    if (!former) await adoptLeftovers(dir, store).catch(() => undefined); // on a full disk, they wait
    const client = await Client.start(options, {
      store, deployment: "server", bootClock: () => uptime() * 1000, machine: machineParts(), turn: inTurn(),
      atExit: whenIdle, board, watchConnect, processName: basename(process.argv0, ".exe"), ...more,
    });
    for (const problem of takeDamage(dir)) callSafely(() => options.onProblem?.(problem));
    store.watch({
      changed: (state) => void client.refresh(state).catch(() => undefined), // as when another process borrows
      replaced: () => void board.showAgain().catch(() => undefined),
      restored: (problem) => callSafely(() => options.onProblem?.(problem)),
    });
    return client;
  } catch (error) {
    await store.close();
    throw error;
  }
}

/**
 * Sends the usage that others have left: other users, machines and projects, the device without a user, and devices that
 * had the folder before it was deleted. After a failure, the next call tries again.
 */
export async function sendOthersOf(options: Options): Promise<void> {
  if (isDeviceLicense(options.licenseKey)) return;
  for (const uuid of await formerDevices(options.dir).catch(() => [])) await sendFrom(options, options.dir, uuid);
  const part = options.home ? partOf(options.dir) : "";
  for (const dir of await withUsage(part ? dirname(options.dir) : options.dir)) {
    if (dir !== ownFolder(options)) await sendFrom(options, dir);
  }
  for (const sibling of await siblingOptions(options)) {
    for (const dir of await withUsage(sibling.dir, part)) {
      if (KEY_REFUSALS.includes((await sendFrom(sibling, dir))?.code)) await forgetKey(sibling.dir);
    }
  }
}

/** Those of a folder, its users, its seats and a part that have usage. A check-in for another bound part could move its seat. */
async function withUsage(top: string, part = ""): Promise<string[]> {
  const users = (await entriesOf(top, "user-")).filter((dir) => USER_FOLDER.test(basename(dir)));
  const found: string[] = [];
  for (const dir of new Set([top, ...users, ...(await entriesOf(top, SEAT)), top + part])) {
    if ((await hasUnsent(dir)) || (await hasLeftovers(dir))) found.push(dir);
  }
  return found;
}

/** Returns why the server did not take the usage. It shows no running program, which would keep a seat from a release. */
const sendFrom = (options: Options, dir: string, former?: Bytes): Promise<MusterError | undefined> =>
  openDevice(forOthers(options), dir, { former, board: undefined })
    .then((client) => client.close().then(() => client.problem))
    .catch(() => undefined);
