import type { LabNode } from "@cluster-os/lab-cluster";
import type { HubUser } from "@cluster-os/tools/jupyter-client";
import { expect } from "chai";
import { addHubUser, reachHub, type HubAccess } from "../../support/jupyter.ts";
import { MINUTE_MS } from "../../support/scenario.ts";
import { addUser, uniqueName } from "../../support/users.ts";
import { PowerCluster } from "../power/cluster.ts";

/**
 * Two guests with every feature, of which the first is the only server, until {@link addNode} makes three servers. A part is a
 * function of this cluster that declares tests. It acts as the ordinary user `user`, with `asUser` and `inJob`.
 */
export class SecondMonth extends PowerCluster {
  #hub: HubAccess | undefined;
  readonly #notebooks = new Map<string, HubUser>();

  override async form(): Promise<void> {
    await this.boot();
    await this.recover();
    await addUser(this.lab, this.user, this.machines);
    this.#hub = await reachHub(this.lab, this.first.machine, 8 * MINUTE_MS);
  }

  /** Either machine may create the cluster. The one that did has the first address, and is the server. */
  override async findNodes(): Promise<readonly LabNode[]> {
    const nodes = await super.findNodes();
    return (this.nodes = nodes.toSorted((a, b) => a.meshAddress.localeCompare(b.meshAddress)));
  }

  get hub(): HubAccess {
    return this.#hub ?? expect.fail("the cluster has not booted");
  }

  /** Boots a third machine with the same config file, and waits until it takes jobs. */
  async addNode(): Promise<LabNode> {
    if (this.nodes.length < 3) {
      await this.lab.add(await this.first.machine.run(["cat", "/etc/cluster-os/cluster-os.yaml"]));
      await this.recover();
      await this.findNodes();
    }
    return this.three()[2];
  }

  /** Runs a Bash script as a job of the user on this node, and returns its output. */
  inJob(node: LabNode, script: string): Promise<string> {
    return this.asUser(node, "srun", `--nodelist=${node.name}`, "--mem=256", "bash", "-c", script);
  }

  /** A user with a running server of this profile. The parts share it, because a start takes about a minute. */
  async notebook(profile: "pod" | "slurm"): Promise<HubUser> {
    const user = this.#notebooks.get(profile) ?? (await addHubUser(this.hub, uniqueName(profile)));
    this.#notebooks.set(profile, user);
    if (!(await user.hasServer())) await user.start(profile);
    return user;
  }

  async stopNotebooks(): Promise<void> {
    for (const user of this.#notebooks.values()) await user.stop();
  }
}
