/** Opens the devices of a folder in Node. */

import { uptime } from "node:os";
import type { Bytes } from "./bytes.js";
import { Client } from "./client.js";
import { isDeviceLicense } from "./devicelicense.js";
import { whenIdle } from "./ending.js";
import { callSafely } from "./events.js";
import { machineParts } from "./facts.js";
import { formerDevices, openFolder } from "./folder.js";
import { adoptLeftovers } from "./leftovers.js";
import { fileBoard } from "./lock.js";
import type { Options } from "./node.js";
import { inTurn } from "./platform.js";

/** `uuid` chooses a former device, if the folder has it. */
export async function openDevice(options: Options, uuid?: Bytes): Promise<Client> {
  const [store, board] = [await openFolder(options.dir, uuid), fileBoard(options.dir)];
  try {
    if (!uuid) await adoptLeftovers(options.dir, store).catch(() => undefined); // on a full disk, they wait
    const client = await Client.start(options, {
      store, deployment: "server", bootClock: () => uptime() * 1000, machine: machineParts(), turn: inTurn(),
      atExit: whenIdle, board,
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

/** Sends the usage of devices that had the folder before it was deleted. After a failure, the next start tries again. */
export async function sendFormer(options: Options): Promise<void> {
  if (isDeviceLicense(options.licenseKey)) return;
  const quiet = { ...options, onChange: undefined, onProblem: undefined, hosted: undefined };
  for (const uuid of await formerDevices(options.dir).catch(() => [])) {
    await openDevice(quiet, uuid).then((client) => client.close()).catch(() => undefined);
  }
}
