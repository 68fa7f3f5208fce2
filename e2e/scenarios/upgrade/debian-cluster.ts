import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ExecResult, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { buildRepository, serveRepository, useRepository } from "../../support/apt-mirror.ts";
import { patch } from "../../support/cluster-os.ts";
import { addMissingUsers } from "../../support/full-lab.ts";
import { waitUntilHealthy } from "../../support/health.ts";
import { repackInstalled, type RepackOptions } from "../../support/repack.ts";
import { eventually, MINUTE_MS, timed } from "../../support/scenario.ts";
import { jobState, submitOnce, withController } from "../../support/slurm.ts";
import { uniqueName } from "../../support/users.ts";
import { StorageCluster } from "../storage/cluster.ts";
import { WriteStream } from "../storage/write-stream.ts";

const USER = "writer";
/** The command has no timeout. Killing it before the test's timeout keeps its output. */
export const COMMAND_MINUTES = 15;

/** Removes what an earlier test left on a node. */
const RESET = `systemctl stop 'stream*.service'
held=$(apt-mark showhold)
[ -z "$held" ] || apt-mark unhold $held`;

/** Installed packages to offer in a newer version. */
export interface Update extends RepackOptions {
  readonly names: readonly string[];
}

/** Versions by package name. */
export type Versions = Readonly<Record<string, string>>;

export interface Job {
  readonly id: string;
  /** Lets the job end, which must complete without having been restarted. */
  finish(): Promise<void>;
}

/** Three servers with SLURM and shared storage, whose apt source is a mirror on the router. */
export class DebianCluster extends StorageCluster {
  /** The URL of the mirror, once something is published. */
  mirror = "";

  /** The machine on which the administrator works. No test reboots it. */
  get server(): Machine {
    return this.three()[0].machine;
  }

  /** Stops the jobs, writers, holds and rollouts of an earlier test or run, and waits until the cluster is healthy. */
  async reset(): Promise<void> {
    await patch("clusterconfiguration", "cluster", { spec: { debianUpdates: null } });
    const first = await this.lab.machine(1);
    await first.exec(["cluster-os", "upgrade", "cancel"]);
    await first.exec(["scancel", "--user=root"]);
    for (const machine of await this.lab.machines()) await machine.run(["sh", "-ec", RESET]);
    await waitUntilHealthy(this.lab);
    await this.becomeHealthy();
  }

  /** Replaces the mirror's content with these updates, and returns their versions. */
  async publish(...updates: readonly Update[]): Promise<Versions> {
    await using scratch = await mkdtempDisposable(join(tmpdir(), "apt-mirror-"));
    const packages = [];
    for (const { names, ...options } of updates)
      packages.push(...(await repackInstalled(this.server, names, scratch.path, options)));
    const repository = await buildRepository(
      scratch.path,
      packages.map(({ deb }) => deb),
    );
    this.mirror = await serveRepository(this.lab.router(), repository);
    for (const machine of this.machines) await useRepository(machine, this.mirror, repository);
    return Object.fromEntries(packages.map(({ name, version }) => [name, version]));
  }

  /** Holds a package on all other machines, which leaves the rollout with one node. */
  async offerOnlyTo(machine: Machine, name: string): Promise<void> {
    for (const other of this.machines)
      if (other.number !== machine.number) await other.run(["apt-mark", "hold", name]);
  }

  /** The installed versions of these packages on each machine. */
  versions(...names: readonly string[]): Promise<readonly Versions[]> {
    const query = ["dpkg-query", "--show", ...names];
    const parse = (output: string): Versions =>
      Object.fromEntries(
        output
          .trim()
          .split("\n")
          .map((line) => line.split("\t") as [string, string]),
      );
    return Promise.all(this.machines.map((machine) => machine.run(query).then(parse)));
  }

  /** Runs a command on each machine, and returns the trimmed outputs. */
  onAll(...command: readonly string[]): Promise<readonly string[]> {
    return Promise.all(this.machines.map(async (machine) => (await machine.run(command)).trim()));
  }

  bootIds(): Promise<readonly string[]> {
    return this.onAll("cat", "/proc/sys/kernel/random/boot_id");
  }

  /** Runs `cluster-os upgrade --debian` and prints its output. */
  async startUpgrade(...args: readonly string[]): Promise<ExecResult> {
    const command = ["timeout", `${COMMAND_MINUTES}m`, "cluster-os", "upgrade", "--debian", ...args];
    const result = await this.server.exec(command);
    console.log((result.stdout + result.stderr).trimEnd().replaceAll(/^/gm, "        "));
    return result;
  }

  /** Like {@link startUpgrade}, but checks the exit code and returns the output as one line. */
  async upgrade(expectedExitCode: number, ...args: readonly string[]): Promise<string> {
    const { exitCode, stdout, stderr } = await this.startUpgrade(...args);
    expect(exitCode, stdout + stderr).to.equal(expectedExitCode);
    return oneLine(stdout + stderr);
  }

  /** The output of `cluster-os ARGS` on the server as one line, whatever the exit code. */
  async show(...args: readonly string[]): Promise<string> {
    const { stdout, stderr } = await this.server.exec(["cluster-os", ...args]);
    return oneLine(stdout + stderr);
  }

  /** Starts flushed writes to a user's home. */
  async startWriter(machine: Machine): Promise<WriteStream> {
    await addMissingUsers(this.lab, USER);
    await eventually("the home", () => machine.run(["test", "-d", `/home/${USER}`]));
    const stream = new WriteStream(machine, `/home/${USER}`);
    await stream.start();
    return stream;
  }

  /** Starts a job with one task on each of these nodes. It cannot be requeued, and fails with any of its tasks. */
  async startJob(nodes: readonly { readonly name: string; readonly machine: Machine }[]): Promise<Job> {
    const { server } = this;
    const marker = `/shared/${uniqueName("finish")}`;
    const id = await submitOnce(
      server,
      `--nodelist=${nodes.map(({ name }) => name).join(",")}`,
      `--nodes=${nodes.length}`,
      ...["--no-requeue", "--output=/dev/null"],
      `--wrap=srun --kill-on-bad-exit sh -c 'until [ -e ${marker} ]; do sleep 2; done'`,
    );
    const steps = ["squeue", "--noheader", "--steps", `--jobs=${id}`, "--format=%i"];
    await timed("a running job", async () => (await server.run(steps)).includes(`${id}.0`));
    return {
      id,
      async finish() {
        const job = await withController(() => server.run(["scontrol", "show", "job", id]));
        expect(job).to.contain("JobState=RUNNING").and.contain("Restarts=0");
        await server.run(["touch", marker]);
        await timed(
          "the job completes",
          async () => (await jobState(server, id)) === "COMPLETED",
          3 * MINUTE_MS,
        );
      },
    };
  }
}

function oneLine(text: string): string {
  return text.replaceAll(/\s+/g, " ");
}
