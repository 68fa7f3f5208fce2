import {
  AUTOPILOT_PAUSE_ANNOTATION,
  NAMESPACE,
  PENDING_LABEL,
  ROLES_OBJECT,
  type ClusterNodeObject,
} from "@cluster-os/api";
import { generateIdentity, nodeName, type NodeId } from "@cluster-os/identity";
import { FakeApiServer, NO_FAULTS } from "@cluster-os/kube/testing";
import { seededRng } from "@cluster-os/std";
import { delay, waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { isMarkedLeft } from "../../src/server/node-conditions.ts";
import { SERVER_RESOURCES, SimulatedServers } from "./simulated-servers.ts";

const PASS_MS = 2000;
const until = (what: string, isTrue: () => boolean) =>
  waitFor(isTrue, { what, timeoutMs: 20_000, everyMs: 1 });

/** A leader and a follower that have finished their work. */
async function idleCluster(
  stack: AsyncDisposableStack,
  size: number,
  { maxServers = 3, isPaused = false }: { maxServers?: 3 | 5; isPaused?: boolean } = {},
) {
  const fake = stack.use(await FakeApiServer.start(SERVER_RESOURCES));
  const cluster = stack.use(new SimulatedServers(size, maxServers));
  for (const [plural, objects] of Object.entries(cluster.initialObjects))
    for (const object of objects) fake.world.create(plural, object);
  const leader = await cluster.start(cluster.servers[0] as NodeId, fake.connection);
  const follower = await cluster.start(cluster.servers[1] as NodeId, fake.connection);
  /** Simulated time advances only after the watches have delivered the Lease. */
  const run = async (passes: number, servers = [leader, follower]): Promise<void> => {
    for (let pass = 0; pass < passes; pass += 1) {
      await delay(1);
      cluster.now += PASS_MS;
      for (const server of servers) await server.round();
      const { resourceVersion } = fake.world.get("leases", `${NAMESPACE}/bootstrap-control`).metadata;
      await until("the Lease", () =>
        servers.every(
          ({ controlPlane }) =>
            controlPlane.watches.lease.cached?.[0]?.metadata.resourceVersion === resourceVersion,
        ),
      );
    }
  };
  await run(2);
  if (isPaused)
    fake.world.mergePatch("configmaps", `${NAMESPACE}/${ROLES_OBJECT}`, {
      metadata: {
        name: ROLES_OBJECT,
        annotations: { [AUTOPILOT_PAUSE_ANNOTATION]: "the simulated etcd cannot grow" },
      },
    });
  await until("all watches", () => fake.openWatches === 20);
  await until("the caches", () => leader.controlPlane.watches.clusterNodes.cached?.length === size);
  await run(28);
  return { fake, cluster, leader, follower, run };
}

describe("the control plane of a server", function () {
  this.timeout(300_000);

  it("makes the same few idle requests at 1,000 nodes as at 3", async () => {
    const counts = [];
    for (const size of [3, 1000]) {
      await using stack = new AsyncDisposableStack();
      const { fake, cluster, leader, run } = await idleCluster(stack, size);
      expect(leader.controlPlane.autopilot?.plan.isSettled).to.equal(true);
      fake.requests.clear();
      cluster.scans = 0;
      await run(150);
      // Watches are renewed in real time.
      fake.requests.delete("watch");
      counts.push(Object.fromEntries(fake.requests));
      expect(cluster.scans, "scans of all nodes in 150 passes").to.be.at.most(30);
      expect(cluster.warnings).to.deep.equal([]);
    }
    // In five minutes, for both servers: the renewals, the ClusterConfiguration, and one resync.
    expect(counts[0]).to.deep.equal({ replace: 150, get: 12, list: 8 });
    expect(counts[1]).to.deep.equal(counts[0]);
  });

  it("takes over within one reconcile pass after the Lease has expired", async () => {
    await using stack = new AsyncDisposableStack();
    const { leader, follower, run } = await idleCluster(stack, 3);
    leader.stop();
    await run(4, [follower]);
    expect(follower.controlPlane.leads).to.equal(false);
    await run(1, [follower]);
    expect(follower.controlPlane.leads).to.equal(true);
  });

  it("follows changes of the settings, approvals, deleted Nodes and departures", async () => {
    await using stack = new AsyncDisposableStack();
    const { fake, cluster, leader, follower, run } = await idleCluster(stack, 5);
    const { watches } = leader.controlPlane;
    const change = async (watched: { readonly revision: unknown }, write: () => unknown): Promise<void> => {
      const before = watched.revision;
      write();
      await until("the event", () => watched.revision !== before);
      await run(1);
    };

    await change(follower.controlPlane.watches.configuration, () =>
      fake.world.mergePatch("clusterconfigurations", "cluster", { spec: { admission: { mode: "Approve" } } }),
    );
    expect(follower.settings.isOpen).to.equal(false);

    const { nodeId } = generateIdentity(seededRng(99));
    follower.controlPlane.requestJoin(nodeId, true);
    await run(2);
    expect(cluster.nodeIds).not.to.include(nodeId);
    await change(watches.clusterNodes, () =>
      fake.world.mergePatch("clusternodes", nodeName(nodeId), { spec: { admission: "Approved" } }),
    );
    await waitFor(() => run(1).then(() => cluster.nodeIds.includes(nodeId)), {
      what: "admission",
      timeoutMs: 2000,
    });
    await run(1);
    expect(fake.world.get("clusternodes", nodeName(nodeId)).metadata.labels).not.to.have.property(
      PENDING_LABEL,
    );

    const [deleted, departed] = cluster.nodeIds.slice(3) as [NodeId, NodeId];
    await change(watches.nodes, () => fake.world.delete("nodes", nodeName(deleted)));
    await run(2);
    expect(cluster.registrationRequests).to.deep.equal([deleted]);

    cluster.setStatus(departed, "left");
    await run(1);
    expect(cluster.removed).to.deep.equal([nodeName(departed)]);
  });

  for (const [size, wanted] of [
    [3, 3],
    [7, 5],
  ] as const)
    it(`plans for the last of ${size} nodes that stays off after a full restart as for one that failed`, async () => {
      const plans = [];
      for (const isRestart of [false, true]) {
        await using stack = new AsyncDisposableStack();
        const { fake, cluster, leader, follower, run } = await idleCluster(stack, size, {
          maxServers: 5,
          isPaused: size > 3,
        });
        const off = cluster.nodeIds.at(-1) as NodeId;
        if (isRestart) cluster.forget(off);
        else cluster.setStatus(off, "failed");
        await run(160);
        plans.push(leader.controlPlane.autopilot?.plan);
        expect(follower.controlPlane.autopilot?.plan.wanted).to.equal(wanted);
        expect(fake.world.get("configmaps", `${NAMESPACE}/${ROLES_OBJECT}`)).to.nested.include({
          "data.epoch": "0",
        });
      }
      expect(plans[1]).to.deep.equal(plans[0]).and.include({ wanted });
    });

  for (const fate of ["left", "was removed", "was revoked"] as const)
    it(`does not count a node that ${fate} before a full restart`, async () => {
      await using stack = new AsyncDisposableStack();
      const { fake, cluster, leader, run } = await idleCluster(stack, 7, { maxServers: 5, isPaused: true });
      const gone = cluster.nodeIds.at(-1) as NodeId;
      expect(leader.controlPlane.autopilot?.plan.wanted).to.equal(5);
      if (fate === "left") cluster.setStatus(gone, "left");
      else if (fate === "was removed") {
        fake.world.mergePatch("clusternodes", nodeName(gone), {
          metadata: { name: nodeName(gone), finalizers: [] },
        });
        fake.world.delete("clusternodes", nodeName(gone));
      } else cluster.nodeIds.pop();
      await run(3);
      cluster.forget(gone);
      await run(20);
      expect(leader.controlPlane.autopilot?.plan.wanted).to.equal(3);
      if (fate !== "left") return;
      const hasLeft = (): boolean =>
        isMarkedLeft(fake.world.get("clusternodes", nodeName(gone)) as ClusterNodeObject);
      expect(hasLeft()).to.equal(true);
      cluster.setStatus(gone, "alive");
      await run(3);
      expect([hasLeft(), leader.controlPlane.autopilot?.plan.wanted], "after it rejoins").to.deep.equal([
        false,
        5,
      ]);
    });

  it("reads from the API while its watches fail", async () => {
    await using stack = new AsyncDisposableStack();
    const { fake, cluster, leader } = await idleCluster(stack, 3);
    fake.faults = {
      ...NO_FAULTS,
      request: (verb) => (verb === "watch" ? { kind: "status", code: 503 } : undefined),
    };
    fake.breakWatches({ kind: "reset" });
    await until("the failure", () => !leader.controlPlane.watches.nodes.cached);
    const name = nodeName(cluster.nodeIds[2] as NodeId);
    fake.world.delete("nodes", name);
    fake.world.create("nodes", { apiVersion: "v1", kind: "Node", metadata: { name } });
    await leader.round();
    expect(fake.world.get("nodes", name)).to.have.nested.property("spec.podCIDR");
  });

  it("does not report cached settings as read while the API is unresponsive", async () => {
    await using stack = new AsyncDisposableStack();
    const { fake, cluster, follower } = await idleCluster(stack, 3);
    let reads = 0;
    follower.settings.onRead(() => (reads += 1));
    fake.breakWatches({ kind: "silence" });
    fake.faults = { ...NO_FAULTS, request: () => ({ kind: "status", code: 503 }) };
    cluster.now += 2 * PASS_MS;
    expect(await follower.round().catch((error: unknown) => error)).to.have.property("status", 503);
    expect(reads).to.equal(0);
  });

  it("closes its watches when it is no longer ready, or stops", async () => {
    await using stack = new AsyncDisposableStack();
    const { fake, leader, follower } = await idleCluster(stack, 3);
    leader.host.isReady = false;
    await leader.round();
    await until("only the follower's watches", () => fake.openWatches === 5);
    follower.stop();
    await until("no watches", () => fake.openWatches === 0);
    expect(leader.controlPlane.watches.nodes.cached).to.equal(undefined);
  });
});
