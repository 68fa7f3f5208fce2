import { findCondition } from "@cluster-os/api";
import type { Lab } from "@cluster-os/lab";
import { expect } from "chai";
import { must } from "../../support/cluster-os.ts";
import { machineOf } from "../../support/machines.ts";
import { clusterNodes, nodeNameOf } from "../../support/nodes.ts";
import { timed } from "../../support/scenario.ts";
import { repeated, startBurst } from "../../support/slurm-burst.ts";
import {
  findSlurmctld,
  nodeStates,
  onMachine,
  slurmCluster,
  slurmctldSaid,
  TOOK_A_JOB,
} from "../../support/slurm.ts";

/** The controller's node is cordoned in Kubernetes while somebody has drained another one in SLURM. */
export async function cordonController(lab: Lab): Promise<void> {
  const { node: before = "" } = (await slurmCluster()).status?.activeController ?? {};
  const names = await Promise.all((await lab.machines()).map(({ number }) => nodeNameOf(number)));
  const broken = names.find((name) => name !== before) ?? expect.fail("one machine only");
  const user = (await lab.machines())[names.indexOf(broken)] ?? expect.fail("no machine");
  // A resumed node can keep its reason, so only that of a drained node counts.
  const reasonOf = async (node: string): Promise<string | undefined> =>
    / State=\S*DRAIN.* Reason=(.+?) \[/.exec(
      await onMachine(user.number, "scontrol", "show", "node", node, "--oneliner"),
    )?.[1];

  await onMachine(user.number, "scontrol", "update", `NodeName=${broken}`, "State=DRAIN", "Reason=bad disk");
  await timed("the ClusterNode says so", async () => {
    const { status } = (await clusterNodes()).find(({ metadata }) => metadata.name === broken) ?? {};
    const { reason, message = "" } = findCondition(status?.conditions, "SlurmRegistered") ?? {};
    return reason === "Drained" && message.includes("bad disk");
  });
  // Somebody goes on submitting: only a slurmctld that ended in order has surely saved the last ones.
  const survived = await startBurst(user);
  const took = async () => (await slurmctldSaid(await machineOf(lab, before), TOOK_A_JOB)).length;
  const earlier = await took();
  await timed("jobs", async () => (await took()) > earlier + 10);
  await must(["kubectl", "cordon", before]);
  let next = before;
  await timed("another controller", async () => {
    next = (await slurmCluster()).status?.activeController?.node ?? before;
    return next !== before && (await findSlurmctld(await machineOf(lab, next))) !== undefined;
  });
  await timed("it answers", async () => (await nodeStates(user.number)) !== undefined);
  const { told, lost, lostLater, ids } = await survived(await machineOf(lab, next));
  expect({ lost, lostLater, repeated: repeated(ids) }, `of ${told} jobs`).to.deep.equal({
    lost: 0,
    lostLater: 0,
    repeated: [],
  });
  await timed("it takes no jobs, and says whose wish that is", async () => {
    return (await reasonOf(before)) === "cluster-os: cordoned in Kubernetes";
  });
  await must(["kubectl", "uncordon", before]);
  await timed("it takes jobs again", async () => (await reasonOf(before)) === undefined);
  expect(await reasonOf(broken), "what somebody else drained").to.equal("bad disk");
  await onMachine(user.number, "scontrol", "update", `NodeName=${broken}`, "State=RESUME");
}
