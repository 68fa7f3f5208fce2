import { findCondition, type SlurmNodeStatus } from "@cluster-os/api";
import type { Lab } from "@cluster-os/lab";
import { delay } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { must } from "../../support/cluster-os.ts";
import { machineOf, type Parts } from "../../support/machines.ts";
import { clusterNodes, nodeNameOf } from "../../support/nodes.ts";
import { timed } from "../../support/scenario.ts";
import { copiesBeside, isFailoverReady, isReplicated, isSaved } from "../../support/slurm-state.ts";
import { SLURM_COPY, SmallDisk } from "../../support/small-disk.ts";
import { findSlurmctld, jobState, nodeStates, onMachine, slurmCluster, submit } from "../../support/slurm.ts";

/** Longer than a machine that may run slurmctld would wait with it. */
const TWO_LEASES_MS = 15_000;

/** A machine that keeps a copy of what slurmctld saves has no room for it. */
export function describeFullCopy(lab: Lab): void {
  it("the disk with a copy of SLURM's state is full: SLURM goes on and says so, and with room the copy follows", async () => {
    const controller = await machineOf(lab, (await slurmCluster()).status?.activeController?.node ?? "");
    await timed("three copies", () => isFailoverReady());
    const [full, other] = await copiesBeside(lab, controller);
    if (!full || !other) expect.fail("fewer than three copies");
    const name = await nodeNameOf(full.number);
    const disk = await SmallDisk.moveIn(full, SLURM_COPY);
    try {
      await timed("three copies", () => isFailoverReady());
      await disk.fill();
      const kept = await submit(other, "--hold", "--wrap=true");
      await timed("the other copy has the job", () => isReplicated(controller, other));
      await timed("it is said", async () =>
        /no space|ENOSPC/i.test((await slurmOf(name))?.slurmd?.message ?? ""),
      );
      expect(await jobState(other, await submit(other, "--hold", "--wrap=true"))).to.equal("PENDING");
      await disk.free();
      await onMachine(other.number, "scancel", kept);
      await timed("this one has what was saved last", () => isReplicated(controller, full));
      await timed("no more is said", async () => (await slurmOf(name))?.slurmd?.message === undefined);
    } finally {
      await disk.moveOut();
    }
    await onMachine(other.number, "scancel", "--user=root");
  });
}

/**
 * The machine of SLURM's controller is lost and one of the two others that keep its state: the last one may not know what was saved
 * last. The worker is to run it, so that the API outlives this.
 */
export function describeTwoLost(lab: Lab, parts: () => Parts): void {
  it("SLURM's controller moves to the machine that is preferred, with its jobs", async () => {
    const { worker, servers } = parts();
    const user = servers[0] ?? expect.fail("no server");
    const held = await submit(user, "--hold", "--wrap=true");
    const preferred = await nodeNameOf(worker.number);
    await prefer([preferred]);
    await timed("it runs there", async () => {
      const { node } = (await slurmCluster()).status?.activeController ?? {};
      return node === preferred && (await findSlurmctld(worker)) !== undefined;
    });
    await timed("the job", async () => (await jobState(user, held)) === "PENDING");
    await onMachine(user.number, "scancel", held);
  });

  it("it is lost with one of two copies: nobody goes on with less, and all is there when one of them is back", async () => {
    const { worker, servers } = parts();
    await timed("three copies", () => isFailoverReady());
    const copies = new Set((await slurmCluster()).status?.replicas?.map(({ node }) => node));
    const named = await Promise.all(
      servers.map(async (machine) => ({ machine, isCopy: copies.has(await nodeNameOf(machine.number)) })),
    );
    const [lost, last] = named.filter(({ isCopy }) => isCopy).map(({ machine }) => machine);
    if (!lost || !last) expect.fail("fewer than three copies");
    const held = await submit(last, "--hold", "--job-name=kept", "--wrap=true");
    await timed("it is saved", async () => isSaved(worker, "kept"));
    await timed("and kept on both", async () => {
      return (await isReplicated(worker, lost)) && (await isReplicated(worker, last));
    });

    await Promise.all([worker.kill(), lost.kill()]);
    await timed("it is said", async () => {
      const { conditions } = (await slurmCluster()).status ?? {};
      return findCondition(conditions, "ControllerAvailable")?.reason === "NoMajority";
    });
    await delay(TWO_LEASES_MS);
    for (const machine of servers)
      if (machine !== lost) expect(await findSlurmctld(machine), machine.name).to.equal(undefined);

    await lost.start();
    await timed("the job, from a majority", async () => (await jobState(last, held)) === "PENDING");
    await worker.start();
    await timed("all idle", async () => {
      return (await nodeStates(last.number))?.["idle"] === (await lab.machines()).length;
    });
    await prefer([]);
    await onMachine(last.number, "scancel", held);
  });
}

async function prefer(preference: readonly string[]): Promise<void> {
  const patch = JSON.stringify({ spec: { controller: { preference } } });
  await must(["kubectl", "patch", "slurmcluster", "default", "--type=merge", "--patch", patch]);
}

async function slurmOf(node: string): Promise<SlurmNodeStatus | undefined> {
  return (await clusterNodes()).find(({ metadata }) => metadata.name === node)?.status?.slurm;
}
