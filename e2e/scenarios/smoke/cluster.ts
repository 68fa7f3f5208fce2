import { Lab, type Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { LAB, must } from "../../support/cluster-os.ts";
import { hostState, type HostState } from "../../support/host-state.ts";
import { labNodes, type LabNode } from "../../support/machines.ts";
import { bootFreshLab, SLOW_NODES } from "../../support/scenario.ts";

export const NODES = 4;

/** What the steps share. */
export class SmokeCluster {
  readonly lab = new Lab({ name: LAB });
  nodes: readonly LabNode[] = [];
  /** What `cluster-os up` printed. */
  upOutput = "";
  /** The output of a job in the shared /home, and its content. */
  jobOutput: { readonly path: string; readonly text: string } | undefined;
  #hostBefore: HostState | undefined;
  #failed: LabNode | undefined;

  async boot(): Promise<void> {
    await must(["down"]);
    this.#hostBefore = await hostState();
    const options = ["--failed-server-grace", "20s", "--features", "all", "--mpi"];
    this.upOutput = await bootFreshLab(NODES, ...options, ...SLOW_NODES);
    this.nodes = await labNodes(this.lab);
  }

  get hostBefore(): HostState {
    return this.#hostBefore ?? expect.fail("the cluster has not booted");
  }

  /** The node on machine m1. */
  get first(): LabNode {
    return this.nodes[0] ?? expect.fail("the cluster has not booted");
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

  node(name: string | undefined): LabNode {
    return this.nodes.find((node) => node.name === name) ?? expect.fail(`there is no node ${name}`);
  }
}
