/** Days as options name them: "2027-03-01", in UTC. */

export const DAY_MS = 86_400_000;

/** The first millisecond of a day. `name` says in an error which option is wrong. */
export function startOfDay(day: string, name: string): number {
  const start = /^\d{4}-\d\d-\d\d$/.test(day) ? Date.parse(`${day}T00:00:00Z`) : Number.NaN;
  if (start > 0 && new Date(start).toISOString().startsWith(day)) return start; // engines read February 30 as March 2
  throw new RangeError(`${name} is "${day}": write a day after 1970-01-01, such as "2027-03-01"`);
}

/** The day of the application's release as days since 1970; 0 if it is not stated. */
export const releaseDay = ({ released }: { released?: string }): number =>
  released ? startOfDay(released, "released") / DAY_MS : 0;

/**
 * When the quota of a grant may start again after a moment [PER-2]: on the first of any month before the expiry, as in
 * the other SDKs.
 */
export function nextStart({ every, expires }: { every?: string; expires?: Date }, after: number): number {
  const day = new Date(after);
  const first = Date.UTC(day.getUTCFullYear(), day.getUTCMonth() + 1);
  return every && first < (expires?.getTime() ?? Infinity) ? first : Infinity;
}
