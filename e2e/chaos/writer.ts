import type { Lab } from "@cluster-os/lab";
import { delay } from "@cluster-os/std/drivers";
import { Tally } from "./tally.ts";

export const NAMESPACE = "chaos";
const EVERY_MS = 1_000;
const KUBECTL = ["kubectl", "--kubeconfig=/etc/kubernetes/admin.conf", "--request-timeout=4s"];

/** Creates one ConfigMap per second through the first server that accepts it, and records the acknowledged ones. */
export class Writer {
  readonly #lab: Lab;
  readonly tally = new Tally(performance.now());
  #count = 0;

  constructor(lab: Lab) {
    this.#lab = lab;
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const started = performance.now();
      await this.#write();
      await delay(Math.max(0, started + EVERY_MS - performance.now()));
    }
  }

  async #write(): Promise<void> {
    this.#count += 1;
    const machines = await this.#lab.machines().catch(() => []);
    for (const machine of machines) {
      // Each attempt has its own name, because a request that timed out may have been applied.
      const name = `write-${this.#count}-${machine.name}`;
      // This fails on workers, which have no admin.conf, and on machines that are off.
      const command = [...KUBECTL, "create", "configmap", name, `--namespace=${NAMESPACE}`];
      const result = await machine.exec(command).catch(() => undefined);
      if (result?.exitCode !== 0) continue;
      this.tally.acknowledge(name, performance.now());
      return;
    }
    this.tally.refuse();
  }
}
