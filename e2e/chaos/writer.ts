import type { Lab } from "@cluster-os/lab";
import { delay } from "@cluster-os/std/drivers";
import { Tally } from "./tally.ts";

export const NAMESPACE = "chaos";
const EVERY_MS = 1_000;
const KUBECTL = ["kubectl", "--kubeconfig=/etc/kubernetes/admin.conf", "--request-timeout=4s"];

/** Creates an object a second on whichever server takes it, and remembers those that were acknowledged: they must never be gone. */
export class Writer {
  readonly #lab: Lab;
  readonly tally = new Tally(performance.now());
  #count = 0;

  constructor(lab: Lab) {
    this.#lab = lab;
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const begun = performance.now();
      await this.#write();
      await delay(Math.max(0, begun + EVERY_MS - performance.now()));
    }
  }

  async #write(): Promise<void> {
    this.#count += 1;
    const machines = await this.#lab.machines().catch(() => []);
    for (const machine of machines) {
      // A name of its own: what one server did not answer for may be there all the same.
      const name = `write-${this.#count}-${machine.name}`;
      // Workers have no such file, and machines without power answer nothing.
      const command = [...KUBECTL, "create", "configmap", name, `--namespace=${NAMESPACE}`];
      const ended = await machine.exec(command).catch(() => undefined);
      if (ended?.exitCode !== 0) continue;
      this.tally.acknowledge(name, performance.now());
      return;
    }
    this.tally.refuse();
  }
}
