import { LicenseError } from "../licenses/error.ts";

/** A problem that the user can fix. The message explains how. */
export class ReleaseError extends Error {
  override readonly name = "ReleaseError";
}

/** Runs a command's work, and reports an expected failure without a stack trace. */
export async function runCommand(work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } catch (error) {
    console.error(error instanceof ReleaseError || error instanceof LicenseError ? error.message : error);
    process.exitCode = 1;
  }
}
