/** The result of a reconcile: the key is in its desired state, or it must be reconciled again after a delay. */
export type Outcome = { readonly kind: "done" } | { readonly kind: "again"; readonly afterMs: number };

/** Nothing is left to do until the key is enqueued again. */
export const DONE: Outcome = { kind: "done" };

/** Requeues the key after `afterMs` milliseconds, without counting a failure. */
export function again(afterMs: number): Outcome {
  return { kind: "again", afterMs };
}

/**
 * Moves the object that `key` identifies to its desired state. It reads the whole state instead of individual
 * changes, so it may run at any time and any number of times. Returning undefined means {@link DONE}. An
 * error causes a retry with backoff, unless it is a {@link TerminalError}. It must settle soon after `signal`
 * is aborted.
 */
export type Reconcile = (key: string, signal: AbortSignal) => Promise<Outcome | void>;

/**
 * A failure that a retry cannot fix. The key waits until it is enqueued again, for example by a change to the
 * object.
 */
export class TerminalError extends Error {
  override readonly name: string = "TerminalError";
}
