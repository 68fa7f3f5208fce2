import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { must } from "../../support/cluster-os.ts";
import { kubectlOn } from "../../support/local-kubectl.ts";
import { MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";
import { waitUntilHealthy, etcdLeader, rolesOf, statusOf } from "../../support/health.ts";

const cluster = scenario({
  nodes: 7,
  up: ["--failed-server-grace", "60s"],
  minutes: 15,
  diskGib: 6,
  group: "long",
});

describe("a cluster of seven nodes with five voters", function () {
  this.timeout(12 * MINUTE_MS);

  const { lab } = cluster;
  let failed: readonly Machine[] = [];

  before("seven machines boot", async function () {
    this.timeout(20 * MINUTE_MS);
    await cluster.boot();
    await waitUntilHealthy(lab);
    expect((await rolesOf(lab)).servers).to.have.length(5);
  });

  after(tearDownLab);

  it("two servers fail at once, including etcd's leader: writes continue, and both workers replace them", async () => {
    const leader = await etcdLeader(lab);
    const { servers } = await rolesOf(lab);
    const [second, observer] = servers.filter(({ number }) => number !== leader.number) as [Machine, Machine];
    await must(["kubectl", "create", "configmap", "kept"]);
    failed = [leader, second];
    await Promise.all(failed.map((machine) => machine.kill()));
    const write = ["label", "configmap", "kept", "written=by-three", "--overwrite"];
    await timed("a write", async () => (await kubectlOn(observer, write)) !== undefined);
    await timed("the failure is detected", async () => (await healthyVoters(observer)) < 5);
    await timed("five voters again", async () => (await healthyVoters(observer)) === 5, 8 * MINUTE_MS);
  });

  it("both return, as workers", async () => {
    for (const machine of failed) await machine.start();
    await waitUntilHealthy(lab, 8 * MINUTE_MS);
    const { workers } = await rolesOf(lab);
    expect(workers.map(({ name }) => name)).to.have.members(failed.map(({ name }) => name));
  });

  it("a maximum of three servers in the ClusterConfiguration demotes two to workers", async () => {
    const patch = JSON.stringify({ spec: { servers: { maximum: 3 } } });
    await must(["kubectl", "patch", "clusterconfiguration", "cluster", "--type=merge", `--patch=${patch}`]);
    await timed("three servers", async () => (await rolesOf(lab)).servers.length === 3, 6 * MINUTE_MS);
    await waitUntilHealthy(lab);
    expect(await must(["kubectl", "get", "configmap", "kept", "--show-labels"])).to.include(
      "written=by-three",
    );
  });
});

async function healthyVoters(server: Machine): Promise<number> {
  return (await statusOf(server)).controlPlane.voters.filter(({ healthy }) => healthy).length;
}
