import { delay } from "@cluster-os/std/drivers";
import type { ServerApi } from "./server-api.ts";

const EVERY_MS = 250;
const OBJECT = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "bench-writes" } };
const COLLECTION_PATH = "/api/v1/namespaces/default/configmaps";

/** Sends writes at a fixed rate from one server, without waiting for earlier responses. */
export class WriteStream {
  readonly #api: ServerApi;
  readonly #acknowledgedAt: number[] = [];
  #isStopped = false;
  #running: Promise<void> | undefined;

  constructor(api: ServerApi) {
    this.#api = api;
  }

  async start(): Promise<void> {
    // The ConfigMap may exist from an earlier run.
    await this.#api.create(COLLECTION_PATH, OBJECT);
    if (!(await this.#write(0))) throw new Error("the API rejects writes before any failure was injected");
    this.#running = this.#run();
  }

  /** Stops writing. Returns the longest gap between acknowledged writes since `fromMs` (performance.now()), in milliseconds. */
  async stop(fromMs: number): Promise<number> {
    this.#isStopped = true;
    await this.#running;
    return longestGap(this.#acknowledgedAt, fromMs);
  }

  async #run(): Promise<void> {
    const pending: Promise<unknown>[] = [];
    for (let count = 1; !this.#isStopped; count += 1) {
      pending.push(this.#write(count));
      await delay(EVERY_MS);
    }
    await Promise.all(pending);
  }

  async #write(count: number): Promise<boolean> {
    const isAcknowledged = await this.#api.patch(`${COLLECTION_PATH}/${OBJECT.metadata.name}`, {
      data: { count: String(count) },
    });
    if (isAcknowledged) this.#acknowledgedAt.push(performance.now());
    return isAcknowledged;
  }
}

/** Returns the longest gap between consecutive times, starting at `from`. Returns NaN if there are none from then on. */
export function longestGap(at: readonly number[], from: number): number {
  const later = at.filter((one) => one >= from).toSorted((one, other) => one - other);
  return later.reduce(
    (longest, one, index) => Math.max(longest, one - (later[index - 1] ?? from)),
    later.length === 0 ? Number.NaN : 0,
  );
}
