/** Every error that an application gets: a code to test for, and a text that says what to do. */

import type { Reason, Use } from "./messages.js";
import { NOT_PASSED, NOT_PASSED_REMEDY, PASSED, RELEASED_OPTION } from "./sentences.js";
import { NEXT_PERIOD, TEXTS, UNKNOWN } from "./texts.js";

/** A refusal has the number of docs/internals/PROTOCOL.md, section 8; other faults have a word. */
export type Code =
  | number
  | "license-key" // the license key can't be read, or names no address that a page can reach
  | "bad-code" // the activation code is missing, mistyped or unknown, or for no hosted license: ask the user for it
  | "unreachable" // no server answered: work goes on while the grant is valid
  | "busy" // the server asks to come back later
  | "not-genuine" // the server's grant does not prove to come from the vendor
  | "server-clock" // the server's clock went back by more than a day
  | "not-kept" // this device could not store what was given: nothing was sent
  | "deleted" // the folder was deleted, and the program wrote its state back
  | "unsent" // the client closed with usage that no server has: the next start sends it
  | "closed" // the client was closed
  | "in-use" // another process has the folder
  | "no-license" // there is no grant to count under: check in first
  | "grant-over" // the grant's time is over
  | "copied" // the grant or the device license was given to another machine
  | "device-license" // the call needs a license server, and the client has a device license
  | "credit" // the license limits unreported usage: connect, and it goes on
  | "module"; // the grant does not have this module

export class MusterError extends Error {
  override readonly name = "MusterError";

  /**
   * @param what what happened
   * @param remedy what a person can do next
   * @param item `LicenseId/ItemId` that the error is about, or ""
   */
  constructor(
    readonly code: Code,
    readonly what: string,
    readonly remedy: string,
    readonly item = "",
    options?: ErrorOptions,
  ) {
    const about = [typeof code === "number" ? `error ${code}` : "", item && `item ${item}`].filter(Boolean).join(", ");
    super(`${what}${about && ` (${about})`}: ${remedy}`, options);
  }
}

export const closed = (): MusterError => new MusterError("closed", "the client is closed", "open a new one");

/** Whether an error or its cause says that the disk or the user's quota has no room. */
export function isDiskFull(error: unknown): boolean {
  const { code, cause } = (error ?? {}) as { code?: unknown; cause?: unknown };
  return code === "ENOSPC" || code === "EDQUOT" || (cause !== undefined && isDiskFull(cause));
}

export const LARGER_QUOTA = "get a larger quota from the vendor";

/** The texts of a refusal, by the cause that the server names [SOLD-2]. */
export function textsOf(code: number, reason: Partial<Reason> = {}): [what: string, remedy: string] {
  const { cause, amount, nextPeriod } = reason;
  const known = cause ? TEXTS[100_000 * cause + code] : undefined;
  const fill = (text: string) => text.replace("{amount}", `${amount}`);
  const [what, remedy] = known ?? TEXTS[code] ?? UNKNOWN;
  if (!nextPeriod) return [fill(what), fill(remedy)];
  const day = new Date(nextPeriod * 1000).toISOString().slice(0, 10);
  return [fill(what) + NEXT_PERIOD[0] + day, NEXT_PERIOD[1] + (known ? fill(remedy) : LARGER_QUOTA)];
}

/** The value that a code refuses. `option` is its name if leaving it out causes that code. */
function mismatched(code: number, use: Use): [value?: string | number | undefined, option?: string] {
  switch (code) {
    case 103: case 114: return [use.validation];
    case 104: return [use.modules?.join(", ")];
    case 107: return [use.version, "version"];
    case 108: return [use.deployment, "deployment"];
    case 109: return [use.edition, "edition"];
    case 125: return use.released ? [] : [undefined, RELEASED_OPTION];
    default: return [];
  }
}

/** The refusal that a server answered. A mismatch names the value that the application asked for. */
export function refusal(code: number, item = "", use?: Use, reason?: Reason): MusterError {
  const [what, remedy] = textsOf(code, reason);
  if (code === 106 && use?.product) { // the item belongs to another product
    return new MusterError(code, `the project has no license for “${use.product}”`, remedy);
  }
  const [value, option] = use ? mismatched(code, use) : [];
  if (!value && option) return new MusterError(code, NOT_PASSED(option), NOT_PASSED_REMEDY(option), item);
  return new MusterError(code, value ? PASSED(what, value) : what, remedy, item);
}
