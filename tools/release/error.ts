/** A problem that the user can fix. The message says how. */
export class ReleaseError extends Error {
  override readonly name = "ReleaseError";
}
