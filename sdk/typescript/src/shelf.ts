/** Errors of the place that keeps an activation code. Pages do without them: a private window may keep nothing. */

import { MusterError } from "./errors.js";
import { callSafely } from "./events.js";
import type { Shelf } from "./purchase.js";
import { warnSeldom } from "./start.js";

/** Makes a shelf of a storage that may throw. A text that can't be kept is a problem of the background work. */
export const withRemedies = (shelf: Shelf, onProblem = warnSeldom()): Shelf => ({
  getItem: (name) => ask("read", () => shelf.getItem(name)),
  setItem: (name, text) => ask("kept", () => shelf.setItem(name, text))
    .catch((error: MusterError) => callSafely(() => onProblem(error))),
});

async function ask(done: string, call: () => unknown): Promise<unknown> {
  try {
    return await call();
  } catch (cause) {
    const remedy = "check free space and permissions, then try again";
    throw new MusterError("not-kept", `the activation code can't be ${done}`, remedy, "", { cause });
  }
}
