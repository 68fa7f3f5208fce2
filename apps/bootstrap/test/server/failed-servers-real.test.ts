import { KubeClient, RESOURCES } from "@cluster-os/kube";
import { silentLogger } from "@cluster-os/std";
import type { ApiServer } from "@cluster-os/tools/api-server";
import { connectAs, startCluster } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import { deleteFailedServers } from "../../src/server/failed-servers.ts";
import { CONTROL_PLANE_LABEL } from "../../src/server/node-restoration.ts";

const name = "n-lost";

describe("the Node of a failed server whose removal was interrupted, on a real API server", function () {
  this.timeout(180_000);
  let api: ApiServer;
  let admin: KubeClient;
  const openAsAdmin = async () => new KubeClient(await connectAs(api, "admin", "system:masters"));
  before(async () => {
    const started = await startCluster();
    if ("missing" in started) throw new Error(started.missing);
    api = started;
    admin = await openAsAdmin();
  });
  afterEach(async () => {
    if (await admin.find(RESOURCES.node, { name })) await admin.delete(RESOURCES.node, { name });
  });
  after(async () => {
    admin?.[Symbol.dispose]();
    await api?.[Symbol.asyncDispose]();
  });

  async function isKept({
    wasServer = true,
    ready = "Unknown",
    failed = [name],
    etcd = ["n-a", "n-b"],
    changes = false,
  }) {
    const labels = wasServer ? { [CONTROL_PLANE_LABEL]: "" } : {};
    const node = await admin.create(RESOURCES.node, {
      apiVersion: "v1",
      kind: "Node",
      metadata: { name, labels },
    });
    if (changes) await admin.patch(RESOURCES.node, { name }, { metadata: { annotations: { seen: "now" } } });
    await deleteFailedServers([{ ...node, status: { conditions: [{ type: "Ready", status: ready }] } }], {
      openAsAdmin,
      failedWorkers: () => failed,
      etcdMembers: () => Promise.resolve(etcd),
      logger: silentLogger,
    });
    return (await admin.find(RESOURCES.node, { name })) !== undefined;
  }

  it("is deleted when etcd no longer lists the member", async () => {
    expect(await isKept({})).to.equal(false);
  });

  for (const [why, state] of Object.entries({
    "the node was only a worker": { wasServer: false },
    "its kubelet reports Ready": { ready: "True" },
    "the node is alive or still has the server role": { failed: [] },
    "etcd still lists the member": { etcd: ["n-a", "n-b", name] },
    "etcd does not respond": { etcd: [] },
    "it changed after it was read": { changes: true },
  })) {
    it(`is kept if ${why}`, async () => {
      expect(await isKept(state)).to.equal(true);
    });
  }
});
