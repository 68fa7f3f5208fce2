import { findCondition } from "@cluster-os/api";
import { Cluster } from "@cluster-os/lab-cluster";
import { expect } from "chai";
import { patch } from "../../support/cluster-os.ts";
import { statuses } from "../../support/health.ts";
import type { LabNode } from "../../support/machines.ts";
import { clusterNodes, isReady } from "../../support/nodes.ts";
import { eventually, MINUTE_MS } from "../../support/scenario.ts";
import { nodeStates } from "../../support/slurm.ts";
import { hasSharedHome, isRedundant, queryCeph, storageStatus } from "../../support/storage.ts";

/** What a scenario declares for a {@link StorageCluster}. */
export const STORAGE_NODES = {
  nodes: 3,
  features: "storage",
  timeoutScale: 3,
  up: ["--failed-server-grace", "20s"],
} as const;

/** The cluster that the tests share. Each test starts from a healthy cluster and can run alone. */
export class StorageCluster extends Cluster {
  /** Waits until all running nodes are Ready, store data, have /home and are idle, and every file has three replicas. */
  async becomeHealthy(): Promise<void> {
    const check = async (): Promise<void> => {
      // This starts no process, and the API does not yet show that a node has restarted.
      for (const { machine, status } of await statuses(this.lab))
        expect(status.kubernetes.state, machine.name).to.equal("ready");
      const objects = await clusterNodes();
      const { nodes: entries = [] } = await storageStatus();
      const nodes = await this.findNodes();
      for (const { machine, name } of nodes) {
        const node = objects.find(({ metadata }) => metadata.name === name) ?? expect.fail(`no ${name}`);
        expect(isReady(node), `${machine.name} is Ready`).to.equal(true);
        expect(await hasSharedHome(machine), `${machine.name} has /home`).to.equal(true);
        expect(findCondition(node.status?.conditions, "StorageMounted")?.status).to.equal("True");
        const entry = entries.find((one) => one.name === name);
        expect(entry, machine.name).to.include({ stores: true, okToStop: true });
      }
      expect(await isRedundant(), "three replicas").to.equal(true);
      expect(await nodeStates(nodes[0]?.machine.number ?? 1)).to.include({ idle: nodes.length });
    };
    await eventually("a healthy cluster", check, 6 * MINUTE_MS);
  }

  /** Adds a machine if only three are on, and waits until it has its share of the data. */
  async growToFour(): Promise<void> {
    if (this.nodes.length >= 4) return;
    await this.lab.add(await this.three()[0].machine.run(["cat", "/etc/cluster-os/cluster-os.yaml"]));
    // A fourth node stores data only after it has been up for this long.
    await patch("sharedfilesystem", "default", { spec: { replaceAfter: "30s" } });
    try {
      await this.becomeHealthy();
      await eventually("data on four nodes", () => this.#expectBalanced(), 6 * MINUTE_MS);
    } finally {
      await patch("sharedfilesystem", "default", { spec: { replaceAfter: null } });
    }
  }

  /** The cluster is healthy before a new OSD has started, and until the data has moved, that node may always stop. */
  async #expectBalanced(): Promise<void> {
    type Groups = { pg_stats: { state: string; acting: number[] }[] };
    const { pg_stats: groups } = await queryCeph<Groups>(this.nodes, "pg", "dump", "pgs_brief");
    expect(new Set(groups.flatMap(({ acting }) => acting)).size, "OSDs with data").to.equal(
      this.nodes.length,
    );
    for (const { state } of groups) expect(state).to.match(/^active\+clean(?!\+remapped)/);
  }

  async worker(): Promise<LabNode> {
    const workers = (await clusterNodes()).filter(({ status }) => status?.roles?.includes("worker"));
    const found = this.nodes.find(({ name }) => workers.some(({ metadata }) => metadata.name === name));
    return found ?? expect.fail("no worker is on");
  }
}
