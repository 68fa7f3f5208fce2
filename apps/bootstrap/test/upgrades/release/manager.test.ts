import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { nodeName, type NodeId } from "@cluster-os/identity";
import type { ConfigMap } from "@cluster-os/kube";
import { silentLogger, Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import type { ModuleContext } from "../../../src/module.ts";
import { PeerApiError } from "../../../src/peer-api/protocol.ts";
import type { ControlPlane } from "../../../src/server/control-plane.ts";
import { UpgradeCluster } from "../../../src/upgrades/cluster.ts";
import type { ReleaseInstaller } from "../../../src/upgrades/release/installer.ts";
import { ReleaseManager } from "../../../src/upgrades/release/manager.ts";
import { SimulatedCluster } from "./simulated-cluster.ts";

const [SERVER, WORKER] = ["1", "2"].map((digit) => `ed25519:${digit.repeat(64)}`) as [NodeId, NodeId];
const DAY_MS = 86_400_000;

describe("Debian updates between a server and a worker", () => {
  let now: number;
  let stored: Map<string, ConfigMap>;
  let downloads: unknown[];
  let isWorkerOld: boolean;
  let server: ReleaseManager;
  let architectures: readonly string[] = [];
  let directory = "";
  before(async () => (directory = await mkdtemp(join(tmpdir(), "release-manager-"))));
  after(() => rm(directory, { recursive: true }));
  const settings = {
    proxy: { url: "http://proxy" },
    debianUpdates: { schedule: "03:00", mirror: "http://m/debian" },
  };

  function managerOf(self: NodeId, worker?: ReleaseManager): ReleaseManager {
    const ids = [SERVER, WORKER];
    const write = async (_: unknown, object: ConfigMap) => stored.set(object.metadata.name, object) && object;
    const kube = {
      find: async (_: unknown, { name }: { name: string }) => stored.get(name),
      list: async () => ({
        items: ids.map((id) => ({
          metadata: { name: nodeName(id) },
          status: { nodeInfo: { architecture: id === WORKER ? "arm64" : "amd64" } },
        })),
      }),
      create: write,
      replace: write,
    };
    const watch = (name: string) => ({ find: async () => stored.get(name) });
    const watches = {
      releaseRollout: watch("release-upgrade"),
      debianRollout: watch("debian-update"),
      kubernetesUpgrade: watch("kubernetes-upgrade"),
    };
    const context = {
      self,
      timeouts: Timeouts.DEFAULT,
      logger: silentLogger,
      clock: { now: () => now, wallTime: () => now },
      settings: { packagesDirectory: join(directory, "packages") },
      clusterSettings: { current: settings },
      view: {
        roster: () => ids.map((nodeId, index) => ({ nodeId, index })),
        members: () => ids.map((nodeId) => ({ member: { nodeId, name: nodeName(nodeId), status: "alive" } })),
        isServer: (id: NodeId) => id === SERVER,
        find: () => ({ meshAddress: "address" }),
      },
      peers: {
        request: async ({ topic, body }: { topic: string; body: Uint8Array }) => {
          if (isWorkerOld && topic === "debian-update") throw new PeerApiError(404, "unknown topic");
          return worker?.handlers[topic]?.(self, body, new AbortController().signal);
        },
      },
    };
    const installer = {
      attempt: async () => undefined,
      version: async () => "9.0.0",
      download: async (apt: unknown) => void downloads.push(apt),
      check: async () => ({
        version: "9.0.0",
        architectures,
        isCurrent: true,
        needsReboot: false,
        changes: [],
        heldBack: [],
      }),
      recordUpdate: async () => undefined,
    };
    const controlPlane = { requireKube: () => kube, watches } as unknown as ControlPlane;
    const cluster = new UpgradeCluster(context as unknown as ModuleContext, controlPlane);
    return new ReleaseManager(cluster, installer as unknown as ReleaseInstaller);
  }

  async function lead(): Promise<void> {
    for (let pass = 0; pass < 20; pass += 1, now += 15_000) await server.lead().then(() => setImmediate());
  }

  beforeEach(() => {
    [now, stored, downloads, isWorkerOld] = [
      Date.parse("2026-03-01T03:00Z"),
      new Map<string, ConfigMap>(),
      [],
      false,
    ];
    server = managerOf(SERVER, managerOf(WORKER));
  });

  it("runs once in each slot with the cluster's mirror and proxy, and keeps the last bundle", async () => {
    const rollout = {
      ...new SimulatedCluster().rollout,
      state: "done",
      upgraded: [SERVER, WORKER].map(nodeName),
    };
    const bundle = {
      metadata: { name: "release-upgrade" },
      data: { rollout: JSON.stringify(rollout) },
    } as unknown as ConfigMap;
    stored.set("release-upgrade", bundle);
    await lead();
    expect(await server.report()).to.include({ kind: "debian", state: "done" });
    expect(downloads).to.deep.equal(Array(2).fill({ mirror: "http://m/debian", proxy: settings.proxy }));
    expect(stored.get("debian-update")?.data?.["rollout"]).to.include('"includesLateNodes":true');
    now += DAY_MS;
    await lead();
    expect([downloads.length, stored.get("release-upgrade")]).to.deep.equal([4, bundle]);
  });

  it("stops for an older node, and waits for the next slot", async () => {
    isWorkerOld = true;
    await lead();
    isWorkerOld = false;
    await lead();
    expect((await server.report()).what).to.include("does not support Debian updates");
    expect(server.isUpdateUnfinished).to.equal(true);
    await server.cancel();
    await lead();
    expect([server.isUpdateUnfinished, (await server.report()).state]).to.deep.equal([false, "none"]);
  });

  it("does not mark a finished update as cancelled", async () => {
    await lead();
    expect(await server.cancel()).to.include({ state: "done", what: "all nodes are upgraded" });
  });

  it("cancels a finished bundle only if a node would still get it", async () => {
    const cancel = async (...ids: NodeId[]) => {
      const rollout = { ...new SimulatedCluster().rollout, state: "done", upgraded: ids.map(nodeName) };
      const data = { rollout: JSON.stringify(rollout) };
      stored.set("release-upgrade", { metadata: { name: "release-upgrade" }, data } as unknown as ConfigMap);
      return (await server.cancel()).state;
    };
    expect([await cancel(SERVER, WORKER), await cancel(SERVER)]).to.deep.equal(["done", "none"]);
  });

  it("rejects a bundle that lacks a node's architecture, and starts nothing", async () => {
    const request = (confirmed: boolean) => server.requestBundle({ bundle: import.meta.filename, confirmed });
    architectures = ["amd64"];
    expect(await request(true).catch(String))
      .to.include(`no packages for arm64, the architecture of ${nodeName(WORKER)}`)
      .and.include("make image ARCH=arm64");
    expect(stored.size).to.equal(0);
    architectures = ["amd64", "arm64"];
    expect(await request(false)).to.include({ state: "planned" });
  });

  it("rejects an unknown node and a second request", async () => {
    const request = (nodes: string[]) => server.requestUpdate({ confirmed: true, nodes });
    expect(await request(["n-x"]).catch(String)).to.include("n-x is not an online node");
    expect((await request([nodeName(WORKER)])).nodes).to.have.length(1);
    expect(await request([nodeName(SERVER)]).catch(String)).to.include("a Debian update is in progress");
  });
});
