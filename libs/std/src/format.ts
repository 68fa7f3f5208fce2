/** Stored data is intact, but in a format that only a later release can read. */
export class NewerFormatError extends Error {
  override readonly name = "NewerFormatError";

  constructor(what: string, found: number, supported: number) {
    super(
      `${what} was written by a newer release: it has format ${found}, and this release reads up to ${supported}. ` +
        "It was left untouched; install the newer release again",
    );
  }
}

/** Throws if the `version` of a decoded value is above `supported`. Other faults are left to the value's schema. */
export function rejectNewerFormat(what: string, value: unknown, supported = 1): void {
  const { version } = (value ?? {}) as { readonly version?: unknown };
  if (typeof version === "number" && version > supported)
    throw new NewerFormatError(what, version, supported);
}
