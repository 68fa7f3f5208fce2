import {
  CLUSTER_CONFIGURATION_DEFAULTS,
  clusterConfigurationObject,
  findCondition,
  NAMESPACE,
  SERVERS_GROUP,
  serverUser,
  type HostEntry,
} from "@cluster-os/api";
import { nodeName, type NodeId } from "@cluster-os/identity";
import { KubeClient, RESOURCES } from "@cluster-os/kube";
import { silentLogger, Timeouts } from "@cluster-os/std";
import { connectAs, requireKubectlSuccess, startCluster } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import type { ModuleContext } from "../../../src/module.ts";
import type { ControlPlane } from "../../../src/server/control-plane.ts";
import { CLUSTER_NODES } from "../../../src/server/kube.ts";
import { ServerWatches } from "../../../src/server/watches.ts";
import { UpgradeCluster } from "../../../src/upgrades/cluster.ts";
import type { HostConfigurator } from "../../../src/upgrades/hosts/configurator.ts";
import { HostsManager } from "../../../src/upgrades/hosts/manager.ts";

const IDS = ["1", "2"].map((digit) => `ed25519:${digit.repeat(64)}`) as [NodeId, NodeId];
const [SERVER, WORKER] = IDS;

describe("spec.hosts between a server and a worker, on a real API server with the servers' permissions", function () {
  this.timeout(300_000);

  it("gives each node its entries, reports in the ClusterNodes, and leaves nothing behind", async function () {
    const started = await startCluster(IDS.map(nodeName));
    if ("missing" in started) return this.skip();
    await using api = started;
    using kube = new KubeClient(await connectAs(api, serverUser("n-server"), SERVERS_GROUP));
    const kubectl = async (line: string, input?: object) =>
      requireKubectlSuccess(await api.kubectl(line.split(" "), { input }));
    const patch = (what: string, change: object) =>
      kubectl(`patch ${what} --type=merge -p ${JSON.stringify(change)}`);
    const declare = (...hosts: HostEntry[]) => patch("cc cluster", { spec: { hosts } });
    const join = (id: NodeId) =>
      kubectl("create -f -", { apiVersion: "v1", kind: "Node", metadata: { name: nodeName(id) } });
    await kubectl("create -f -", clusterConfigurationObject(CLUSTER_CONFIGURATION_DEFAULTS));
    await join(SERVER);
    await patch(`clusternode ${nodeName(WORKER)}`, { spec: { labels: { room: "2" } } });

    let now = 1e12;
    let online: readonly NodeId[] = IDS;
    const applied = new Map<NodeId, string>();
    const managers = new Map<NodeId, HostsManager>();
    for (const self of IDS) {
      const context = {
        self,
        timeouts: Timeouts.DEFAULT,
        logger: silentLogger,
        clock: { now: () => now, wallTime: () => now },
        clusterSettings: { current: {} },
        view: {
          roster: () => IDS.map((nodeId, index) => ({ nodeId, index })),
          members: () => online.map((nodeId) => ({ member: { nodeId, status: "alive" } })),
          isServer: (id: NodeId) => id === SERVER,
          find: () => ({ meshAddress: "address" }),
        },
        peers: {
          request: ({ to, topic, body }: { to: NodeId; topic: string; body: Uint8Array }) =>
            managers.get(to)?.handlers[topic]?.(self, body, new AbortController().signal),
        },
      } as unknown as ModuleContext;
      const order: HostConfigurator["order"] = async ({ id }, fetch) => {
        const { digest, entries } = await fetch();
        applied.set(self, entries.map(({ name }) => name).join());
        return entries.some(({ script }) => script === id)
          ? { state: "failed", what: "it failed" }
          : { state: "current", digest };
      };
      const controlPlane = {
        requireKube: () => kube,
        leads: self === SERVER,
        watches: new ServerWatches(context),
      };
      const cluster = new UpgradeCluster(context, controlPlane as unknown as ControlPlane);
      managers.set(self, new HostsManager(cluster, { order } as HostConfigurator));
    }
    const leader = managers.get(SERVER) as HostsManager;
    const lead = async () => {
      for (let pass = 0; pass < 5; pass += 1, now += 40_000) await leader.lead();
      const nodes = await Promise.all(IDS.map((id) => kube.get(CLUSTER_NODES, { name: nodeName(id) })));
      return nodes.map(({ status }) => findCondition(status?.conditions, "HostConfigured")?.reason);
    };
    const stored = () => kube.find(RESOURCES.configMap, { name: "hosts-rollout", namespace: NAMESPACE });
    expect([await lead(), await stored()]).to.deep.equal([[undefined, undefined], undefined]);

    const all = { name: "all", files: [{ path: "/etc/a", content: "hunter2".repeat(9000) }] };
    await declare(all, { name: "room", nodeLabels: { room: "2" }, packages: ["g++"] });
    expect(await lead()).to.deep.equal(["Applied", "CatchingUp"]);
    await join(WORKER);
    expect(await lead()).to.deep.equal(["Applied", "Applied"]);
    expect([...applied.values()]).to.deep.equal(["all", "all,room"]);
    expect(JSON.stringify(await stored())).not.to.contain("hunter2");

    // It fails for the order that the next pass creates.
    await declare({ name: "fails-once", script: String(now) });
    expect((await leader.report()).state).to.equal("applying");
    expect(await lead()).to.deep.equal(["Pending", "Failed"]);
    expect((await leader.retry()).state).to.equal("applying");
    expect(await lead()).to.deep.equal(["Applied", "Applied"]);

    online = [SERVER];
    await declare();
    expect(await lead()).to.deep.equal([undefined, "CatchingUp"]);
    online = IDS;
    expect([await lead(), await stored(), ...applied.values()]).to.deep.equal([
      [undefined, undefined],
      undefined,
      "",
      "",
    ]);
  });
});
