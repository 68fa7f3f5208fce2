import type { AuditEvent } from "@cluster-os/admission";
import type { UpgradeOrder, UpgradeProgress } from "@cluster-os/api";
import type { NodeId } from "@cluster-os/identity";
import { silentLogger, Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import { RolloutDriver, type RolloutCluster } from "../../../src/upgrades/driver.ts";
import {
  describeUpgrade,
  kubernetesStrategy,
  type ClusterNode,
} from "../../../src/upgrades/kubernetes/strategy.ts";
import type { StoredUpgrade } from "../../../src/upgrades/kubernetes/upgrade-object.ts";

const { signal } = new AbortController();
const NEW = "v1.35.4";
const DESIRED: StoredUpgrade = { version: NEW, sha256: "0".repeat(64), from: "n-1", ask: "today" };

function nodeAt(rank: number): ClusterNode {
  const [role, nodeId] = [rank <= 2 ? "server" : "worker", `ed25519:${rank}` as NodeId] as const;
  return { nodeId, name: `n-${rank}`, index: rank, role, version: "v1.34.4", isReady: true, isAlive: true };
}

describe("the leader of a Kubernetes upgrade", () => {
  let nodes: ClusterNode[];
  let stored: StoredUpgrade | undefined;
  let hasConflict: boolean;
  let controlPlaneProblem: string | undefined;
  let unreadyServers: string[];
  /** Overrides the nodes' responses. By default each node completes an order immediately. */
  let respond: ((to: string) => Promise<UpgradeProgress>) | undefined;
  let orders: string[];
  let recorded: AuditEvent[];
  let now: number;
  let etcdVersion: string;
  let snapshotFailure: Error | undefined;
  /** For each snapshot, the first node's version and the part of the last order before it. */
  let snapshots: string[];
  const etcd = {
    members: async () => [{ name: "n-1", version: etcdVersion }],
    snapshot: async () => {
      if (snapshotFailure) throw snapshotFailure;
      snapshots.push(`${nodes[0]?.version} after ${orders.at(-1)?.split(" ")[0]}`);
    },
  };
  const store = {
    read: () => Promise.resolve(stored),
    update: async (desired: StoredUpgrade) => {
      if (!hasConflict) stored = desired;
      return !hasConflict;
    },
  };
  const execute = (rank: number, part: UpgradeOrder["part"], version = NEW): UpgradeProgress => {
    if (part === "kubelet") nodes[rank - 1] = { ...nodes[rank - 1]!, version };
    return { state: "done", what: version };
  };
  const unexpected = (): never => expect.fail("a Kubernetes upgrade takes no node out of service");
  const cluster: RolloutCluster = {
    controlPlaneProblem: async (_signal, among) =>
      controlPlaneProblem ?? unreadyServers.find((name) => among?.includes(name) ?? true),
    pause: () => undefined,
    record: async (event) => void recorded.push(event),
    ...{
      storage: unexpected,
      monitors: unexpected,
      setCordon: unexpected,
      evict: unexpected,
      lock: unexpected,
      unlock: unexpected,
    },
  };
  const rolloutOf = (rank: number) => {
    const driver = new RolloutDriver(kubernetesStrategy(etcd), {
      self: nodeAt(rank).nodeId,
      cluster,
      nodes: () => Promise.resolve(nodes),
      order: ({ name, index }, { part, holders, version }) => {
        orders.push(`${part} of ${name} from ${holders.join(" ")}`);
        return respond?.(name) ?? Promise.resolve(execute(index, part, version));
      },
      timeouts: Timeouts.DEFAULT,
      clock: { now: () => now },
      logger: silentLogger,
    });
    return {
      round: driver.round.bind(driver),
      report: async (desired: StoredUpgrade | undefined, signal: AbortSignal) =>
        describeUpgrade(desired, await driver.observe(signal)),
    };
  };

  beforeEach(() => {
    nodes = [1, 2, 3].map(nodeAt);
    now = 0;
    unreadyServers = [];
    [etcdVersion, snapshotFailure, snapshots] = ["3.6.18", undefined, []];
    [stored, hasConflict, controlPlaneProblem, orders, recorded, respond] = [
      DESIRED,
      false,
      undefined,
      [],
      [],
      undefined,
    ];
  });

  it("installs the package everywhere, then upgrades one node at a time, and stores each step before it orders it", async () => {
    const rollout = rolloutOf(1);
    const steps: string[] = [];
    for (let pass = 0; pass < 7; pass += 1) {
      await rollout.round(store, signal);
      steps.push(`${stored?.machine} ${stored?.part}`);
    }
    expect(orders.slice(0, 3)).to.deep.equal([
      "package of n-1 from n-1",
      "package of n-2 from n-1",
      "package of n-3 from n-1",
    ]);
    expect(orders.slice(3)).to.deep.equal(
      [
        "control-plane of n-2",
        "control-plane of n-1",
        "kubelet of n-2",
        "kubelet of n-1",
        "kubelet of n-3",
      ].map((order) => `${order} from n-1 n-2 n-3`),
    );
    expect(steps).to.deep.equal([
      "undefined undefined",
      "n-2 control-plane",
      "n-1 control-plane",
      "n-2 kubelet",
      "n-1 kubelet",
      "n-3 kubelet",
      "n-3 kubelet",
    ]);
    expect(recorded.map((event) => event.kind === "upgrade" && event.nodeId)).to.include.members(
      [1, 2, 3].map((rank) => nodeAt(rank).nodeId),
    );
    expect((await rollout.report(stored, signal)).state).to.equal("done");
  });

  describe("with several steps", () => {
    const later = [
      { version: "v1.36.8", sha256: "1".repeat(64) },
      { version: "v1.37.3", sha256: "2".repeat(64) },
    ];
    /** Runs passes, and returns the states that were reported. */
    async function run(passes = 30) {
      const rollout = rolloutOf(1);
      const states: string[] = [];
      for (let pass = 0; pass < passes; pass += 1) {
        await rollout.round(store, signal);
        states.push((await rollout.report(stored, signal)).state);
      }
      return states.filter((state, at) => state !== states[at - 1]);
    }
    const versions = () => nodes.map(({ version }) => version);

    beforeEach(() => {
      stored = { ...DESIRED, otherPackages: { arm64: "3".repeat(64) }, later };
    });

    it("takes a snapshot before each, and is done only after the last", async () => {
      const report = await rolloutOf(1).report(stored, signal);
      expect(report).to.deep.include({ wanted: "v1.37.3", via: [NEW, "v1.36.8"] });
      expect(await run()).to.deep.equal(["upgrading", "done"]);
      expect(versions()).to.deep.equal(Array(3).fill("v1.37.3"));
      expect(snapshots).to.deep.equal(["v1.34.4", NEW, "v1.36.8"].map((from) => `${from} after package`));
      expect(stored).to.include({ ...later[1], otherPackages: undefined, later: undefined });
    });

    it("leaves an offline worker behind, and brings it directly to the last version", async () => {
      nodes[2] = { ...nodes[2]!, isAlive: false };
      await run();
      expect(versions()).to.deep.equal(["v1.37.3", "v1.37.3", "v1.34.4"]);
      [nodes[2], orders] = [{ ...nodes[2], isAlive: true }, []];
      await run();
      expect(orders.map((order) => order.split(" from")[0])).to.deep.equal([
        "package of n-3",
        "kubelet of n-3",
      ]);
      expect([versions()[2], snapshots.length]).to.deep.equal(["v1.37.3", 3]);
    });

    it("does not start the next step while the control plane is unhealthy", async () => {
      nodes = nodes.map((node) => ({ ...node, version: NEW }));
      controlPlaneProblem = "etcd on n-2 is not responding";
      expect(await run(3)).to.deep.equal(["waiting"]);
      expect([stored?.version, orders]).to.deep.equal([NEW, []]);
    });

    it("waits for a server that has joined, but not for one that waits for the upgrade to join", async () => {
      unreadyServers = ["n-2", "n-4"];
      expect((await run(4)).at(-1)).to.equal("waiting");
      expect(snapshots).to.deep.equal([]);
      unreadyServers = ["n-4"];
      await run(60);
      expect([stored?.state, versions()]).to.deep.equal(["done", Array(3).fill("v1.37.3")]);
    });

    it("upgrades nothing until the snapshot has succeeded", async () => {
      snapshotFailure = new Error("no space left");
      await run(4);
      expect(stored).to.include({
        state: "waiting",
        what: "could not take a snapshot of etcd: no space left",
      });
      expect(orders.filter((order) => !order.startsWith("package"))).to.deep.equal([]);
      snapshotFailure = undefined;
      expect((await run()).at(-1)).to.equal("done");
    });

    it("stops before it installs a package whose etcd is too new for a running member", async () => {
      etcdVersion = "3.6.8";
      expect(await run()).to.deep.equal(["upgrading", "stopped"]);
      expect(stored?.problem).to.include("v1.37.3 needs etcd 3.6.11 or later");
      expect([versions()[0], orders.at(-1)?.split(" ")[0]]).to.deep.equal(["v1.36.8", "kubelet"]);
    });
  });

  it("is not done until the last server reports the end of its kubelet step, also under a new leader", async () => {
    nodes = [1, 2].map((rank) => ({ ...nodeAt(rank), version: NEW }));
    stored = { ...DESIRED, machine: "n-1", part: "kubelet", state: "upgrading" };
    respond = () => Promise.resolve({ state: "working", what: "upgrading its kubelet" });
    const rollout = rolloutOf(2);
    for (let pass = 0; pass < 3; pass += 1) await rollout.round(store, signal);
    expect(await rollout.report(stored, signal)).to.include({ state: "upgrading", what: "kubelet of n-1" });
    respond = undefined;
    for (let pass = 0; pass < 2; pass += 1) await rollout.round(store, signal);
    orders = [];
    await rolloutOf(1).round(store, signal);
    expect([stored.state, orders]).to.deep.equal(["done", []]);
  });

  it("stays done when a node fails later", async () => {
    const rollout = rolloutOf(1);
    for (let pass = 0; pass < 7; pass += 1) await rollout.round(store, signal);
    nodes[2] = { ...nodes[2]!, isReady: false };
    await rollout.round(store, signal);
    expect((await rollout.report(stored, signal)).state).to.equal("done");
  });

  it("offers upgraded nodes as package sources to a returning node, in case the original source is gone", async () => {
    nodes = [{ ...nodeAt(2), version: NEW }, nodeAt(3)];
    await rolloutOf(2).round(store, signal);
    expect(orders).to.deep.equal(["package of n-3 from n-1 n-2"]);
  });

  it("records upgraded nodes later if the audit log lost the first entry", async () => {
    const rollout = rolloutOf(1);
    const isComplete = (): boolean => nodes.every(({ version }) => version === NEW);
    while (!isComplete()) {
      await rollout.round(store, signal);
      recorded = [];
    }
    await rollout.round(store, signal);
    expect(recorded).to.deep.equal(
      [1, 2, 3].map((rank) => ({ kind: "upgrade", nodeId: nodeAt(rank).nodeId, version: NEW })),
    );
  });

  it("continues with the node that the previous leader started", async () => {
    const first = rolloutOf(1);
    await first.round(store, signal);
    respond = () => Promise.resolve({ state: "working", what: "waiting for other nodes" });
    await first.round(store, signal);
    expect(stored).to.include({ machine: "n-2", part: "control-plane" });
    respond = undefined;
    const second = rolloutOf(2);
    orders = [];
    await second.round(store, signal);
    await second.round(store, signal);
    // The started step comes first, because it does not depend on the other nodes' state.
    expect(orders.map((order) => order.split(" from ")[0])).to.deep.equal([
      "control-plane of n-2",
      "package of n-1",
      "package of n-2",
      "package of n-3",
    ]);
  });

  it("stops if a node reports its kubelet as upgraded, but the kubelet never reports the new version", async () => {
    respond = async () => ({ state: "done", what: NEW });
    const rollout = rolloutOf(1);
    for (now = 0; now < 180_000; now += 5_000) await rollout.round(store, signal);
    expect(stored).to.include({ machine: "n-2", part: "kubelet" });
    expect(stored?.problem).to.equal(undefined);
    for (; stored?.problem === undefined && now < 400_000; now += 5_000) await rollout.round(store, signal);
    expect(stored?.problem).to.include("n-2: its kubelet was started but has not reported to Kubernetes");
    stored = { ...stored!, ask: "tomorrow", problem: undefined };
    await rollout.round(store, signal);
    expect(stored.problem, "a repeated request waits again").to.equal(undefined);
  });

  it("stores a failure in the next pass if the first write lost a conflict", async () => {
    respond = async () => ({ state: "failed", what: "no space left on device" });
    const rollout = rolloutOf(1);
    hasConflict = true;
    await rollout.round(store, signal);
    hasConflict = false;
    await rollout.round(store, signal);
    expect(stored?.problem).to.equal("n-1: no space left on device");
  });

  it("orders nothing if another writer changed the desired state in the meantime", async () => {
    const rollout = rolloutOf(1);
    await rollout.round(store, signal);
    [hasConflict, orders] = [true, []];
    await rollout.round(store, signal);
    expect(orders).to.deep.equal([]);
  });

  it("does not treat an unreachable node as a failure", async () => {
    respond = () => Promise.reject(new Error("no route to host"));
    await rolloutOf(1).round(store, signal);
    expect(stored?.problem).to.equal(undefined);
  });

  it("stops at the first failure, and names the node", async () => {
    respond = (to) =>
      Promise.resolve(
        to === "n-2" ? { state: "failed", what: "no space left on device" } : { state: "done", what: NEW },
      );
    const rollout = rolloutOf(1);
    await rollout.round(store, signal);
    await rollout.round(store, signal);
    expect(orders).to.have.length(2);
    expect(await rollout.report(stored, signal)).to.deep.include({
      wanted: NEW,
      state: "stopped",
      what: "n-2: no space left on device",
    });
  });

  it("queries the nodes again when another package is requested", async () => {
    const rollout = rolloutOf(1);
    await rollout.round(store, signal);
    [stored, orders] = [{ ...DESIRED, sha256: "1".repeat(64) }, []];
    await rollout.round(store, signal);
    expect(orders[0]).to.equal("package of n-1 from n-1");
  });

  it("reports what it waits for, and lists the nodes in upgrade order", async () => {
    const rollout = rolloutOf(1);
    await rollout.round(store, signal);
    controlPlaneProblem = "etcd is not responding";
    const report = await rollout.report(DESIRED, signal);
    expect(report).to.deep.include({ state: "waiting", what: "etcd is not responding" });
    expect(report.nodes.map(({ name }) => name)).to.deep.equal(["n-2", "n-1", "n-3"]);
    expect(await rollout.report(undefined, signal)).to.deep.include({
      state: "none",
      what: "no upgrade was requested",
    });
  });

  it("leaves enough state for other servers to report the progress", async () => {
    const rollout = rolloutOf(1);
    await rollout.round(store, signal);
    await rollout.round(store, signal);
    expect(await rolloutOf(2).report(stored, signal)).to.deep.include({
      state: "upgrading",
      what: "control plane of n-2",
    });
  });

  it("does nothing if no upgrade was requested", async () => {
    stored = undefined;
    await rolloutOf(1).round(store, signal);
    expect(orders).to.deep.equal([]);
  });
});
