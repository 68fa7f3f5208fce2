import { findCondition, type CephBinariesStatus, type OutdatedDaemon } from "@cluster-os/api";
import { expect } from "chai";
import { UPGRADE_ORDER } from "../../src/ceph/index.ts";
import type { StorageNode } from "../../src/placement/index.ts";
import { planFilesystemStatus, statusEvents } from "../../src/status/index.ts";
import { Model } from "../placement/model.ts";

/** A settled cluster whose nodes have all installed version 2, and run version 1. */
class Upgraded {
  readonly model: Model;
  readonly programs = new Map<string, CephBinariesStatus | undefined>();
  pause: string | undefined;

  constructor(names: string) {
    this.model = new Model(names).run(600);
    for (const name of names) {
      const outdated = UPGRADE_ORDER.filter((type) =>
        (type === "osd" ? this.model.storing : this.model.monitors).includes(name),
      ).map((type): OutdatedDaemon => ({ type, unit: type, active: type === "mds" && name === "a" }));
      this.programs.set(name, { installed: "2", outdated: outdated.toReversed() });
    }
  }

  report(name: string, change: Partial<CephBinariesStatus>): this {
    this.programs.set(name, { outdated: [], ...this.programs.get(name), ...change });
    return this;
  }

  plan() {
    const { spec, state, hosts, status: previous } = this.model;
    const nodes = [...hosts.values()].map(({ node }): StorageNode => {
      return { ...node, storage: node.storage && { ...node.storage, ceph: this.programs.get(node.name) } };
    });
    const wallTime = Date.parse(previous?.observedAt ?? "");
    const observed = { spec, state, nodes, previous, wallTime, generation: 1, wait: undefined };
    const { status, slot } = planFilesystemStatus({ ...observed, pause: this.pause });
    const { reason, message } = findCondition(status.conditions, "DaemonsCurrent")!;
    return { status, slot, text: `${reason}: ${message}` };
  }

  /** Every plan starts from the reports alone, as that of a new leader does. */
  finish(): string {
    const order: string[] = [];
    for (let { slot } = this.plan(); slot !== undefined; { slot } = this.plan()) {
      const { node, unit } = slot;
      order.push(`${unit}.${node}`);
      this.report(node, { outdated: this.programs.get(node)!.outdated.filter((one) => one.unit !== unit) });
    }
    return order.join(" ");
  }

  expectHalt(text: RegExp): void {
    expect(this.plan().text).to.match(text);
    expect(this.plan().slot).to.equal(undefined);
  }
}

describe("the restarts after an upgrade of Ceph", () => {
  for (const [names, order] of [
    ["a", "mon.a mgr.a osd.a mds.a"],
    ["ab", "mon.a mgr.a osd.a osd.b mds.a"],
    ["abc", "mon.a mon.b mon.c mgr.a mgr.b mgr.c osd.a osd.b osd.c mds.b mds.c mds.a"],
  ] as const)
    it(`follow Ceph's order on the nodes ${names}`, () => {
      const cluster = new Upgraded(names);
      const before = cluster.plan().status;
      expect(cluster.finish()).to.equal(order);
      cluster.expectHalt(/^Current/);
      expect(statusEvents(before, cluster.plan().status)).to.have.nested.property(
        "0.reason",
        "DaemonsRestarted",
      );
    });

  it("wait until every storage node has the same packages", () => {
    const cluster = new Upgraded("abc");
    cluster.report("c", { installed: "1", outdated: [] }).expectHalt(/2 on a, b; 1 on c.*upgrade --debian/);
    for (const name of "abc") cluster.report(name, { installed: undefined });
    cluster.expectHalt(/incomplete installation on a, b, c/);
  });

  it("wait for an agent of release 0.1, and do not call its daemons current", () => {
    const cluster = new Upgraded("abc");
    cluster.programs.set("c", undefined);
    cluster.expectHalt(/^Waiting.*: c; upgrade Cluster-OS/);
    cluster
      .report("a", { outdated: [] })
      .report("b", { outdated: [] })
      .expectHalt(/^NoReport/);
  });

  it("wait while autopilot is paused, or a storage node is drained", () => {
    const cluster = new Upgraded("ab");
    cluster.model.change("b", { isDrained: true });
    cluster.expectHalt(/^Waiting.*drained: b/);
    cluster.model.change("b", { isDrained: false });
    cluster.pause = "";
    cluster.expectHalt(/^Paused/);
  });

  it("wait for a node that is down, until others have replaced it", () => {
    const cluster = new Upgraded("abcd");
    cluster.report("c", { installed: "1" }).model.power("c", false).run(120);
    cluster.expectHalt(/^Waiting.*down or not reporting: c/);
    cluster.model.run(3600);
    expect(cluster.finish())
      .to.match(/^mon\.a mon\.b mgr/)
      .and.not.include(".c");
  });

  it("wait while Ceph cannot do without the node", () => {
    const cluster = new Upgraded("abc");
    cluster.model.at("c").isOsdBroken = true;
    cluster.model.run(60);
    cluster.expectHalt(/^Waiting.*another storage node is down/);
  });

  it("show what the node with the restart slot waits for", () => {
    const { slot, text } = new Upgraded("abc").report("a", { waitingFor: "osd.2 is down" }).plan();
    expect(slot).to.deep.equal({ node: "a", unit: "mon", installed: "2" });
    expect(text).to.match(/^Waiting.*osd.2 is down$/);
  });

  it("stop at a daemon that does not come back, even after its node was replaced", () => {
    const cluster = new Upgraded("abcd");
    const restarted = { type: "osd", unit: "osd", overdue: false } as const;
    cluster.report("b", { restarted }).expectHalt(/^Restarting: restarting osd on b/);
    const before = cluster.plan().status;
    cluster.report("b", { restarted: { ...restarted, overdue: true }, waitingFor: "it does not respond" });
    expect(statusEvents(before, cluster.plan().status)).to.have.nested.property("0.type", "Warning");
    cluster.model.at("b").isOsdBroken = true;
    cluster.model.run(3600);
    cluster.expectHalt(/^Stuck.*osd on b: it does not respond.*journalctl -u osd/);
  });
});
