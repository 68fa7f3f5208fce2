import type { Machine } from "@cluster-os/lab";
import { delay } from "@cluster-os/std/drivers";
import { kubectlOn } from "../support/local-kubectl.ts";
import { scaled } from "./deadline.ts";
import { Tally } from "./tally.ts";

export const NAMESPACE = "chaos";
const EVERY_MS = 2_000;

/** Creates ConfigMaps through the first server that accepts them, and records the acknowledged ones. */
export class Writer {
  readonly tally = new Tally(performance.now());
  /** The last one that accepted a write is first, because each attempt starts a kubectl. */
  #machines: readonly Machine[];
  #count = 0;

  constructor(machines: readonly Machine[]) {
    this.#machines = machines;
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const started = performance.now();
      await this.#write();
      const tookMs = performance.now() - started;
      // Starting kubectl is expensive on guests, and must not take the CPU from a recovery.
      await delay(Math.max(scaled(EVERY_MS), scaled(tookMs)) - tookMs);
    }
  }

  async #write(): Promise<void> {
    this.#count += 1;
    for (const machine of this.#machines) {
      // Each attempt has its own name, because a request that timed out may have been applied.
      const name = `write-${this.#count}-${machine.name}`;
      // This fails on workers, which have no admin.conf, and on machines that are off.
      const args = ["create", "configmap", name, `--namespace=${NAMESPACE}`];
      if ((await kubectlOn(machine, args).catch(() => undefined)) === undefined) continue;
      this.tally.acknowledge(name, performance.now());
      this.#machines = [machine, ...this.#machines.filter((other) => other !== machine)];
      return;
    }
    this.tally.fail();
  }
}
