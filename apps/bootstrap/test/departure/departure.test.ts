import { access, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger, Timeouts } from "@cluster-os/std";
import type { NodeId } from "@cluster-os/identity";
import { expect } from "chai";
import { startedMarkerPath } from "../../src/departure/depart.ts";
import { Departure } from "../../src/departure/departure.ts";
import { planDeparture, type DepartureObserved } from "../../src/departure/plan.ts";

const SELF = `ed25519:${"7".repeat(64)}` as NodeId;
const { signal } = new AbortController();

describe("planDeparture", () => {
  const server: DepartureObserved = {
    role: "server",
    isElectedServer: true,
    hasOthers: true,
    isRetiring: false,
    mayReduce: false,
    plan: { reason: "n-b takes its place" },
    pause: undefined,
  };
  const blocked = { reason: "no worker is healthy", held: SELF };

  const cases: readonly [string, Partial<DepartureObserved>, string][] = [
    ["a worker leaves at once", { role: "worker", isElectedServer: false }, "go"],
    ["a node without a Kubernetes role leaves at once", { role: undefined, isElectedServer: false }, "go"],
    ["a server first hands over its control-plane role", {}, "retire"],
    ["a retiring server waits for the handover", { isRetiring: true }, "wait: n-b takes its place"],
    [
      "it still waits once it is no longer elected and its API is unreachable",
      { isRetiring: true, isElectedServer: false, plan: undefined },
      "wait: the control-plane role cannot be handed over while the Kubernetes API is unreachable",
    ],
    [
      "it waits while it is demoted to a worker",
      { isRetiring: true, isElectedServer: false, role: undefined },
      "wait: this node is being demoted to a worker",
    ],
    ["it leaves after the demotion", { isRetiring: true, isElectedServer: false, role: "worker" }, "go"],
    [
      "a node that was elected again in the meantime waits until it is demoted",
      { isRetiring: true, role: "worker" },
      "wait: this node is being demoted to a worker",
    ],
    [
      "a node that is being promoted returns a retryable error",
      { role: undefined },
      "503: this node is being promoted to a server; try again in a minute",
    ],
    [
      "the only node cannot leave",
      { hasOthers: false },
      "409: this is the only node, so the cluster cannot run without it",
    ],
    [
      "a server without a replacement needs --anyway",
      { plan: blocked },
      "409: no worker is healthy; use --anyway to leave the cluster with fewer voters",
    ],
    ["with --anyway, a server retires if autopilot allows it", { mayReduce: true }, "retire"],
    [
      "the last server cannot leave, even with --anyway",
      { plan: blocked, mayReduce: true },
      "409: no worker is healthy, and this is the last server, so the control plane cannot run without it",
    ],
    [
      "the failure of the replacement during the handover is reported",
      { plan: blocked, isRetiring: true },
      "409: no worker is healthy; use --anyway to leave the cluster with fewer voters",
    ],
    [
      "no handover starts without the API",
      { plan: undefined },
      "503: the control-plane role cannot be handed over while the Kubernetes API is unreachable; see `cluster-os status`",
    ],
    [
      "no handover starts while autopilot is paused",
      { pause: "disks are moved" },
      "409: autopilot is paused (disks are moved) and cannot hand over the control-plane role; run `cluster-os resume` first",
    ],
  ];
  for (const [name, change, expected] of cases) {
    it(name, () => {
      const step = planDeparture({ ...server, ...change });
      const reason = "reason" in step ? `: ${step.reason}` : "";
      expect(`${step.kind === "reject" ? step.status : step.kind}${reason}`).to.equal(expected);
    });
  }
});

/** Thrown at the point where the process is killed. */
class Killed extends Error {}

/** A simulated node with its disk. `killAt` kills the daemon at its n-th side effect. */
class SimulatedNode {
  readonly departurePath: string;
  calls: string[] = [];
  killAt = Infinity;
  role: "server" | "worker" | undefined = "server";
  isElectedServer = true;
  plan: DepartureObserved["plan"] = { reason: "n-b takes its place" };
  hasPods = true;
  hasNotifiedOthers = false;
  hasMesh = true;
  ended: boolean | undefined;
  #isRetiring = false;

  constructor(directory: string) {
    this.departurePath = join(directory, "left");
  }

  /** Returns a newly started daemon. */
  daemon(): Departure {
    this.#isRetiring = false;
    return new Departure({
      self: SELF,
      clusterId: () => "c0ffee",
      observe: () => this.#observe(),
      retire: (how) => void (this.#isRetiring = how !== undefined),
      stopLoops: () => this.#do("loops", () => {}),
      leaveKubernetes: () => this.#do("kubernetes", () => (this.hasPods = false)),
      flushStorage: () => this.#do("storage", () => {}),
      departurePath: this.departurePath,
      announceDeparture: () => this.#do("others", () => (this.hasNotifiedOthers = true)),
      stopMesh: () => this.#do("mesh", () => (this.hasMesh = false)),
      onFinished: (hasLeft) => void (this.ended = hasLeft),
      clock: { now: () => 0, wallTime: () => 0 },
      timeouts: Timeouts.DEFAULT,
      logger: silentLogger,
    });
  }

  get isRetiring(): boolean {
    return this.#isRetiring;
  }

  /** Returns the current state, then advances it as autopilot and the node's loops would between two observations. */
  #observe() {
    const seen = { role: this.role, isElectedServer: this.isElectedServer, plan: this.plan };
    if (this.#isRetiring && this.role === "server" && this.plan?.held === undefined) {
      if (this.isElectedServer) Object.assign(this, { isElectedServer: false, plan: undefined });
      else this.role = "worker";
    }
    return { ...seen, hasOthers: true, pause: undefined };
  }

  #do(what: string, effect: () => void): Promise<void> {
    if (this.calls.length >= this.killAt) return Promise.reject(new Killed(what));
    this.calls.push(what);
    effect();
    return this.calls.length >= this.killAt ? Promise.reject(new Killed(what)) : Promise.resolve();
  }

  async hasLeftCluster(): Promise<boolean> {
    return exists(this.departurePath);
  }
}

const exists = (path: string) =>
  access(path).then(
    () => true,
    () => false,
  );

describe("a departure", () => {
  let directory: string;
  let node: SimulatedNode;

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "departure-"));
    node = new SimulatedNode(directory);
  });
  afterEach(() => rm(directory, { recursive: true }));

  it("of a server hands over its role, stops its workloads, notifies the other nodes, and stops the mesh last", async () => {
    expect((await node.daemon().leave({}, signal)).clusterId).to.equal("c0ffee");
    expect(node).to.include({ role: "worker", ended: true });
    expect(node.calls).to.deep.equal(["loops", "kubernetes", "storage", "others", "mesh"]);
    expect(await node.hasLeftCluster()).to.equal(true);
  });

  it("that is rejected changes nothing, and the node remains a server", async () => {
    const departure = node.daemon();
    node.plan = { reason: "no worker is healthy", held: SELF };
    const error = await departure.leave({}, signal).catch((rejection: unknown) => rejection);
    expect(error).to.have.property("status", 409);
    expect(node).to.include({ role: "server", isRetiring: false, ended: undefined });
    expect(node.calls).to.deep.equal([]);
  });

  it("that is cancelled while it waits withdraws the node's retirement", async () => {
    const cancellation = new AbortController();
    const departure = node.daemon();
    node.plan = { reason: "n-b is becoming a server" };
    const leaving = departure.leave({}, cancellation.signal).catch((error: unknown) => error);
    cancellation.abort(new Error("cancelled by the client"));
    expect(String(await leaving)).to.include("cancelled by the client");
    expect(node).to.include({ isRetiring: false, ended: undefined });
    expect(departure.waitsFor).to.equal(undefined);
  });

  it("cannot run twice concurrently", async () => {
    const departure = node.daemon();
    const first = departure.leave({}, signal);
    const second = await departure.leave({}, signal).catch((error: unknown) => error);
    expect(second).to.have.property("status", 409);
    await first;
  });

  it("that cannot stop the workloads resumes after the next start", async () => {
    node.killAt = 2;
    await node
      .daemon()
      .leave({}, signal)
      .catch(() => undefined);
    expect(node.ended).to.equal(false);
    node.killAt = Infinity;
    await node.daemon().resume(signal);
    expect(node).to.include({ hasPods: false, hasNotifiedOthers: true, hasMesh: false, ended: true });
    expect(await node.hasLeftCluster()).to.equal(true);
  });

  for (let killAt = 0; killAt <= 4; killAt += 1) {
    it(`killed at step ${killAt}: the node is still a member, or finishes leaving after the next start`, async () => {
      node.killAt = killAt;
      const error = await node
        .daemon()
        .leave({}, signal)
        .catch((end: unknown) => end);
      expect(error).to.be.instanceOf(Killed);
      node.killAt = Infinity;
      node.calls = [];
      const hasStarted = await exists(startedMarkerPath(node.departurePath));
      await node.daemon().resume(signal);
      if (hasStarted) {
        expect(node).to.include({ hasPods: false, hasNotifiedOthers: true, hasMesh: false });
        expect(await node.hasLeftCluster()).to.equal(true);
        expect(await exists(startedMarkerPath(node.departurePath))).to.equal(false);
      } else {
        expect(node).to.include({ hasPods: true, hasNotifiedOthers: false, hasMesh: true });
        expect(node.calls).to.deep.equal([]);
        await node.daemon().leave({}, signal);
        expect(await node.hasLeftCluster()).to.equal(true);
      }
    });
  }

  it("is not resumed on a node that never started one", async () => {
    await node.daemon().resume(signal);
    expect(node.calls).to.deep.equal([]);
  });
});
