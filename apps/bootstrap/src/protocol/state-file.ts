import { describeError, type BackoffPolicy, type Logger } from "@cluster-os/std";
import { delay, writeFileAtomic } from "@cluster-os/std/drivers";

export interface StateFileOptions {
  readonly path: string;
  readonly logger: Logger;
  /** Tests replace the write function and the retry backoff (`again`). */
  readonly write?: typeof writeFileAtomic;
  readonly again?: BackoffPolicy;
}

const RETRY_BACKOFF: BackoffPolicy = { initialMs: 1_000, maxMs: 10_000, factor: 2 };

/** The file with the protocol's durable state. A failed write, for example on a full disk, is retried until it succeeds. */
export class StateFile {
  readonly #options: StateFileOptions;
  #problem: string | undefined;

  constructor(options: StateFileOptions) {
    this.#options = options;
  }

  /** Why the newest state is not on disk; undefined while it is. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Resolves once the state is on disk. Rejects only if `signal` is aborted. */
  async write(state: Uint8Array, signal: AbortSignal): Promise<void> {
    const { path, logger, write = writeFileAtomic, again = RETRY_BACKOFF } = this.#options;
    let waitMs = again.initialMs;
    for (;;) {
      try {
        await write(path, state, { mode: 0o600 });
        break;
      } catch (error) {
        if (this.#problem === undefined)
          logger.error("cannot write the state file; this node sends no cluster messages until it can", {
            path,
            error: describeError(error),
          });
        this.#problem = describeError(error);
      }
      await delay(waitMs, signal);
      waitMs = Math.min(again.maxMs, waitMs * again.factor);
    }
    if (this.#problem !== undefined) logger.info("the state file is writable again", { path });
    this.#problem = undefined;
  }
}
