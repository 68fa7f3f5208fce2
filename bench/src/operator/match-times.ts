import type { KubeObject, Store } from "@cluster-os/kube";
import { waitFor } from "@cluster-os/std/drivers";

/** Records when each object first satisfies a condition, in milliseconds of performance.now(). */
export class MatchTimes<T extends KubeObject> implements Disposable {
  readonly #at = new Map<string, number>();
  readonly #stop: () => void;

  constructor(store: Store<T>, condition: (object: T) => boolean) {
    this.#stop = store.onChange(({ kind, object }) => {
      const { name } = object.metadata;
      if (kind !== "deleted" && !this.#at.has(name) && condition(object))
        this.#at.set(name, performance.now());
    });
  }

  /** Waits until all named objects have satisfied the condition, and returns the times. */
  async waitForAll(
    names: readonly string[],
    what: string,
    timeoutMs: number,
  ): Promise<ReadonlyMap<string, number>> {
    const hasAll = (): boolean => names.every((name) => this.#at.has(name));
    await waitFor(hasAll, { what, timeoutMs, everyMs: 20 }).catch((cause: unknown) => {
      throw new Error(`${what}: ${this.#at.size} of ${names.length}`, { cause });
    });
    return this.#at;
  }

  [Symbol.dispose](): void {
    this.#stop();
  }
}
