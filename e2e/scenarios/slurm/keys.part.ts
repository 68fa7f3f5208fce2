import type { Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { must } from "../../support/cluster-os.ts";
import { machineOf } from "../../support/machines.ts";
import { nodeNameOf } from "../../support/nodes.ts";
import { timed } from "../../support/scenario.ts";
import { rotateSlurmKey, haveKey } from "../../support/slurm-keys.ts";
import { jobState, nodeStates, onMachine, slurmCluster, submit } from "../../support/slurm.ts";

const KEY = "/etc/munge/munge.key";

/** Rotates the key that signs SLURM's messages while a job runs. All nodes of `lab` must be idle. */
export function describeKeys(lab: Lab, nodes: number): void {
  it("munge's key is rotated on every node at one instant, and a running job is not affected", async () => {
    const [first] = await lab.machines();
    const machine = first ?? expect.fail("no machine");
    const before = await keysOf(await lab.machines());
    const job = await submit(machine, `--nodes=${nodes}`, "--wrap=srun sleep 600");
    await timed("the job runs", async () => (await jobState(machine, job)) === "RUNNING");
    await rotateSlurmKey("a test");
    const after = await keysOf(await lab.machines());
    expect(after).to.have.length(1).and.not.include(before[0]);
    expect(await jobState(machine, job)).to.equal("RUNNING");
    await onMachine(machine.number, "scancel", job);
    await timed("the job's end", async () => (await jobState(machine, job)) === "CANCELLED");
    const hosts = await onMachine(machine.number, "srun", `--nodes=${nodes}`, "hostname");
    expect(new Set(hosts.split("\n")).size).to.equal(nodes);
  });

  it("only munge can read the key", async () => {
    for (const { number } of await lab.machines())
      expect(await onMachine(number, "stat", "--format=%a %U:%G", KEY)).to.equal("400 munge:munge");
  });
}

/** Rotates the key while a node is off. */
export function describeRotationWithNodeOff(lab: Lab, nodes: number): void {
  it("a node that was off gets the new key, and runs jobs", async () => {
    const controller = await machineOf(lab, (await slurmCluster()).status?.activeController?.node ?? "");
    const away =
      (await lab.machines()).find(({ number }) => number !== controller.number) ??
      expect.fail("one machine only");
    const name = await nodeNameOf(away.number);
    await must(["kill", away.name]);
    const generation = await rotateSlurmKey("another test", { away: name }).finally(() =>
      must(["start", away.name]),
    );
    await timed("it has the key", () => haveKey(generation));
    expect(await keysOf(await lab.machines())).to.have.length(1);
    await timed("slurmd runs", async () => {
      return (await away.exec(["systemctl", "is-active", "--quiet", "slurmd"])).exitCode === 0;
    });
    expect(await startedAt(away, "slurmd"), "slurmd's start").to.be.at.least(await changedAt(away, KEY));
    await timed("it runs jobs again", async () => {
      if ((await nodeStates(controller.number))?.["idle"] !== nodes) return false;
      const { exitCode, stdout } = await away.exec([
        "srun",
        `--nodes=${nodes}`,
        "--immediate=20",
        "hostname",
      ]);
      return exitCode === 0 && new Set(stdout.trim().split("\n")).size === nodes;
    });
  });
}

/** Returns when a unit last started, in Unix seconds. */
async function startedAt({ number }: Machine, unit: string): Promise<number> {
  const show = ["systemctl", "show", "--value", "--timestamp=unix", "--property=ExecMainStartTimestamp"];
  return Number((await onMachine(number, ...show, unit)).replace("@", ""));
}

async function changedAt({ number }: Machine, path: string): Promise<number> {
  return Number(await onMachine(number, "stat", "--format=%Y", path));
}

/** Returns the distinct digests of the machines' keys. */
async function keysOf(machines: readonly Machine[]): Promise<readonly string[]> {
  const sums = await Promise.all(machines.map(({ number }) => onMachine(number, "sha256sum", KEY)));
  return [...new Set(sums)];
}
