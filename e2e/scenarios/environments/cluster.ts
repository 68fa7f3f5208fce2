import { ENVIRONMENTS_READY_CONDITION, findCondition } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { Cluster } from "@cluster-os/lab-cluster";
import { expect } from "chai";
import { kubectl } from "../../support/cluster-os.ts";
import type { LabNode } from "../../support/machines.ts";
import { clusterNodes } from "../../support/nodes.ts";
import { tearDownLab, eventually, MINUTE_MS } from "../../support/scenario.ts";
import { nodeStates } from "../../support/slurm.ts";
import { addUser, ssh, uniqueName } from "../../support/users.ts";

/** What a scenario declares for an {@link EnvironmentsCluster}. */
export const ENVIRONMENT_NODES = {
  nodes: 3,
  features: "environments,jupyter",
  timeoutScale: 3,
  waits: { atLeastMs: 4 * MINUTE_MS, everyMs: 2000 },
} as const;

export class EnvironmentsCluster extends Cluster {
  readonly user = uniqueName("rosa");
  readonly #environments: string[] = [];

  /** Adds the hooks that give each test of a suite a healthy cluster, so that it can run alone. */
  addHooks(): void {
    before("three nodes boot", async () => {
      await this.boot();
      await this.becomeHealthy();
      await this.findNodes();
      await addUser(this.lab, this.user, this.machines);
    });
    beforeEach("the cluster is healthy", () => this.becomeHealthy());
    afterEach("the test's jobs and environments are removed", () => this.cleanUp());
    after(tearDownLab);
  }

  /** Starts machines that are off, and waits until all have storage and environments, and are idle. */
  async becomeHealthy(): Promise<void> {
    const machines = await this.#reconnect();
    const check = async (): Promise<void> => {
      // A status can be older than the node's last boot.
      for (const machine of machines) await machine.run(["systemctl", "is-active", "slurmd"]);
      const nodes = await clusterNodes();
      expect(nodes).to.have.length(machines.length);
      for (const { metadata, status } of nodes) {
        for (const type of ["Ready", "StorageMounted", ENVIRONMENTS_READY_CONDITION]) {
          const condition = findCondition(status?.conditions, type);
          expect(condition?.status, `${type} of ${metadata.name}: ${condition?.message}`).to.equal("True");
        }
      }
      expect(await nodeStates(1)).to.deep.equal({ idle: machines.length });
    };
    await eventually("a healthy cluster", check, 8 * MINUTE_MS);
  }

  /** The machine that the user logs in to. */
  get login(): Machine {
    return this.first.machine;
  }

  /** The node that tests damage. */
  get last(): LabNode {
    return this.nodes.at(-1) ?? expect.fail("the cluster has not booted");
  }

  /** Runs a script as the user, over SSH from the laptop. */
  shell(script: string): Promise<string> {
    return ssh(this.lab, this.user, this.login, `set -e\n${script}`);
  }

  /** A name for an environment that is removed after the test. */
  newName(): string {
    const name = uniqueName("test");
    this.#environments.push(name);
    return name;
  }

  async #reconnect(): Promise<readonly Machine[]> {
    await this.lab.heal();
    return this.startAll();
  }

  async cleanUp(): Promise<void> {
    await this.#reconnect();
    await eventually("no jobs", () => this.login.run(["scancel", `--user=${this.user}`]));
    for (const name of this.#environments.splice(0)) {
      const objects = ["pod", "pvc", "softwareenvironment"].map((kind) => `${kind}/${name}`);
      await eventually(`${name} is deleted`, () =>
        kubectl("delete", "--ignore-not-found", "--wait=false", ...objects),
      );
    }
  }
}
