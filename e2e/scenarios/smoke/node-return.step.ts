import { expect } from "chai";
import { namesOf } from "../../support/cluster-os.ts";
import { allReady, etcdVoters } from "../../support/nodes.ts";
import { waitForValue, timed } from "../../support/scenario.ts";
import { statusOf } from "../../support/health.ts";
import type { SmokeCluster } from "./cluster.ts";

export function nodeReturn(cluster: SmokeCluster): void {
  it("the failed server returns to the same cluster, as a worker if it was replaced", async () => {
    const { machine, name } = cluster.failed;
    const expected = cluster.hasWorker ? "worker" : "server";
    if (cluster.hasWorker)
      await timed("its old Node is gone", async () => !(await namesOf("nodes")).includes(name));
    await machine.start();
    await timed(`a ${expected}`, async () => {
      const { role, kubernetes } = await statusOf(machine);
      return role === expected && kubernetes.state === "ready";
    });
    await timed("its Node is back", async () => (await namesOf("nodes")).includes(name));
    await timed("all Ready", () => allReady(cluster.size));
    const [own, other] = await waitForValue("both statuses", () =>
      Promise.all([statusOf(machine), statusOf(cluster.survivor)]),
    );
    expect(own.clusterId).to.equal(other.clusterId);
    const voters = await waitForValue("the voters", () => etcdVoters(cluster.survivor.number));
    expect(voters).to.have.length(3);
    expect(voters.includes(name), "it is a voter").to.equal(!cluster.hasWorker);
  });
}
