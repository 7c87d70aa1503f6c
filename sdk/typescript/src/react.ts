/** A hook for React 18 and later, in pages and in React Native. */

import { useMemo, useSyncExternalStore } from "react";
import type { Client } from "./client.js";
import type { MusterError } from "./errors.js";
import type { Grant } from "./grant.js";

/** The state of a license. The fields mean what they mean in `Client`. */
export interface LicenseState {
  /** Undefined until the start has succeeded. */
  client: Client | undefined;
  /** The client is not there yet, and its start has not failed. */
  starting: boolean;
  valid: boolean;
  /** Why the application may not work: the client's `reason`, or the error of its start. */
  reason: Error | undefined;
  grant: Grant | undefined;
  left: number;
  remaining: number | undefined;
  unsent: number;
  problem: MusterError | undefined;
}

type Source = Client | Promise<Client> | undefined;

const STARTING: LicenseState = {
  client: undefined, starting: true, valid: false, reason: undefined, grant: undefined, left: 0, unsent: 0,
  remaining: undefined, problem: undefined,
};

/** The outcomes of starts, so that a component which mounts later has its state in the first render. */
const outcomes = new WeakMap<Promise<Client>, { client?: Client; error?: Error }>();

/**
 * Returns the state of a license, and renders the component again when it changes. Give it a client, or the promise
 * of `start`. Start outside of components: the hook neither starts nor closes a client.
 */
export function useLicense(source: Client | Promise<Client> | undefined): LicenseState {
  const { subscribe, read } = useMemo(() => storeOf(source), [source]);
  return useSyncExternalStore(subscribe, read, () => STARTING);
}

function storeOf(source: Source): { subscribe(changed: () => void): () => void; read(): LicenseState } {
  let last = STARTING;
  return {
    subscribe: (changed) => follow(source, changed),
    read() {
      const state = stateOf(source);
      if (!same(state, last)) last = state;
      return last;
    },
  };
}

function follow(source: Source, changed: () => void): () => void {
  if (!source || !("then" in source)) return source?.subscribe(changed) ?? (() => undefined);
  let following = true;
  let stop: (() => void) | undefined;
  const settle = (outcome: { client?: Client; error?: Error }) => {
    outcomes.set(source, outcome);
    if (!following) return;
    stop = outcome.client?.subscribe(changed);
    changed();
  };
  source.then((client) => settle({ client }), (error: Error) => settle({ error }));
  return () => {
    following = false;
    stop?.();
  };
}

function stateOf(source: Source): LicenseState {
  const { client, error } = source && "then" in source ? (outcomes.get(source) ?? {}) : { client: source };
  if (!client) return error ? { ...STARTING, starting: false, reason: error } : STARTING;
  const { reason, grant, left, remaining, unsent, problem } = client;
  return { client, starting: false, valid: !reason, reason, grant, left, remaining, unsent, problem };
}

/** A client makes a new reason each time, so the text is compared. */
const same = (a: LicenseState, b: LicenseState): boolean =>
  a.reason?.message === b.reason?.message &&
  (["client", "starting", "grant", "left", "remaining", "unsent", "problem"] as const).every((f) => a[f] === b[f]);
