/** What `start` does on every platform [SDK-9]. */

import { throwIfAborted } from "./abort.js";
import { buyerError, hideCode } from "./buyer.js";
import type { Client, Options } from "./client.js";
import { MusterError } from "./errors.js";
import type { StartChild } from "./feature.js";
import { NO_ROOM } from "./hosted.js";
import type { Use } from "./messages.js";
import { inTurn } from "./platform.js";
import { findLicense, type Shelf } from "./purchase.js";
import { lastDay } from "./reason.js";
import { IN_GRACE, KEPT_KEY_FAILS, KEPT_KEY_FAILS_REMEDY } from "./sentences.js";
import { LOG_EVERY_MS } from "./timing.js";
import { type CheckInOptions, timeToWait } from "./waiting.js";

export interface StartOptions
  extends CheckInOptions, Omit<Use, "product">, Pick<Options, "label" | "namedUser" | "onChange" | "fetch"> {
  /**
   * The address of your customers' portal, if you host licenses. The license key may then be a text with an activation
   * code, or empty for the text that was entered last. On the error "bad-code", ask the user for a code.
   *
   * Errors and events are then worded for the buyer. They may have the address of his page, which is as secret as the
   * code: show them, and do not log them.
   */
  portal?: string;
  /**
   * True keeps floating and server seats when the client or a feature is closed, until their grants end. Otherwise the
   * device's last program gives them back, unless they are borrowed, or it has a named user or a secret id.
   */
  keepSeat?: boolean;
  /**
   * Receives the errors that no call throws: those of the background work, and usage that stays stored at the end.
   * The default writes to `console.warn`, each kind at most once an hour. It also warns of a start in the grace.
   */
  onProblem?: (problem: MusterError) => void;
}

/** These say nothing about a license. */
const OF_STORAGE: unknown[] = ["not-kept", "in-use"];

/** Opens a client, and gets a grant for it. After a failure, the client is closed. */
export type Attempt<Located> = (options: Located) => Promise<Client>;

/** Opens a client by a platform's `open`, and gets a grant for it. `choose` may try several places for its state. */
export async function startWith<Located extends Options>(
  open: (options: Located) => Promise<Client>,
  shelf: Shelf,
  text: string,
  vendorKey: string | string[],
  product: string,
  { portal, signal, waitForSeat, onPosition, ...options }: StartOptions,
  choose = (common: Options, attempt: Attempt<Located>) => attempt(common as Located),
  family = inTurn(),
): Promise<Client> {
  const { label, namedUser, onChange, fetch, onProblem, keepSeat, ...use } = options;
  throwIfAborted(signal);
  timeToWait({ waitForSeat });
  const { licenseKey, keeper, hosted } = await findLicense(text, vendorKey, product, shelf, { portal, fetch, signal });
  const entered = !!text?.trim();
  if (hosted) hosted.entered = entered;
  const report = onProblem ?? warnSeldom();
  const startChild: StartChild = (module, childSignal) => // this start keeps an activation code for the children
    startWith(open, shelf, hosted ? "" : licenseKey, vendorKey, product, {
      ...options, modules: [module], portal: hosted && portal, signal: childSignal, waitForSeat, onPosition,
      onChange: undefined, onProblem: report,
    }, choose, family);
  let opened = false; // a failure before that says nothing about the entered text
  const attempt: Attempt<Located> = async (located) => {
    const client = await open(located);
    opened = true;
    await client.getGrant({ signal, waitForSeat, onPosition })
      .catch((error: unknown) => client.close(0).then(() => Promise.reject(error)));
    return client;
  };
  try {
    const client = await choose({
      licenseKey, vendorKey, use: { product, ...use }, label, onChange, fetch,
      onProblem: report, hosted, namedUser, releasesAtEnd: !keepSeat, startChild, family,
    }, attempt);
    if (!hosted) await keeper?.writeEntry(licenseKey);
    if (!onProblem) warnOfGrace(client);
    return client;
  } catch (error) {
    if (!opened || hosted || !(error instanceof MusterError) || OF_STORAGE.includes(error.code)) throw error;
    if (NO_ROOM.includes(error.code)) await keeper?.writeEntry(licenseKey);
    // No portal can replace a kept key that fails, so the program has to ask its user again.
    else if (!entered) throw buyerError("bad-code", KEPT_KEY_FAILS(error.message), KEPT_KEY_FAILS_REMEDY);
    throw error;
  } finally {
    if (opened) await hosted?.keepNew();
  }
}

/** A program that reads no events would work until the last day of grace without a warning. */
function warnOfGrace({ grant }: Client): void {
  if (!grant?.inGrace || !grant.expires || !grant.graceUntil) return;
  console.warn(`muster: ${IN_GRACE(lastDay(grant.expires), lastDay(grant.graceUntil))}`);
}

/** A device that is offline has the same problem again and again. */
export function warnSeldom(): (problem: MusterError) => void {
  const warned = new Map<MusterError["code"], number>();
  return ({ code, message }) => {
    if (performance.now() - (warned.get(code) ?? -Infinity) < LOG_EVERY_MS) return;
    warned.set(code, performance.now());
    console.warn(`muster: ${hideCode(message)}`);
  };
}
