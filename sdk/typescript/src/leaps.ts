/**
 * The way back for a device without a server whose clock was far ahead [CLI-11].
 *
 * The device adds up its leaps: the long steps of its time in which no application ran. A newer device license takes them
 * back. That gives a cheat no day twice, for time in which an application ran is no leap.
 */

import type { Leaps, State } from "./state.js";
import { LEAP_MS } from "./timing.js";

type License = Omit<Leaps, "sum">;

/** A higher serial number with an earlier time shows that the issuer's clock was ahead. */
export const isNewerLicense = ({ leaps }: State, { license, serial, issued }: License): boolean =>
  !leaps || issued > leaps.issued || (license === leaps.license && serial > leaps.serial);

/** Takes up a license, and sets the time back if that is a newer one. */
export function adoptLicense(s: State, taken: License): void {
  if (!isNewerLicense(s, taken)) return;
  const { license = "", serial = 0, issued = 0, sum = 0 } = s.leaps ?? {};
  s.clock.seen = Math.max(0, s.clock.seen - sum - Math.max(0, issued - taken.issued));
  s.leaps = { ...taken, serial: Math.max(taken.serial, license === taken.license ? serial : 0), sum: 0 };
}

/** The leap from the stored time to another, or 0 if that is none. */
export function leapTo({ clock, leaps }: State, time: number): number {
  const step = time - Math.max(clock.seen, leaps?.issued ?? time);
  return step > LEAP_MS ? step : 0;
}
