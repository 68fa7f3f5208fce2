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
  slurmctldLogTimes,
  ACCEPTED_JOB,
} from "../../support/slurm.ts";

/** Cordons the controller's node in Kubernetes while an administrator has drained another node in SLURM. */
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
  await timed("the ClusterNode reports the drain", async () => {
    const { status } = (await clusterNodes()).find(({ metadata }) => metadata.name === broken) ?? {};
    const { reason, message = "" } = findCondition(status?.conditions, "SlurmRegistered") ?? {};
    return reason === "Drained" && message.includes("bad disk");
  });
  // Keep submitting jobs: only a clean shutdown of slurmctld is certain to save the last ones.
  const stopBurst = await startBurst(user);
  const acceptedJobs = async () =>
    (await slurmctldLogTimes(await machineOf(lab, before), ACCEPTED_JOB)).length;
  const earlier = await acceptedJobs();
  await timed("jobs", async () => (await acceptedJobs()) > earlier + 10);
  await must(["kubectl", "cordon", before]);
  let next = before;
  await timed("another controller", async () => {
    next = (await slurmCluster()).status?.activeController?.node ?? before;
    return next !== before && (await findSlurmctld(await machineOf(lab, next))) !== undefined;
  });
  await timed("it responds", async () => (await nodeStates(user.number)) !== undefined);
  const { acknowledged: jobCount, lost, lostLater, ids } = await stopBurst(await machineOf(lab, next));
  expect({ lost, lostLater, repeated: repeated(ids) }, `of ${jobCount} jobs`).to.deep.equal({
    lost: 0,
    lostLater: 0,
    repeated: [],
  });
  await timed("the node is drained, with the cordon as the reason", async () => {
    return (await reasonOf(before)) === "cluster-os: cordoned in Kubernetes";
  });
  await must(["kubectl", "uncordon", before]);
  await timed("the node is resumed", async () => (await reasonOf(before)) === undefined);
  expect(await reasonOf(broken), "the administrator's drain").to.equal("bad disk");
  await onMachine(user.number, "scontrol", "update", `NodeName=${broken}`, "State=RESUME");
}
