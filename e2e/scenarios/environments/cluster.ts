import { ENVIRONMENT_AGENT_PATH, ENVIRONMENTS_READY_CONDITION, findCondition } from "@cluster-os/api";
import { Lab, type Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { kubectl, LAB } from "../../support/cluster-os.ts";
import { labNodes, type LabNode } from "../../support/machines.ts";
import { clusterNodes } from "../../support/nodes.ts";
import {
  bootFreshLab,
  tearDownLab,
  eventually,
  MINUTE_MS,
  SLOW_NODES,
  waitAtLeast,
} from "../../support/scenario.ts";
import { nodeStates } from "../../support/slurm.ts";
import { addUser, ssh, uniqueName } from "../../support/users.ts";

/** Adds the hooks that give each test of a suite a healthy cluster, so that it can run alone. */
export function useCluster(): EnvironmentsCluster {
  const cluster = new EnvironmentsCluster();
  // Most checks start kubectl, which takes CPU time from the cluster.
  before(() => waitAtLeast(4 * MINUTE_MS, 2000));
  before("three nodes boot", () => cluster.boot());
  beforeEach("the cluster is healthy", () => cluster.becomeHealthy());
  afterEach("the test's jobs and environments are removed", () => cluster.cleanUp());
  after(() => waitAtLeast(0));
  after(tearDownLab);
  return cluster;
}

export class EnvironmentsCluster {
  readonly lab = new Lab({ name: LAB });
  readonly user = uniqueName("rosa");
  nodes: readonly LabNode[] = [];
  readonly #environments: string[] = [];

  /** With CLUSTER_OS_KEEP_LAB, a running lab with the package is used as it is. */
  async boot(): Promise<void> {
    const machines = process.env["CLUSTER_OS_KEEP_LAB"] === undefined ? [] : await this.lab.machines();
    const found = await Promise.allSettled(
      machines.map((one) => one.run(["test", "-e", ENVIRONMENT_AGENT_PATH])),
    );
    if (!found.some(({ status }) => status === "fulfilled"))
      await bootFreshLab(3, "--features", "environments,jupyter", ...SLOW_NODES);
    await this.becomeHealthy();
    this.nodes = await labNodes(this.lab);
    await addUser(this.lab, this.user, this.machines);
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

  get machines(): readonly Machine[] {
    return this.nodes.map(({ machine }) => machine);
  }

  /** The machine that the user logs in to. */
  get login(): Machine {
    return this.machines[0] ?? expect.fail("the cluster has not booted");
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
    const machines = await this.lab.machines();
    for (const machine of machines) if (!(await machine.status()).isRunning) await machine.start();
    return machines;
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
