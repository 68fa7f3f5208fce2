import { join } from "node:path";
import type { ClusterNodeObject, SlurmClusterObject } from "@cluster-os/api";
import type { Lab, Machine } from "@cluster-os/lab";
import { execa } from "execa";

/** Inspects and configures the SLURM cluster in a lab. */
export class SlurmLab {
  readonly #lab: Lab;

  constructor(lab: Lab) {
    this.#lab = lab;
  }

  /** Replaces the lab with new machines that have no optional features. */
  async boot(nodes: number): Promise<void> {
    await this.#lab.down();
    const root = join(import.meta.dirname, "../../..");
    await execa("cluster-os", ["up", "--features", "none", "--nodes", String(nodes)], {
      cwd: root,
      env: { CLUSTER_OS_LAB: this.#lab.name },
      preferLocal: true,
      localDir: root,
      stdin: "ignore",
      stdout: process.stderr,
      stderr: "inherit",
    });
  }

  /** The node that runs slurmctld. */
  async controller(): Promise<{ readonly node: string; readonly machine: Machine }> {
    return this.#find((await this.cluster()).status?.activeController?.node, "the controller");
  }

  /** Finds a node with this role, and its machine. */
  async machineOfRole(
    role: "server" | "worker",
  ): Promise<{ readonly node: string; readonly machine: Machine }> {
    const { items } = await this.#kubectlJson<{ readonly items: readonly ClusterNodeObject[] }>(
      "get",
      "clusternodes",
    );
    const node = items.find(({ status }) => status?.roles?.[0] === role)?.metadata.name;
    return this.#find(node, `a ${role}`);
  }

  async #find(node: string | undefined, what: string) {
    for (const machine of await this.#lab.machines())
      if ((await machine.run(["hostname"])).trim() === node) return { node, machine };
    throw new Error(`no machine of the lab is ${what}`);
  }

  async otherMachine(other: Machine): Promise<Machine> {
    const found = (await this.#lab.machines()).find(({ number }) => number !== other.number);
    if (found === undefined) throw new Error("the lab has one machine only");
    return found;
  }

  cluster(): Promise<SlurmClusterObject> {
    return this.#kubectlJson<SlurmClusterObject>("get", "slurmcluster", "default");
  }

  async prefer(node: string): Promise<void> {
    await this.patch({ controller: { preference: [node] } });
  }

  async patch(spec: object): Promise<void> {
    const patch = JSON.stringify({ spec });
    await this.#kubectl("patch", "slurmcluster", "default", "--type=merge", `--patch=${patch}`);
  }

  /**
   * Returns the start time of the running slurmctld, in milliseconds since boot. Lab machines share the host's kernel and clock.
   */
  async slurmctldStartedAtMs(): Promise<number> {
    for (const machine of await this.#lab.machines()) {
      // exec throws on a powered-off machine. --oldest skips slurmctld's children, which have the same name.
      const found = await machine.exec(["pgrep", "--oldest", "--exact", "slurmctld"]).catch(() => undefined);
      if (found?.exitCode !== 0) continue;
      const stat = await machine.run(["cat", `/proc/${found.stdout.trim()}/stat`]);
      // Field 22 of proc_pid_stat(5), in ticks of 10 ms; the name, field 2, may have spaces.
      return Number(stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19]) * 10;
    }
    throw new Error("slurmctld is not running on any machine");
  }

  async #kubectlJson<T>(...args: readonly string[]): Promise<T> {
    return JSON.parse(await this.#kubectl(...args, "--output=json")) as T;
  }

  /** Runs kubectl on the first machine on which it succeeds. It fails on workers and on powered-off machines. */
  async #kubectl(...args: readonly string[]): Promise<string> {
    let problem: unknown = new Error("the lab has no machine");
    for (const machine of await this.#lab.machines()) {
      try {
        return await machine.run(["kubectl", "--kubeconfig=/etc/kubernetes/admin.conf", ...args]);
      } catch (error) {
        problem = error;
      }
    }
    throw problem;
  }
}
