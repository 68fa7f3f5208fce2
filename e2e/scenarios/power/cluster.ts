import { STORAGE_STATE_DIRECTORY } from "@cluster-os/api";
import { Cluster, type LabNode } from "@cluster-os/lab-cluster";
import { expect } from "chai";
import { namesOf, patch } from "../../support/cluster-os.ts";
import { reachHub } from "../../support/jupyter.ts";
import { MINUTE_MS } from "../../support/scenario.ts";
import { withController } from "../../support/slurm.ts";
import { hasSharedHome } from "../../support/storage.ts";
import { addUser, uniqueName } from "../../support/users.ts";

/**
 * The first node is the only server, holds the data and stays on. The other two only run users' work, so they return quickly and can
 * be off together. The chaos test cuts the power of servers and storage nodes.
 */
export class PowerCluster extends Cluster {
  readonly user: string = uniqueName("power");
  readonly home: string = `/home/${this.user}`;

  get workers(): readonly [LabNode, LabNode] {
    const [, ...workers] = this.three();
    return workers;
  }

  async form(): Promise<void> {
    await this.boot("--nodes", "1", "--max-servers", "1");
    const server = await this.lab.machine(1);
    if (!this.spec.reuse) {
      const labels = { "stays-on": "true" };
      await this.eventually("storage is limited to the server", async () => {
        for (const name of await namesOf("clusternodes"))
          await patch("clusternode", name, { spec: { labels } });
        await patch("sharedfilesystem", "default", { spec: { nodeSelector: labels } });
      });
      const config = await server.run(["cat", "/etc/cluster-os/cluster-os.yaml"]);
      for (let count = 1; count < this.size; count += 1) await this.lab.add(config);
    }
    await reachHub(this.lab, server, 8 * MINUTE_MS);
    await this.recover();
    await addUser(this.lab, this.user, this.machines);
    // A dead node blocks a directory that it has used, so each worker has its own.
    await this.asUser(this.first, "mkdir", ...this.workers.map(({ name }) => name));
  }

  /** Starts the nodes that are off, and waits until all take jobs. */
  async recover(): Promise<void> {
    const machines = await this.startAll();
    const check = async (): Promise<void> => {
      for (const machine of machines) {
        expect(await hasSharedHome(machine), `/home on ${machine.name}`).to.equal(true);
        await machine.run(["systemctl", "is-active", "slurmd"]);
      }
      if (this.nodes.length === 0) await this.findNodes();
      const states = await this.first.machine.run(["sinfo", "--noheader", "--format=%T"]);
      expect(states).to.match(/^((idle|mixed|allocated)\n)+$/);
    };
    await this.eventually("SLURM and storage on all nodes", check, 8 * MINUTE_MS);
  }

  /** The pods and jobs that `start` creates do not run on the server. A cordon would also move slurmctld. */
  async onWorkers(start: () => Promise<unknown>): Promise<void> {
    const { name, machine } = this.first;
    const update = ["scontrol", "update", `NodeName=${name}`];
    await this.kubectl("taint", "--overwrite", "node", name, "stays-on:NoSchedule");
    await machine.run([...update, "State=DRAIN", "Reason=stays on"]);
    try {
      await start();
    } finally {
      await machine.run([...update, "State=RESUME"]);
      await this.kubectl("taint", "node", name, "stays-on-");
    }
  }

  /** The first node on which pgrep finds a process. */
  async nodeWith(...selection: readonly string[]): Promise<LabNode | undefined> {
    for (const node of this.nodes)
      if ((await node.machine.exec(["pgrep", ...selection])).exitCode === 0) return node;
    return undefined;
  }

  async asUser({ machine }: LabNode, ...command: readonly string[]): Promise<string> {
    const user = [`--reuid=${this.user}`, `--regid=${this.user}`, "--init-groups", "--reset-env"];
    return (await machine.run(["setpriv", ...user, "env", `--chdir=${this.home}`, ...command])).trim();
  }

  /** Submits a job for one node. It is never requeued, because a second run would hide a loss. */
  submit(node: LabNode, script: string, ...options: readonly string[]): Promise<string> {
    const defaults = [
      "--parsable",
      "--no-requeue",
      "--mem=64",
      `--nodelist=${node.name}`,
      "--output=/dev/null",
    ];
    return withController(() => this.asUser(node, "sbatch", ...defaults, ...options, `--wrap=${script}`));
  }

  async jobField(job: string, field: string): Promise<string> {
    const squeue = ["squeue", "--noheader", "--states=all", `--jobs=${job}`, `--Format=${field}:`];
    return (await withController(() => this.first.machine.run(squeue))).trim();
  }

  awaitState(job: string, state: string): Promise<void> {
    const check = async (): Promise<unknown> => expect(await this.jobField(job, "State")).to.include(state);
    return this.eventually(`job ${job} is ${state}`, check, 4 * MINUTE_MS);
  }

  /** Waits until a job's script has reached its gate. */
  async awaitGated({ machine }: LabNode): Promise<void> {
    await this.waitForValue(`a job on ${machine.name}`, () =>
      machine.run(["pgrep", `--uid=${this.user}`, "--exact", "sleep"]),
    );
  }

  async ceph(...command: readonly string[]): Promise<void> {
    const { machine, name } = this.first;
    await machine.run([
      "ceph",
      `--conf=${STORAGE_STATE_DIRECTORY}/ceph.conf`,
      `--name=client.admin.${name}`,
      ...command,
    ]);
  }
}
