import { findCondition, type SlurmNodeStatus } from "@cluster-os/api";
import type { Lab } from "@cluster-os/lab";
import { delay } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { must } from "../../support/cluster-os.ts";
import { machineOf, type MachinesByRole } from "../../support/machines.ts";
import { clusterNodes, nodeNameOf } from "../../support/nodes.ts";
import { timed } from "../../support/scenario.ts";
import { otherReplicas, isFailoverReady, isReplicated, isSaved } from "../../support/slurm-state.ts";
import { SLURM_REPLICA, SmallDisk } from "../../support/small-disk.ts";
import { findSlurmctld, jobState, nodeStates, onMachine, slurmCluster, submit } from "../../support/slurm.ts";

/** Longer than a node that is allowed to run slurmctld would wait before starting it. */
const TWO_LEASES_MS = 15_000;

/** Fills the disk of a node that has a replica of slurmctld's state. */
export function describeFullReplica(lab: Lab): void {
  it("a replica's disk is full: SLURM continues and reports it, and the replica catches up once there is space", async () => {
    const controller = await machineOf(lab, (await slurmCluster()).status?.activeController?.node ?? "");
    await timed("three replicas", () => isFailoverReady());
    const [full, other] = await otherReplicas(lab, controller);
    if (!full || !other) expect.fail("fewer than three replicas");
    const name = await nodeNameOf(full.number);
    const disk = await SmallDisk.moveIn(full, SLURM_REPLICA);
    try {
      await timed("three replicas", () => isFailoverReady());
      await disk.fill();
      const held = await submit(other, "--hold", "--wrap=true");
      await timed("the other replica has the job", () => isReplicated(controller, other));
      await timed("the error is reported", async () =>
        /no space|ENOSPC/i.test((await slurmOf(name))?.slurmd?.message ?? ""),
      );
      expect(await jobState(other, await submit(other, "--hold", "--wrap=true"))).to.equal("PENDING");
      await disk.free();
      await onMachine(other.number, "scancel", held);
      await timed("the replica has caught up", () => isReplicated(controller, full));
      await timed("the error clears", async () => (await slurmOf(name))?.slurmd?.message === undefined);
    } finally {
      await disk.moveOut();
    }
    await onMachine(other.number, "scancel", "--user=root");
  });
}

/**
 * The controller's node fails together with one of the two other replicas, so the last replica may lack the latest state. The
 * controller runs on the worker, so that the API survives.
 */
export function describeTwoFailed(lab: Lab, byRole: () => MachinesByRole): void {
  it("SLURM's controller moves to the preferred node, with its jobs", async () => {
    const { worker, servers } = byRole();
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

  it("the controller fails with one other replica: no controller starts without a majority, and all jobs return with it", async () => {
    const { worker, servers } = byRole();
    await timed("three replicas", () => isFailoverReady());
    const replicas = new Set((await slurmCluster()).status?.replicas?.map(({ node }) => node));
    const named = await Promise.all(
      servers.map(async (machine) => ({
        machine,
        isReplica: replicas.has(await nodeNameOf(machine.number)),
      })),
    );
    const [failed, last] = named.filter(({ isReplica }) => isReplica).map(({ machine }) => machine);
    if (!failed || !last) expect.fail("fewer than three replicas");
    const held = await submit(last, "--hold", "--job-name=kept", "--wrap=true");
    await timed("it is saved", async () => isSaved(worker, "kept"));
    await timed("it is on both replicas", async () => {
      return (await isReplicated(worker, failed)) && (await isReplicated(worker, last));
    });

    await Promise.all([worker.kill(), failed.kill()]);
    await timed("the reason NoMajority", async () => {
      const { conditions } = (await slurmCluster()).status ?? {};
      return findCondition(conditions, "ControllerAvailable")?.reason === "NoMajority";
    });
    await delay(TWO_LEASES_MS);
    for (const machine of servers)
      if (machine !== failed) expect(await findSlurmctld(machine), machine.name).to.equal(undefined);

    await failed.start();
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
