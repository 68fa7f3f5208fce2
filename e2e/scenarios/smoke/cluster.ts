import type { Machine } from "@cluster-os/lab";
import { Cluster } from "@cluster-os/lab-cluster";
import { expect } from "chai";
import { hostState, type HostState } from "../../support/host-state.ts";
import type { LabNode } from "../../support/machines.ts";

/** What the steps share. */
export class SmokeCluster extends Cluster {
  /** What `cluster-os up` printed. */
  upOutput = "";
  /** The output of a job in the shared /home, and its content. */
  jobOutput: { readonly path: string; readonly text: string } | undefined;
  #hostBefore: HostState | undefined;
  #failed: LabNode | undefined;

  /** Without a fourth node, nothing replaces a failed server. */
  get hasWorker(): boolean {
    return this.size > 3;
  }

  async form(): Promise<void> {
    await this.down();
    this.#hostBefore = await hostState();
    this.upOutput = await this.up("--failed-server-grace", this.hasWorker ? "20s" : "1h", "--mpi");
    await this.findNodes();
  }

  get hostBefore(): HostState {
    return this.#hostBefore ?? expect.fail("the cluster has not booted");
  }

  /** The server that loses power, returns as a worker and is revoked. */
  get failed(): LabNode {
    return this.#failed ?? expect.fail("this step needs the power cut before it");
  }

  set failed(node: LabNode) {
    this.#failed = node;
  }

  /** All machines except the failed server. */
  get survivors(): readonly Machine[] {
    return this.nodes.filter((node) => node !== this.#failed).map(({ machine }) => machine);
  }

  /** A machine to run commands on. */
  get survivor(): Machine {
    return this.survivors[0] ?? expect.fail("the cluster has not booted");
  }
}
