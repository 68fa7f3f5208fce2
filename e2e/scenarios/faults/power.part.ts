import type { Lab, Machine } from "@cluster-os/lab";
import { shuffled } from "@cluster-os/std";
import { systemRng } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { machineOf } from "../../support/machines.ts";
import { kubectlOn } from "../../support/local-kubectl.ts";
import { eventually, MINUTE_MS, timed } from "../../support/scenario.ts";
import { otherReplicas, isFailoverReady, isReplicated, isStartSaved } from "../../support/slurm-state.ts";
import { jobState, slurmCluster, submit } from "../../support/slurm.ts";
import { waitUntilHealthy, rolesOf, statuses } from "../../support/health.ts";

type Timing = "at once" | "one after the other";

/** Cuts the power of all machines, and restores it. */
export function describePower(lab: Lab): void {
  const timings = [
    ["at once", "one after the other"],
    ["one after the other", "at once"],
  ] as const;
  for (const [off, on] of timings) {
    it(`all nodes lose power ${off}, and regain it ${on}: the cluster keeps its identity and its data`, async function () {
      this.timeout(12 * MINUTE_MS);
      const object = `before-${off}`.replaceAll(" ", "-");
      const before = await identities(lab);
      const [server] = (await rolesOf(lab)).servers;
      expect(await kubectlOn(server, ["create", "configmap", object])).to.be.a("string");
      const machines = await lab.machines();
      const login = machines[0] ?? expect.fail("no machine");
      const job = await startJob(lab, login);
      await inRandomOrder("off", machines, off, (machine) => machine.kill());
      await inRandomOrder("on", machines, on, (machine) => machine.start());
      await waitUntilHealthy(lab);
      expect(await identities(lab)).to.deep.equal(before);
      const [next] = (await rolesOf(lab)).servers;
      expect(await kubectlOn(next, ["get", "configmap", object, "--output=name"])).to.include(object);
      const hasFailed = async (): Promise<void> => {
        expect(await jobState(login, job)).to.be.oneOf(["NODE_FAIL", "FAILED"]);
      };
      await eventually("SLURM fails the job that the power cut killed", hasFailed, 4 * MINUTE_MS);
    });
  }
}

/** Starts a job that is never requeued, and waits until all replicas know that it runs. */
async function startJob(lab: Lab, login: Machine): Promise<string> {
  await timed("SLURM is ready for a failover", isFailoverReady);
  const id = await submit(login, "--no-requeue", "--wrap=sleep 3600");
  await timed("the job runs", async () => (await jobState(login, id)) === "RUNNING");
  await timed("its start is replicated", async () => {
    const controller = await machineOf(lab, (await slurmCluster()).status?.activeController?.node ?? "");
    if (!(await isStartSaved(controller, id))) return false;
    const replicas = await otherReplicas(lab, controller);
    return (await Promise.all(replicas.map((replica) => isReplicated(controller, replica)))).every(Boolean);
  });
  return id;
}

async function inRandomOrder(
  what: string,
  machines: readonly Machine[],
  timing: Timing,
  action: (machine: Machine) => Promise<void>,
): Promise<void> {
  const order = shuffled(systemRng, machines);
  console.log(`        (${what} ${timing}: ${order.map(({ name }) => name).join(", ")})`);
  if (timing === "at once") await Promise.all(order.map(action));
  else for (const machine of order) await action(machine);
}

/** Returns each machine's node identity and cluster ID. */
async function identities(lab: Lab): Promise<unknown> {
  return (await statuses(lab)).map(({ machine, status: { nodeId, clusterId, index, address } }) => ({
    machine: machine.name,
    ...{ nodeId, clusterId, index, address },
  }));
}
