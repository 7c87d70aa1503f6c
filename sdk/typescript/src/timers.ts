/** Timers of the background work. */

export type Timer = ReturnType<typeof setTimeout>;

/** The longest wait that `setTimeout` takes, in milliseconds. */
export const WAIT_MAX_MS = 2 ** 31 - 1;

/** A timer that does not keep Node from ending. */
export function later(wait: number, work: () => void): Timer {
  const timer = setTimeout(work, wait);
  (timer as { unref?: () => void }).unref?.();
  return timer;
}

/** Waits so many milliseconds, or until one of the signals aborts. It keeps Node running, unless it is in the background. */
export function pause(wait: number, signals: (AbortSignal | undefined)[], background = false): Promise<void> {
  return new Promise((done) => {
    const end = () => {
      clearTimeout(timer);
      for (const signal of signals) signal?.removeEventListener("abort", end);
      done();
    };
    const timer = background ? later(wait, end) : setTimeout(end, wait);
    for (const signal of signals) signal?.addEventListener("abort", end);
    if (signals.some((signal) => signal?.aborted)) end();
  });
}

/** Waits for work, however it ends, for so many milliseconds at most. */
export async function within(wait: number, work: Promise<unknown>): Promise<void> {
  let timer: Timer | undefined;
  const over = new Promise<void>((done) => (timer = setTimeout(done, wait)));
  await Promise.race([work.catch(() => undefined), over]);
  clearTimeout(timer);
}
