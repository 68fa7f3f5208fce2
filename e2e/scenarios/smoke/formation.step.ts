import { expect } from "chai";
import { machinesByRole } from "../../support/machines.ts";
import { allReady, etcdVoters, nodeNameOf } from "../../support/nodes.ts";
import { waitForValue, timed } from "../../support/scenario.ts";
import type { SmokeCluster } from "./cluster.ts";

export function formation(cluster: SmokeCluster): void {
  it("forms a cluster with three servers", async () => {
    await timed("all Ready", () => allReady(cluster.size));
    const { servers } = cluster.hasWorker ? await machinesByRole(cluster.lab) : { servers: cluster.machines };
    const names = await Promise.all(servers.map(({ number }) => nodeNameOf(number)));
    expect(names).to.have.length(3);
    const { number } = servers[0] ?? expect.fail("no server");
    await timed("three voters", async () => (await etcdVoters(number)).length === 3);
    expect(await waitForValue("the voters", () => etcdVoters(number))).to.have.members(names);
  });

  it("runs an MPI job with one rank on each node", () => {
    const hosts = [...cluster.upOutput.matchAll(/^rank \d on (\S+)$/gm)].map(([, host]) => host);
    expect(hosts).to.have.members(cluster.nodes.map(({ name }) => name));
    expect(cluster.upOutput).to.match(cluster.hasWorker ? /^sum 6$/m : /^sum 3$/m);
  });
}
