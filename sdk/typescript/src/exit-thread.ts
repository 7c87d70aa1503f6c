/** The thread that sends from the folders of a program that is ending, see exit.ts. */

import { abandonLocks } from "./lock.js";
import type { Options } from "./node.js";
import { openOwn, sendOthersOf } from "./opening.js";
import { inTurn } from "./platform.js";

export interface Order {
  /** The URL of this module. */
  module: string | undefined;
  clients: Options[];
  /** One for each client, 1 if it has nothing to report; then one that is 1 when the thread is done. */
  flags: Int32Array;
  /** When the program's event loop stopped, in unix milliseconds. */
  stoppedAt: number;
}

export async function send({ clients, flags, stoppedAt }: Order): Promise<void> {
  abandonLocks(stoppedAt);
  const families = new Map(clients.map(({ dir }) => [dir, inTurn()]));
  await Promise.allSettled(clients.map(async (options, i) => {
    let sent = true;
    const own = { ...options, ofOthers: false, family: families.get(options.dir) };
    const client = await openOwn({ ...own, onProblem: ({ code }) => (sent &&= code !== "unsent") });
    await client.close();
    await sendOthersOf(options);
    Atomics.store(flags, i, Number(sent));
  }));
}
