/**
 * Check-ins that another program has left in the state, as after a start that failed. They must take no seat [APP-12],
 * but the server may have decided them already.
 *
 * One with a number goes out as an empty release with the same number and tag. The server takes whichever arrives
 * first, and sees a resend in the other. One without a number goes out as it is. By HTTP, the server decides that
 * only once it shows a challenge. So it either brings the earlier decision with the device's key, or is withdrawn.
 */

import type { Body, CheckIn } from "./messages.js";
import type { Store } from "./platform.js";
import { type Change, type State, sameUse } from "./state.js";
import { pause } from "./timers.js";

export const EMPTY_RELEASE: Body = { kind: "release", item: 2 ** 32 - 1 };

/** How long a program that still runs has to settle its check-in. Not every platform shows which programs run. */
const OWNER_WAIT_MS = 2_000;
const LOOK_MS = 50;

/**
 * Whether the first change is a check-in that only another program can want. One before a release belongs to that
 * release. One for the same use and without a number asks for the place that the other changes need.
 */
export function isForeign({ changes: [first, second] }: State, use: CheckIn["use"], ofOthers: boolean): boolean {
  if (first?.body.kind !== "check-in" || second?.body.kind === "release") return false;
  return !sameUse(first.body.use, use) || (ofOthers && first.number !== 0);
}

/** Whether the program of a change settles it within a moment. */
export async function ownerSettles(store: Store, { tag }: Change): Promise<boolean> {
  for (let waited = 0; waited < OWNER_WAIT_MS; waited += LOOK_MS) {
    await pause(LOOK_MS, []);
    if ((await store.load()).changes[0]?.tag !== tag) return true;
  }
  return false;
}

/**
 * Ends a check-in that the server has challenged. In a stream it keeps its tag, and asks for this program's use: with
 * another tag, a device that the server has just forgiven would look like a clone.
 */
export function withdraw(s: State, { tag }: Change, own: CheckIn): void {
  const [first] = s.changes;
  if (first?.tag !== tag) return;
  if (s.stream === 0) s.changes.shift();
  else first.body = own;
}
