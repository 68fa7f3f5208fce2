/** One problem in the file. */
export interface ConfigProblem {
  /** Counted from 1. */
  readonly line?: number;
  readonly message: string;
}

/** The config file is invalid. The message lists every problem and never quotes a value, because some are secret. */
export class ConfigFileError extends Error {
  override readonly name = "ConfigFileError";
  readonly problems: readonly ConfigProblem[];

  constructor(path: string, problems: readonly ConfigProblem[]) {
    const lines = problems.map(({ line, message }) =>
      line === undefined ? message : `line ${line}: ${message}`,
    );
    super(`${path} cannot be used: ${lines.join("; ")}`);
    this.problems = problems;
  }
}
