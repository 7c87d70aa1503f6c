/** What `start` does on every platform [SDK-9]. */

import { throwIfAborted } from "./abort.js";
import type { Client, Options } from "./client.js";
import type { MusterError } from "./errors.js";
import type { Use } from "./messages.js";
import { LOG_EVERY_MS } from "./timing.js";
import { type CheckInOptions, timeToWait } from "./waiting.js";

export interface StartOptions
  extends CheckInOptions, Omit<Use, "product">, Pick<Options, "label" | "onChange" | "fetch"> {
  /**
   * Receives the errors that no call throws: those of the background work, and usage that stays stored at the end.
   * The default writes to `console.warn`, each kind at most once an hour.
   */
  onProblem?: (problem: MusterError) => void;
}

/** Opens a client by a platform's `open`, and gets a grant for it. */
export async function startWith(
  open: (options: Options) => Promise<Client>,
  licenseKey: string,
  vendorKey: string | string[],
  product: string,
  { label, onChange, fetch, signal, waitForSeat, onPosition, onProblem = warnSeldom(), ...use }: StartOptions,
): Promise<Client> {
  throwIfAborted(signal);
  timeToWait({ waitForSeat });
  const client = await open({ licenseKey, vendorKey, use: { product, ...use }, label, onChange, fetch, onProblem });
  try {
    await client.getGrant({ signal, waitForSeat, onPosition });
    return client;
  } catch (error) {
    await client.close(0);
    throw error;
  }
}

/** A device that is offline has the same problem again and again. */
function warnSeldom(): (problem: MusterError) => void {
  const warned = new Map<MusterError["code"], number>();
  return ({ code, message }) => {
    if (performance.now() - (warned.get(code) ?? -Infinity) < LOG_EVERY_MS) return;
    warned.set(code, performance.now());
    console.warn(`muster: ${message}`);
  };
}
