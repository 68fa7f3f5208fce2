import { describeError, type Logger } from "@cluster-os/std";

/**
 * Logs each kind of network error only once. These errors are routine: a cable is unplugged, an address is
 * not usable yet, or a node is down. An hour of them should produce one line.
 */
export class NetworkErrorLog {
  readonly #logger: Logger;
  readonly #known = new Set<string>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  report(doing: string, error: unknown): void {
    const code = (error as NodeJS.ErrnoException).code ?? "unknown";
    const kind = `${doing} ${code}`;
    if (this.#known.has(kind)) return;
    this.#known.add(kind);
    this.#logger.warn("network error; further errors of this kind are not logged", {
      doing,
      code,
      error: describeError(error),
    });
  }
}
