import type { NodeId } from "@cluster-os/identity";
import { KubeClient } from "@cluster-os/kube";
import { Timeouts } from "@cluster-os/std";
import { connectAs, startCluster } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import { install, readInstalled } from "../../src/server/installation.ts";
import { SimulatedServers } from "./simulated-servers.ts";

describe("a leader with newer packages, on a real API server", function () {
  this.timeout(300_000);

  it("installs their manifests only once it can no longer roll back", async function () {
    const started = await startCluster();
    if ("missing" in started) return this.skip();
    await using api = started;
    await using cluster = new SimulatedServers(3);
    const connection = await connectAs(api, "admin", "system:masters");
    using kube = new KubeClient(connection);
    await install(kube, { version: "0.1.0", digest: "old", objects: [] }, Timeouts.DEFAULT);
    const leader = await cluster.start(cluster.servers[0] as NodeId, connection);

    leader.host.mayRollBack = true;
    await leader.round();
    expect(leader.controlPlane.leads).to.equal(true);
    expect((await readInstalled(kube))?.version).to.equal("0.1.0");

    leader.host.mayRollBack = false;
    await leader.round();
    expect((await readInstalled(kube))?.version).to.equal("0.2.0");
  });
});
