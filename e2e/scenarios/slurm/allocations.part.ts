import type { Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { must } from "../../support/cluster-os.ts";
import { machineOf } from "../../support/machines.ts";
import { nodeNameOf } from "../../support/nodes.ts";
import { MINUTE_MS, timed } from "../../support/scenario.ts";
import { isReplicated, isSaved, otherReplicas } from "../../support/slurm-state.ts";
import { jobState, onMachine, slurmCluster, waitForIdle } from "../../support/slurm.ts";

/** With the default, the test would wait for a quarter of an hour. */
const SHORT_LIMIT = { name: "InactiveLimit", value: "30" };

/** Leaves the short limit in place, so that a later failover cannot keep an ended srun's CPUs for long. */
export function describeAbandonedAllocation(lab: Lab): void {
  it("an allocation ends when its salloc dies with the controller's node, and another node's stays", async () => {
    const failed = await machineOf(lab, (await slurmCluster()).status?.activeController?.node ?? "");
    const [other, third] = await otherReplicas(lab, failed);
    if (!other || !third) expect.fail("fewer than three replicas");
    expect(await limitOn(other)).to.equal("600");
    const patch = JSON.stringify([{ op: "add", path: "/spec/extraConfiguration/-", value: SHORT_LIMIT }]);
    await must(["kubectl", "patch", "slurmcluster", "default", "--type=json", "--patch", patch]);
    await timed("the short limit", async () => (await limitOn(other)) === SHORT_LIMIT.value);
    const alive = await allocate("salloc-alive", other, third);
    const abandoned = await allocate("salloc-abandoned", failed, other);
    await timed("both are saved", () => isSaved(failed, "salloc-abandoned"));
    for (const replica of [other, third]) await timed("and replicated", () => isReplicated(failed, replica));

    await must(["kill", failed.name]);
    try {
      const hasEnded = async (): Promise<boolean> => (await jobState(other, abandoned)) === "TIMEOUT";
      await timed("the abandoned one ends", hasEnded, 4 * MINUTE_MS);
      expect(await jobState(other, alive)).to.equal("RUNNING");
    } finally {
      await must(["start", failed.name]);
    }
    await onMachine(other.number, "scancel", alive);
    await waitForIdle(await lab.machines());
  });
}

async function limitOn(machine: Machine): Promise<string | undefined> {
  const config = await onMachine(machine.number, "scontrol", "show", "config").catch(() => "");
  return /^InactiveLimit\s+= (\d+)/m.exec(config)?.[1];
}

/** Starts a salloc on one machine that holds a CPU of another, and returns the job's ID. */
async function allocate(name: string, client: Machine, target: Machine): Promise<string> {
  const salloc = ["salloc", `--job-name=${name}`, `--nodelist=${await nodeNameOf(target.number)}`];
  await onMachine(client.number, "systemd-run", ...salloc, "sleep", "infinity");
  const squeue = ["squeue", "--noheader", "--states=RUNNING", `--name=${name}`, "--format=%i"];
  await timed(`${name} runs`, async () => (await onMachine(client.number, ...squeue)) !== "");
  return onMachine(client.number, ...squeue);
}
