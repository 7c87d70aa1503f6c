/** AbortSignal, with no more of it than React Native has: no `throwIfAborted`, and perhaps no `reason`. */

/** Options of the calls that wait for a server. */
export interface CallOptions {
  /** Ends the wait: the call rejects with the signal's reason. Nothing that was counted is lost. */
  signal?: AbortSignal;
}

export function throwIfAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted) throw reasonOf(signal);
}

export const reasonOf = (signal: AbortSignal): unknown =>
  signal.reason ?? Object.assign(new Error("the call was aborted"), { name: "AbortError" });

/** Runs work, and calls `stop` if the signal aborts meanwhile. */
export async function stoppable<T>(
  signal: AbortSignal | undefined,
  stop: () => void,
  work: () => Promise<T>,
): Promise<T> {
  throwIfAborted(signal);
  signal?.addEventListener("abort", stop);
  try {
    return await work();
  } finally {
    signal?.removeEventListener("abort", stop);
  }
}

/** Runs work in its turn. An abort before the turn rejects at once; after that, the work itself has to end. */
export function unlessAborted<T>(
  signal: AbortSignal | undefined,
  turn: (work: () => Promise<T>) => Promise<T>,
  work: () => Promise<T>,
): Promise<T> {
  return new Promise((done, fail) => {
    let began = false;
    const begin = async () => {
      throwIfAborted(signal);
      began = true;
      return work();
    };
    const stop = () => !began && signal && fail(reasonOf(signal));
    stoppable(signal, stop, () => turn(begin)).then(done, fail);
  });
}
