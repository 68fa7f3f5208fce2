/** A programming error: an assumption of the code is violated. It is never caught and handled. */
export class InvariantError extends Error {
  override readonly name = "InvariantError";
}

/**
 * Throws {@link InvariantError} unless `condition` is true. `reason` explains the assumption. Also active in
 * production.
 */
export function invariant(condition: unknown, reason: string): asserts condition {
  if (!condition) throw new InvariantError(reason);
}
