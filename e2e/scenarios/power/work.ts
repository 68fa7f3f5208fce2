/** The work that runs while the nodes go off: a job that checkpoints, a notebook, and a writer on each node. */
import type { LabNode } from "@cluster-os/lab-cluster";
import type { HubUser } from "@cluster-os/tools/jupyter-client";
import { expect } from "chai";
import { findDamaged, printResult, resultOf, sha256, type Checksums } from "../../support/gated-job.ts";
import { uniqueName } from "../../support/users.ts";
import { saveNotebook } from "./notebooks.ts";
import type { ServerCluster } from "./servers.ts";

const WRITER = "shutdown-writer";
const LATE_WRITER = "late-writer";

export class Work {
  readonly name: string = uniqueName("off-");
  readonly #cluster: ServerCluster;
  readonly #directory: string;
  readonly #expected: Record<string, string> = {};
  #job = "";

  constructor(cluster: ServerCluster) {
    this.#cluster = cluster;
    this.#directory = `${cluster.home}/${this.name}`;
  }

  get job(): string {
    return this.#job;
  }

  /** The job's script dies of SIGTERM, and its child needs 15 seconds for the checkpoint. Its next run only records that it found the checkpoint. */
  async start(jobNode: LabNode, user: HubUser): Promise<void> {
    const cluster = this.#cluster;
    const directory = this.#directory;
    await cluster.asUser(
      cluster.first,
      "mkdir",
      directory,
      ...cluster.nodes.map(({ name }) => `${directory}/${name}`),
    );
    const script = `if [ -e checkpoint ]; then cp checkpoint resumed; exit; fi
      (trap 'sleep 15; ${printResult(this.name)} >checkpoint; exit 0' TERM; while :; do sleep 1; done); true`;
    this.#job = await cluster.submit(
      jobNode,
      script,
      "--requeue",
      `--chdir=${directory}`,
      `--job-name=${this.name}`,
    );
    if (!(await user.hasServer())) await user.start("pod");
    expect(await user.runCell("print(6 * 7)")).to.include("42");
    Object.assign(this.#expected, await saveNotebook(user));
    await cluster.awaitState(this.#job, "RUNNING");
    // It records each closed file on the local disk. No other node reads its directory, because a reader would make it flush.
    const write = `n=0; while n=$((n+1)); do echo "$n" >"$1/$n" && echo "$n" >>"$2" && sync "$2"; sleep 0.5; done`;
    for (const node of cluster.nodes)
      await this.#service(node, WRITER, ["sh", "-c", write, "sh", `${directory}/${node.name}`, this.#record]);
  }

  /** Makes a node slow to stop, and write a file at its end. */
  async writeLate(node: LabNode): Promise<void> {
    const path = `${this.#directory}/${node.name}/late`;
    const stop = `--property=ExecStop=/bin/sh -c "sleep 25; echo saved >${path}"`;
    await this.#service(node, LATE_WRITER, ["--remain-after-exit", stop, "true"]);
    this.#expected[path] = sha256("saved\n");
  }

  /** The files that the writer on `node` has closed, and one more that it closes now and that writeback would not save in time. */
  async closeOneMore(node: LabNode): Promise<void> {
    const path = `${this.#directory}/${node.name}/last`;
    await node.machine.run([
      "sh",
      "-ec",
      `sysctl --quiet vm.dirty_expire_centisecs=60000; ${printResult(this.name)} >${path}`,
    ]);
    Object.assign(this.#expected, { [path]: sha256(resultOf(this.name)) }, await this.#closedFiles(node));
  }

  /** Checks the files after the cluster has returned. With `everything`, that includes all that the writers closed until they stopped. */
  async expectIntact(everything: boolean): Promise<void> {
    const cluster = this.#cluster;
    if (everything)
      for (const node of cluster.nodes) Object.assign(this.#expected, await this.#closedFiles(node));
    console.log(`        (${Object.keys(this.#expected).length} closed files)`);
    expect(await findDamaged(cluster.first.machine, this.#expected)).to.deep.equal([]);
  }

  /** The job was requeued, and its second run found the whole checkpoint. */
  async expectResumed(): Promise<void> {
    const cluster = this.#cluster;
    const whole = sha256(resultOf(this.name));
    const damaged = (file: string): Promise<readonly string[]> =>
      findDamaged(cluster.first.machine, { [`${this.#directory}/${file}`]: whole });
    expect(await damaged("checkpoint")).to.deep.equal([]);
    // SLURM delays a requeued job by two minutes.
    await cluster.first.machine.exec(["scontrol", "update", `JobId=${this.#job}`, "StartTime=now"]);
    await cluster.eventually("the job has resumed", async () =>
      expect(await damaged("resumed")).to.deep.equal([]),
    );
  }

  get #record(): string {
    return `/var/tmp/${this.name}`;
  }

  async #closedFiles({ name, machine }: LabNode): Promise<Checksums> {
    const numbers = (await machine.run(["cat", this.#record])).split("\n").filter((line) => line !== "");
    expect(numbers, `the files of ${machine.name}`).not.to.deep.equal([]);
    return Object.fromEntries(
      numbers.map((number) => [`${this.#directory}/${name}/${number}`, sha256(`${number}\n`)]),
    );
  }

  /** It stops before the last flush, as users' sessions do. */
  async #service({ machine }: LabNode, unit: string, command: readonly string[]): Promise<void> {
    const order = "--property=After=systemd-user-sessions.service";
    await machine.run([
      "systemd-run",
      "--collect",
      "--expand-environment=no",
      `--unit=${unit}-${this.name}`,
      order,
      ...command,
    ]);
  }
}
