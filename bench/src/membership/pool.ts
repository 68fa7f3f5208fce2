import { Worker } from "node:worker_threads";

/** Simulated messages are short-lived, so a large young generation makes garbage collections rare. */
const RESOURCE_LIMITS = { maxYoungGenerationSizeMb: 128 };

/** A pool of worker threads. Tasks queue until a worker is free. */
export class Pool {
  readonly #idle: Worker[];
  readonly #workers: readonly Worker[];
  readonly #waiting: ((worker: Worker) => void)[] = [];

  /** `program` must reply to each task message with one result message. */
  constructor(program: URL, jobs: number) {
    this.#workers = Array.from(
      { length: jobs },
      () => new Worker(program, { resourceLimits: RESOURCE_LIMITS }),
    );
    this.#idle = [...this.#workers];
  }

  async run<Result>(task: unknown): Promise<Result> {
    const worker = this.#idle.pop() ?? (await new Promise<Worker>((take) => this.#waiting.push(take)));
    try {
      return await new Promise<Result>((resolve, reject) => {
        worker.once("message", resolve);
        worker.once("error", reject);
        worker.postMessage(task);
      });
    } finally {
      worker.removeAllListeners("error");
      console.error(`done: ${JSON.stringify(task)}`);
      const next = this.#waiting.shift();
      if (next) next(worker);
      else this.#idle.push(worker);
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.#workers.map((worker) => worker.terminate()));
  }
}
