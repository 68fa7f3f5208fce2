import type { ClusterNodeObject, SlurmClusterObject } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import type { Cluster } from "@cluster-os/lab-cluster";

/** Inspects and configures the SLURM cluster in a lab. */
export class SlurmLab {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** The node that runs slurmctld. */
  async controller(): Promise<{ readonly node: string; readonly machine: Machine }> {
    return this.#find((await this.cluster()).status?.activeController?.node, "the controller");
  }

  /** Finds a node with this role, and its machine. */
  async machineOfRole(
    role: "server" | "worker",
  ): Promise<{ readonly node: string; readonly machine: Machine }> {
    const { items } = await this.#cluster.kubectlJson<{ readonly items: readonly ClusterNodeObject[] }>(
      "get",
      "clusternodes",
    );
    const node = items.find(({ status }) => status?.roles?.[0] === role)?.metadata.name;
    return this.#find(node, `a ${role}`);
  }

  async #find(node: string | undefined, what: string) {
    for (const machine of await this.#cluster.lab.machines())
      if ((await machine.run(["hostname"])).trim() === node) return { node, machine };
    throw new Error(`no machine of the lab is ${what}`);
  }

  async otherMachine(other: Machine): Promise<Machine> {
    const found = (await this.#cluster.lab.machines()).find(({ number }) => number !== other.number);
    if (found === undefined) throw new Error("the lab has one machine only");
    return found;
  }

  cluster(): Promise<SlurmClusterObject> {
    return this.#cluster.kubectlJson<SlurmClusterObject>("get", "slurmcluster", "default");
  }

  async prefer(node: string): Promise<void> {
    await this.patch({ controller: { preference: [node] } });
  }

  async patch(spec: object): Promise<void> {
    const patch = JSON.stringify({ spec });
    await this.#cluster.kubectl("patch", "slurmcluster", "default", "--type=merge", `--patch=${patch}`);
  }

  /**
   * Returns the start time of the running slurmctld, in milliseconds since boot. Lab machines share the host's kernel and clock.
   */
  async slurmctldStartedAtMs(): Promise<number> {
    for (const machine of await this.#cluster.lab.machines()) {
      // exec throws on a powered-off machine. --oldest skips slurmctld's children, which have the same name.
      const found = await machine.exec(["pgrep", "--oldest", "--exact", "slurmctld"]).catch(() => undefined);
      if (found?.exitCode !== 0) continue;
      const stat = await machine.run(["cat", `/proc/${found.stdout.trim()}/stat`]);
      // Field 22 of proc_pid_stat(5), in ticks of 10 ms; the name, field 2, may have spaces.
      return Number(stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19]) * 10;
    }
    throw new Error("slurmctld is not running on any machine");
  }
}
