import { AuditEvent, auditSubject } from "@cluster-os/admission";
import type { Retiring } from "@cluster-os/api";
import { expect } from "chai";
import { DEFAULT_AUTOPILOT_POLICY } from "@cluster-os/election";
import { generateIdentity, nodeName, type NodeId } from "@cluster-os/identity";
import type { EtcdMemberStatus } from "@cluster-os/kubernetes";
import { seededRng, silentLogger, Timeouts } from "@cluster-os/std";
import { Autopilot } from "../../src/server/autopilot/autopilot.ts";
import { outdatedNodes } from "../../src/server/outdated.ts";
import { describeNodeEvent } from "../../src/server/node-events.ts";
import { eventsOf, type AutopilotChange } from "../../src/server/autopilot/events.ts";
import type { Roles } from "../../src/server/autopilot/roles-object.ts";

const [a, b, c, d] = [1, 2, 3, 4].map((seed) => generateIdentity(seededRng(seed)).nodeId) as [
  NodeId,
  NodeId,
  NodeId,
  NodeId,
];
const all = [a, b, c, d];
const { signal } = new AbortController();

/** One server's autopilot in a cluster of four nodes, three of which are servers. */
class Fixture {
  now = 0;
  roles: Roles = { epoch: 0, servers: [a, b, c], decidedAt: 0, pause: undefined };
  /** The newest roles epoch that this node's protocol knows. */
  known = 0;
  unresponsive = new Set<NodeId>();
  /** How often each node has joined etcd. */
  joinCount = 1;
  /** Runs while a removal is written to the audit log, which is between planning and executing it. */
  onRemovalRecorded: () => void = () => undefined;
  /** Whether another server wins the write of the roles. */
  losesWrite = false;
  readonly kubelets = new Map(all.map((nodeId) => [nodeName(nodeId), "v1.34.4"]));
  readonly zones = new Map<string, string>();
  readonly workersOnly = new Set<string>();
  readonly retiring = new Map<string, Retiring>();
  heedsZones = true;
  blocker: string | undefined;
  signed: number[] = [];
  removed: string[] = [];
  reported: AutopilotChange[] = [];
  /** The audit events, deduplicated by subject as in the real log. */
  readonly recorded = new Map<string, AuditEvent>();
  /** The calls, in order. */
  readonly calls: string[] = [];
  readonly warnings: string[] = [];
  readonly autopilot: Autopilot;
  readonly #timeouts: Timeouts;

  constructor(timeouts = Timeouts.DEFAULT) {
    this.#timeouts = timeouts;
    this.autopilot = new Autopilot({
      timeouts,
      policy: () => ({ ...DEFAULT_AUTOPILOT_POLICY, graceMs: 20_000 }),
      blocker: () => this.blocker,
      isZoneAware: () => this.heedsZones,
      etcdMembers: () => Promise.resolve(this.#members()),
      nodes: () =>
        all.map((nodeId, at) => ({
          nodeId,
          rank: at + 1,
          isAlive: !this.unresponsive.has(nodeId),
          isFailed: this.unresponsive.has(nodeId),
          isReady: true,
          isRetiring: false,
        })),
      nodeIdOf: (name) => all.find((nodeId) => nodeName(nodeId) === name),
      known: () => ({ epoch: this.known, servers: [a] }),
      publish: ({ epoch }) => {
        this.signed.push(epoch);
        this.known = epoch;
        return Promise.resolve();
      },
      removeDeadMember: ({ nodeName: name, memberId }) => {
        this.calls.push("remove member");
        const isListed = this.#members().some(({ id, healthy }) => id === memberId && !healthy);
        if (isListed) this.removed.push(name);
        return Promise.resolve(isListed);
      },
      onChange: (change) => {
        this.reported.push(change);
        return Promise.resolve();
      },
      record: (event) => {
        this.recorded.set(auditSubject(event), event);
        this.calls.push(`record ${event.kind}`);
        if (event.kind === "removal") this.onRemovalRecorded();
        return Promise.resolve();
      },
      clock: { now: () => this.now, wallTime: () => 1_700_000_000_000 + this.now },
      logger: { ...silentLogger, warn: (message) => void this.warnings.push(message) },
    });
  }

  async run(seconds: number, isLeader = true): Promise<void> {
    for (let second = 0; second < seconds; second += 2) {
      this.now += this.#timeouts.ms(2000);
      await this.autopilot.round(this.#store(), isLeader, signal);
    }
  }

  #store() {
    return {
      retiring: () => Promise.resolve(this.retiring),
      kubelets: () => Promise.resolve(this.kubelets),
      zones: () => Promise.resolve(this.zones),
      members: () =>
        Promise.resolve(
          new Map(
            all
              .map(nodeName)
              .map((name) => [name, { hasLeft: false, isWorkerOnly: this.workersOnly.has(name) }]),
          ),
        ),
      read: () => Promise.resolve(this.roles),
      decide: (next: Omit<Roles, "pause">) => {
        if (this.losesWrite) return Promise.resolve(false);
        this.roles = { ...next, pause: this.roles.pause };
        return Promise.resolve(true);
      },
    };
  }

  #members(): EtcdMemberStatus[] {
    return [a, b, c].map((nodeId) => ({
      name: nodeName(nodeId),
      address: "",
      id: `${nodeName(nodeId)}-${this.joinCount}`,
      isLearner: false,
      healthy: !this.unresponsive.has(nodeId),
    }));
  }
}

describe("nodes whose Kubernetes is older than the servers'", () => {
  const kubelets = new Map([
    ["n-a", "v1.35.1"],
    ["n-b", "v1.34.4"],
    ["n-c", "v1.35.0"],
    ["n-d", "v1.36.0"],
    ["n-e", "v1.35.0+k3s1"],
    ["n-f", ""],
  ]);

  it("are those of an older minor version than any server", () => {
    expect([...outdatedNodes(kubelets, ["n-a", "n-b"])]).to.deep.equal(["n-b"]);
    expect([...outdatedNodes(kubelets, ["n-b"])]).to.deep.equal([]);
    expect([...outdatedNodes(kubelets, ["n-d"])]).to.deep.equal(["n-a", "n-b", "n-c", "n-e"]);
  });

  it("are none if no server reports its version", () => {
    expect([...outdatedNodes(kubelets, ["n-f", "n-unknown"])]).to.deep.equal([]);
    expect([...outdatedNodes(new Map(), [])]).to.deep.equal([]);
  });
});

describe("autopilot on a server", () => {
  it("does nothing while all nodes are healthy", async () => {
    const fixture = new Fixture();
    await fixture.run(60);
    expect(fixture.roles.epoch).to.equal(0);
    expect(fixture.autopilot.view?.plan.reason).to.equal("the control plane needs no changes");
  });

  it("keeps three servers while one is drained, unless it is forced out or leaves", async () => {
    const fixture = new Fixture();
    fixture.retiring.set(nodeName(c), "when-replaced").set(nodeName(d), "when-replaced");
    await fixture.run(60);
    expect(fixture.roles.servers).to.deep.equal([a, b, c]);
    expect(fixture.autopilot.planRetirement(c, false)?.reason).to.include("should be demoted");
    fixture.retiring.set(nodeName(c), "anyway");
    await fixture.run(2);
    expect(fixture.roles.servers).to.deep.equal([a, b]);
  });

  it("removes a failed server even if the passes of a slow node are 40 s apart", async () => {
    const fixture = new Fixture(new Timeouts(20));
    await fixture.run(60);
    fixture.unresponsive.add(c);
    await fixture.run(60);
    expect(fixture.roles.servers).not.to.include(c);
  });

  it("moves a server out of a zone that has the majority, unless zones are to be ignored", async () => {
    for (const heedsZones of [false, true]) {
      const fixture = new Fixture();
      fixture.heedsZones = heedsZones;
      for (const [at, nodeId] of all.entries())
        fixture.zones.set(nodeName(nodeId), ["x", "x", "y", "z"][at] ?? "");
      await fixture.run(60);
      expect(fixture.roles.epoch > 0).to.equal(heedsZones);
      if (heedsZones) expect(fixture.roles.cause).to.contain("a majority of the voters is in zone x");
    }
  });

  it("replaces a server whose spec.roles names worker only", async () => {
    const fixture = new Fixture();
    await fixture.run(60);
    fixture.workersOnly.add(nodeName(b));
    await fixture.run(40);
    expect(fixture.roles.servers).to.include(d);
    expect(fixture.roles.cause).to.contain(`it replaces ${nodeName(b)}`);
  });

  it("does not promote a node whose spec.roles names worker only", async () => {
    const fixture = new Fixture();
    fixture.workersOnly.add(nodeName(d));
    await fixture.run(60);
    fixture.unresponsive.add(c);
    await fixture.run(60);
    expect(fixture.roles.servers).to.not.include(d);
  });

  it("promotes no worker whose Kubernetes is older than the servers', until it is upgraded", async () => {
    const fixture = new Fixture();
    for (const nodeId of [a, b, c]) fixture.kubelets.set(nodeName(nodeId), "v1.35.0");
    fixture.kubelets.set(nodeName(d), "v1.34.4");
    await fixture.run(60);
    fixture.unresponsive.add(c);
    await fixture.run(60);
    expect(fixture.roles.epoch).to.equal(0);
    expect(fixture.autopilot.view?.plan.reason).to.contain("runs the servers' Kubernetes version yet");
    fixture.kubelets.set(nodeName(d), "v1.35.0");
    await fixture.run(2);
    expect(fixture.roles).to.deep.include({ epoch: 1, servers: [a, b, d] });
  });

  it("promotes no worker whose Node an administrator deleted", async () => {
    const fixture = new Fixture();
    fixture.kubelets.delete(nodeName(d));
    await fixture.run(60);
    fixture.unresponsive.add(c);
    await fixture.run(60);
    expect(fixture.roles.epoch).to.equal(0);
  });

  it("replaces a failed server after the grace period, in one roles epoch that is stored before it is signed", async () => {
    const fixture = new Fixture();
    await fixture.run(60);
    fixture.unresponsive.add(c);
    await fixture.run(20);
    expect(fixture.roles.epoch).to.equal(0);
    await fixture.run(4);
    expect(fixture.roles).to.deep.include({ epoch: 1, servers: [a, b, d] });
    expect(fixture.signed).to.deep.equal([1]);
    expect(fixture.reported.map(({ action }) => action.kind)).to.deep.equal(["replace"]);
    await fixture.run(60);
    expect(fixture.roles.epoch).to.equal(1);
  });

  it("signs no decision that etcd rejected, and logs the rejection", async () => {
    const fixture = new Fixture();
    fixture.unresponsive.add(c);
    fixture.losesWrite = true;
    await fixture.run(60);
    expect(fixture.signed).to.deep.equal([]);
    expect(fixture.reported).to.deep.equal([]);
    expect(fixture.warnings).to.include(
      "autopilot's change was rejected because another server decided first",
    );
  });

  it("does not act while another server holds the Lease, and does not restart the grace period as the new leader", async () => {
    const fixture = new Fixture();
    await fixture.run(60, false);
    fixture.unresponsive.add(c);
    await fixture.run(30, false);
    expect(fixture.roles.epoch).to.equal(0);
    await fixture.run(2, true);
    expect(fixture.roles.epoch).to.equal(1);
  });

  it("writes the members' roles epoch to an etcd that was restored from an older state", async () => {
    const fixture = new Fixture();
    fixture.known = 1_000_000;
    await fixture.run(2, false);
    expect(fixture.roles.epoch).to.equal(0);
    await fixture.run(2);
    expect(fixture.roles).to.deep.include({ epoch: 1_000_000, servers: [a] });
    expect(fixture.reported).to.deep.equal([]);
  });

  it("signs a decision that a failed leader left unsigned, even as a follower", async () => {
    const fixture = new Fixture();
    fixture.roles = { ...fixture.roles, epoch: 5, servers: [a, b, d] };
    await fixture.run(2, false);
    expect(fixture.signed).to.deep.equal([5]);
  });

  it("is stopped by a pause, and reports it", async () => {
    const fixture = new Fixture();
    fixture.roles = { ...fixture.roles, pause: "disks are being moved" };
    fixture.unresponsive.add(c);
    await fixture.run(120);
    expect(fixture.roles.epoch).to.equal(0);
    expect(fixture.autopilot.view?.plan.reason).to.equal("paused: disks are being moved");
  });

  it("restarts the grace period after it was suspended, because it may have missed changes", async () => {
    const fixture = new Fixture();
    await fixture.run(60);
    fixture.unresponsive.add(c);
    await fixture.run(10);
    fixture.now += 60_000;
    await fixture.run(10);
    expect(fixture.roles.epoch).to.equal(0);
  });

  it("removes an unresponsive member that is no longer elected, when no node is about to join", async () => {
    const fixture = new Fixture();
    fixture.roles = { ...fixture.roles, epoch: 1, servers: [a, b] };
    fixture.unresponsive.add(c);
    await fixture.run(2);
    expect(fixture.removed).to.deep.equal([nodeName(c)]);
  });
});

describe("autopilot's entries in the audit log", () => {
  it("record each decision with its cause, but not the initial roles", async () => {
    const fixture = new Fixture();
    await fixture.run(60);
    expect(fixture.recorded.size).to.equal(0);
    fixture.unresponsive.add(c);
    await fixture.run(30);
    const [entry] = fixture.recorded.values();
    expect(entry).to.deep.include({ kind: "roles", epoch: 1, servers: [a, b, d] });
    expect(entry)
      .to.have.property("cause")
      .that.matches(/^replace n-.* by n-.*: /);
    expect(fixture.recorded.size).to.equal(1);
  });

  it("record a failed leader's decision before the next leader decides anything", async () => {
    const fixture = new Fixture();
    fixture.roles = { ...fixture.roles, epoch: 5, servers: [a, b, c, d], cause: "promote: five are wanted" };
    await fixture.run(2, false);
    expect(fixture.recorded.size).to.equal(0);
    await fixture.run(2);
    expect([...fixture.recorded.values()][0]).to.include({ epoch: 5, cause: "promote: five are wanted" });
  });

  it("record a removal before it is executed, because it leaves no trace afterwards", async () => {
    const fixture = new Fixture();
    fixture.roles = { ...fixture.roles, epoch: 1, servers: [a, b] };
    fixture.unresponsive.add(c);
    await fixture.run(2);
    expect(fixture.calls).to.deep.equal(["record roles", "record removal", "remove member"]);
    expect(fixture.recorded.get(`removal ${nodeName(c)} 1`)).to.include({ name: nodeName(c) });
  });

  it("do not cause the removal of a member that rejoined while autopilot was stalled, or an event for it", async () => {
    const fixture = new Fixture();
    fixture.roles = { ...fixture.roles, epoch: 1, servers: [a, b] };
    fixture.unresponsive.add(c);
    fixture.onRemovalRecorded = () => (fixture.joinCount += 1);
    await fixture.run(2);
    expect(fixture.calls).to.include("remove member");
    expect([fixture.removed, fixture.reported]).to.deep.equal([[], []]);
  });

  it("accept a cause of any length", async () => {
    const fixture = new Fixture();
    fixture.roles = { ...fixture.roles, epoch: 1, cause: "x".repeat(5000) };
    await fixture.run(2);
    expect(AuditEvent.safeParse([...fixture.recorded.values()][0]).success).to.equal(true);
  });
});

describe("autopilot's events", () => {
  it("are recorded on each node that an action affects", () => {
    const action = { kind: "replace", lost: c, nodeId: d } as const;
    const events = eventsOf({ action, reason: "it has failed", epoch: 3 });
    expect(events.map(({ node, event }) => describeNodeEvent(node, event))).to.deep.equal([
      {
        type: "Warning",
        reason: "ServerLost",
        action: "ChangeRole",
        note: `${nodeName(c)} is no longer a server: it has failed (roles epoch 3)`,
      },
      {
        type: "Normal",
        reason: "ServerChosen",
        action: "ChangeRole",
        note: `${nodeName(d)} will be promoted to a server: it has failed (roles epoch 3)`,
      },
    ]);
  });
});

describe("autopilot with mixed versions", () => {
  it("replaces an unresponsive server only once it no longer runs an incompatible version", async () => {
    const fixture = new Fixture();
    fixture.blocker = "incompatible version";
    fixture.unresponsive.add(c);
    await fixture.run(600);
    expect(fixture.roles.servers).to.deep.equal([a, b, c]);
    expect(fixture.autopilot.view?.plan.reason).to.contain(fixture.blocker);
    fixture.blocker = undefined;
    await fixture.run(60);
    expect(fixture.roles.servers).to.deep.equal([a, b, d]);
  });
});
