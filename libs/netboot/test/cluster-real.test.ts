import {
  initialNetbootDigests,
  NETBOOT_NO_INSTALLER,
  SERVERS_GROUP,
  serverUser,
  PORTS_ASSIGNED_CONDITION,
} from "@cluster-os/api";
import { KubeClient, RESOURCES } from "@cluster-os/kube";
import { connectAs, startCluster } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import { netbootCluster } from "../src/drivers/cluster.ts";

describe("network boot, on a real API server", () => {
  it("lets a worker only read the digests, and finds the Service that holds a port", async function () {
    this.timeout(400_000);
    const started = await startCluster();
    if ("missing" in started) {
      console.log(`      skipped: ${started.missing}`);
      return this.skip();
    }
    await using api = started;
    using admin = new KubeClient(await connectAs(api, "admin", "system:masters"));
    using kubelet = new KubeClient(await connectAs(api, "system:node:n-a", "system:nodes"));
    const server = netbootCluster(() => Promise.resolve(admin));
    const worker = netbootCluster(() => Promise.resolve(kubelet));
    expect(await worker.digests()).to.deep.equal({});
    using bootstrap = new KubeClient(await connectAs(api, serverUser("n-b"), SERVERS_GROUP));
    await bootstrap.create(RESOURCES.configMap, initialNetbootDigests());
    expect(await worker.digests()).to.deep.equal({ live: NETBOOT_NO_INSTALLER });
    await server.recordDigest("live", "a");
    await server.recordDigest("packages", "b");
    expect(await worker.recordDigest("live", "c").catch(String)).to.match(/forbidden/i);
    expect(await worker.digests()).to.deep.equal({ live: "a", packages: "b" });

    const [metadata, ports] = [{ namespace: "default", name: "tftp" }, [{ port: 69, protocol: "UDP" }]];
    await admin.create(RESOURCES.service, {
      apiVersion: "v1",
      kind: "Service",
      metadata,
      spec: { type: "LoadBalancer", ports },
    });
    expect(await server.conflictingServices()).to.deep.equal([]);
    const condition = {
      type: PORTS_ASSIGNED_CONDITION,
      status: "True",
      reason: "Assigned",
      message: "",
      lastTransitionTime: "2027-01-01T00:00:00Z",
    };
    const status = { conditions: [condition], loadBalancer: { ingress: [{ ip: "192.0.2.1", ports }] } };
    await admin.patch(RESOURCES.service, metadata, { status }, { subresource: "status" });
    expect(await server.conflictingServices()).to.deep.equal(["default/tftp (69/udp)"]);
  });
});
