import { STORAGE_STATE_DIRECTORY } from "@cluster-os/api";
import { Cluster, type LabNode } from "@cluster-os/lab-cluster";
import { expect } from "chai";
import { MINUTE_MS } from "../../support/scenario.ts";
import { withController } from "../../support/slurm.ts";
import { hasSharedHome, metadataNode, queryCeph } from "../../support/storage.ts";
import { uniqueName } from "../../support/users.ts";

interface CephStatus {
  readonly quorum: readonly number[];
  readonly osdmap: { readonly num_up_osds: number };
  readonly pgmap: { readonly pgs_by_state: readonly { readonly state_name: string }[] };
}

export interface Roles {
  /** Runs slurmctld, and stays on. */
  readonly controller: LabNode;
  readonly victim: LabNode;
}

export class PowerCluster extends Cluster {
  readonly user: string = uniqueName("power");
  readonly home: string = `/home/${this.user}`;

  /** Starts the nodes that are off, and waits until all take jobs and storage can lose one again. */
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
      const { quorum, osdmap, pgmap } = await queryCeph<CephStatus>(this.nodes, "status");
      expect([quorum.length, osdmap.num_up_osds], "monitors and OSDs").to.deep.equal([3, 3]);
      for (const { state_name } of pgmap.pgs_by_state) expect(state_name).to.include("active+clean");
    };
    await this.eventually("SLURM and storage on all nodes", check, 8 * MINUTE_MS);
  }

  /** The victim runs neither slurmctld nor the metadata server, because their failovers take minutes. */
  roles(): Promise<Roles> {
    return this.waitForValue("the roles", async () => {
      const controller = await this.nodeWith("--exact", "slurmctld");
      const metadata = await metadataNode(this.nodes);
      const victim = this.nodes.findLast((node) => node !== controller && node !== metadata);
      return controller && victim && { controller, victim };
    });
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
