/** Resolves after `ms` milliseconds; rejects with the signal's reason when it is aborted first. */
export function delay(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) return reject(signal.reason as Error);
    const stop = (): void => {
      clearTimeout(timer);
      reject(signal?.reason as Error);
    };
    const timer = setTimeout(() => {
      signal?.removeEventListener("abort", stop);
      resolve();
    }, ms);
    signal?.addEventListener("abort", stop, { once: true });
  });
}

export interface WaitOptions {
  /** Names the awaited condition in the timeout error, such as "wireguard-go's socket". */
  readonly what: string;
  readonly timeoutMs: number;
  /** The polling interval in milliseconds. Default 50. */
  readonly everyMs?: number;
  readonly signal?: AbortSignal;
}

/**
 * Polls `check` until it returns something other than undefined or false, and returns that value. An
 * exception counts as "not yet". If the last check threw, its error becomes the cause of the timeout error.
 */
export async function waitFor<T>(
  check: () => Promise<T | undefined | false> | T | undefined | false,
  options: WaitOptions,
): Promise<T> {
  const deadline = performance.now() + options.timeoutMs;
  let cause: unknown;
  for (;;) {
    try {
      const seen = await check();
      if (seen !== undefined && seen !== false) return seen;
      cause = undefined;
    } catch (error) {
      cause = error;
    }
    if (performance.now() >= deadline) {
      throw new Error(`timed out after ${options.timeoutMs / 1000} s waiting for ${options.what}`, { cause });
    }
    await delay(options.everyMs ?? 50, options.signal);
  }
}
