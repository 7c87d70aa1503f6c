/**
 * Opens the devices of a folder in Node. Each user has a separate folder inside it, so none of them finds the grant
 * of another [USER-1].
 */

import { readdir } from "node:fs/promises";
import { uptime } from "node:os";
import { join } from "node:path";
import { type Bytes, hex } from "./bytes.js";
import { Client, forOthers, type Options as CommonOptions } from "./client.js";
import { isDeviceLicense, namedDevice } from "./devicelicense.js";
import { whenIdle } from "./ending.js";
import { callSafely } from "./events.js";
import { machineParts } from "./facts.js";
import { formerDevices, hasUnsent, openFolder } from "./folder.js";
import { adoptLeftovers, hasLeftovers } from "./leftovers.js";
import { fileBoard } from "./lock.js";
import type { Options } from "./node.js";
import { inTurn, type Platform } from "./platform.js";
import { userIn } from "./user.js";

const USER_FOLDER = /^user-[\da-f]{32}$/;

/** The folder with the state that the options name. */
export function ownFolder(options: Options): string {
  const user = userIn(options);
  return user ? join(options.dir, `user-${hex(user.uuid)}`) : options.dir;
}

/** Opens the state of the device, or of its user. */
export async function openOwn(options: Options): Promise<Client> {
  const [named, sendOthers] = [userIn(options), () => sendOthersOf(options)];
  if (!named) return openDevice(options, options.dir, { former: namedDevice(options.licenseKey), sendOthers });
  const plain = await openFolder(options.dir);
  const user = { name: named.name, device: (await plain.load().finally(() => plain.close())).uuid };
  return openDevice(options, ownFolder(options), { first: named.uuid, user, sendOthers });
}

/** `former` and `first` are those of `openFolder`. */
type Choice = { former?: Bytes; first?: Bytes } & Pick<Platform, "user" | "sendOthers">;

async function openDevice(options: CommonOptions, dir: string, { former, first, ...more }: Choice): Promise<Client> {
  const [store, board] = [await openFolder(dir, former, first), fileBoard(dir)];
  try {
    if (!former) await adoptLeftovers(dir, store).catch(() => undefined); // on a full disk, they wait
    const client = await Client.start(options, {
      store, deployment: "server", bootClock: () => uptime() * 1000, machine: machineParts(), turn: inTurn(),
      atExit: whenIdle, board, ...more,
    });
    store.watch({
      changed: () => void client.refresh().catch(() => undefined), // such as a seat that another process borrows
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
 * Sends the usage that others have left: other users, the device without a user, and devices that had the folder before
 * it was deleted. After a failure, the next call tries again.
 */
export async function sendOthersOf(options: Options): Promise<void> {
  if (isDeviceLicense(options.licenseKey)) return;
  const send = (dir: string, former?: Bytes) =>
    openDevice(forOthers(options), dir, { former }).then((client) => client.close()).catch(() => undefined);
  for (const uuid of await formerDevices(options.dir).catch(() => [])) await send(options.dir, uuid);
  const users = (await readdir(options.dir).catch(() => [])).filter((name) => USER_FOLDER.test(name));
  const own = ownFolder(options);
  for (const dir of [options.dir, ...users.map((name) => join(options.dir, name))]) {
    if (dir !== own && ((await hasUnsent(dir)) || (await hasLeftovers(dir)))) await send(dir);
  }
}
