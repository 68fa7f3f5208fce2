/** The command line is invalid, and nothing was done. Exit code 2. */
export class UsageError extends Error {
  override readonly name = "UsageError";
}

export interface CommandErrorOptions {
  /** A command or file with more details. */
  readonly log?: string;
  /** What the user can try. */
  readonly hint?: string;
  readonly cause?: unknown;
}

/** A command failed. The message has the cause, the log's location and a hint. Exit code 1. */
export class CommandError extends Error {
  override readonly name = "CommandError";

  constructor(what: string, options: CommandErrorOptions = {}) {
    const log = options.log === undefined ? "" : `\n  log: ${options.log}`;
    const hint = options.hint === undefined ? "" : `\n  try: ${options.hint}`;
    super(`${what}${log}${hint}`, options.cause === undefined ? {} : { cause: options.cause });
  }
}
