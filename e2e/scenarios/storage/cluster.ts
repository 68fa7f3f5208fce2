import { findCondition } from "@cluster-os/api";
import { Lab, type Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { LAB, patch } from "../../support/cluster-os.ts";
import type { LabNode } from "../../support/machines.ts";
import { clusterNodes, isReady, meshAddressOf } from "../../support/nodes.ts";
import { bootFreshLab, eventually, MINUTE_MS, SLOW_NODES } from "../../support/scenario.ts";
import { nodeStates } from "../../support/slurm.ts";
import { hasSharedHome, isRedundant, storageReport, storageStatus } from "../../support/storage.ts";

/** The cluster that the tests share. Each test starts from a healthy cluster and can run alone. */
export class StorageCluster {
  readonly lab = new Lab({ name: LAB });
  /** The nodes whose machines are on. */
  nodes: readonly LabNode[] = [];

  /** With CLUSTER_OS_KEEP_LAB, a running lab with storage is used as it is. */
  async boot(): Promise<void> {
    const [first] = await this.#running();
    const isUsable = first !== undefined && (await storageReport(first).then(Boolean, () => false));
    if (isUsable && process.env["CLUSTER_OS_KEEP_LAB"] !== undefined) return this.lab.heal();
    await bootFreshLab(3, "--features", "storage", "--failed-server-grace", "20s", ...SLOW_NODES);
  }

  /** Waits until all running nodes are Ready, store data, have /home and are idle, and every file has three replicas. */
  async becomeHealthy(): Promise<void> {
    const check = async (): Promise<void> => {
      const objects = await clusterNodes();
      const { nodes: entries = [] } = await storageStatus();
      const nodes: LabNode[] = [];
      for (const machine of await this.#running()) {
        const name = (await machine.run(["hostname"])).trim();
        const node = objects.find(({ metadata }) => metadata.name === name) ?? expect.fail(`no ${name}`);
        expect(isReady(node), `${machine.name} is Ready`).to.equal(true);
        expect(await hasSharedHome(machine), `${machine.name} has /home`).to.equal(true);
        expect(findCondition(node.status?.conditions, "StorageMounted")?.status).to.equal("True");
        const entry = entries.find((one) => one.name === name);
        expect(entry, machine.name).to.include({ stores: true, okToStop: true });
        nodes.push({ machine, name, meshAddress: meshAddressOf(node) });
      }
      expect(await isRedundant(), "three replicas").to.equal(true);
      expect(await nodeStates(nodes[0]?.machine.number ?? 1)).to.include({ idle: nodes.length });
      this.nodes = nodes;
    };
    await eventually("a healthy cluster", check, 6 * MINUTE_MS);
  }

  get machines(): readonly Machine[] {
    return this.nodes.map(({ machine }) => machine);
  }

  /** Three different nodes, of which `first` is the first. */
  three(first: LabNode | undefined = this.nodes[0]): readonly [LabNode, LabNode, LabNode] {
    const [second, third] = this.nodes.filter(({ name }) => name !== first?.name);
    return first && second && third ? [first, second, third] : expect.fail("fewer than three nodes are on");
  }

  /** Adds a machine if only three are on. */
  async growToFour(): Promise<void> {
    if (this.nodes.length >= 4) return;
    await this.lab.add(await this.three()[0].machine.run(["cat", "/etc/cluster-os/cluster-os.yaml"]));
    // A fourth node stores data only after it has been up for this long.
    await patch("sharedfilesystem", "default", { spec: { replaceAfter: "30s" } });
    try {
      await this.becomeHealthy();
    } finally {
      await patch("sharedfilesystem", "default", { spec: { replaceAfter: null } });
    }
  }

  async worker(): Promise<LabNode> {
    const workers = (await clusterNodes()).filter(({ status }) => status?.roles?.includes("worker"));
    const found = this.nodes.find(({ name }) => workers.some(({ metadata }) => metadata.name === name));
    return found ?? expect.fail("no worker is on");
  }

  async #running(): Promise<readonly Machine[]> {
    const machines = await this.lab.machines();
    const statuses = await Promise.all(machines.map((machine) => machine.status()));
    return machines.filter((_, index) => statuses[index]?.isRunning);
  }
}
