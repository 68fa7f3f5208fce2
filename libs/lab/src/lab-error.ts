export interface LabErrorOptions {
  /** How to fix the problem: a command to run, or something to install. */
  readonly hint?: string;
  /** The log file with details. */
  readonly log?: string;
  readonly cause?: unknown;
}

/** A failed lab operation. The message states what failed and why, followed by the log file and a hint. */
export class LabError extends Error {
  override readonly name = "LabError";
  readonly hint: string | undefined;
  readonly log: string | undefined;

  constructor(what: string, options: LabErrorOptions = {}) {
    const log = options.log === undefined ? "" : `; see ${options.log}`;
    const hint = options.hint === undefined ? "" : `; ${options.hint}`;
    super(`${what}${log}${hint}`, options.cause === undefined ? {} : { cause: options.cause });
    this.hint = options.hint;
    this.log = options.log;
  }
}
