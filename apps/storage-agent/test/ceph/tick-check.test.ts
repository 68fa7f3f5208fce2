import { readFileSync } from "node:fs";
import type { CephStatus } from "@cluster-os/storage";
import { expect } from "chai";
import { Leader } from "../../src/ceph/leader.ts";
import { TestNode } from "./node.ts";

const RECORDED = new URL("../../../../libs/storage/test/ceph/golden/three-nodes.json", import.meta.url);

/** A leader whose monitor removes expired mutes only while `ticks` is set. A restart sets it, and causes an election. */
class LeadingNode extends TestNode {
  readonly leader = new Leader(this.node, () => true);
  readonly status: CephStatus;
  ticks = true;
  probes = 0;

  constructor() {
    super();
    const recorded = JSON.parse(readFileSync(RECORDED, "utf8")) as { status: CephStatus };
    this.responses = recorded;
    this.status = recorded.status;
    this.onSend = (command) => {
      if (command["prefix"] !== "health mute") return;
      this.probes += 1;
      if (!this.ticks) this.status.health.mutes!.push({ code: String(command["code"]) });
    };
    this.onRun = () => {
      this.ticks = true;
      this.status.health.mutes = [];
      this.elect();
    };
  }

  get restarts(): number {
    return this.count(/try-restart.*cluster-os-ceph-mon\.service/);
  }

  elect(): void {
    this.status.election_epoch! += 2;
  }
}

describe("the leading monitor's tick", () => {
  it("is checked once per election", async () => {
    using test = new LeadingNode();
    await test.runPasses(test.leader, 3);
    expect(test).to.include({ probes: 1, restarts: 0 });
    test.elect();
    await test.runPasses(test.leader, 3);
    expect(test).to.include({ probes: 2, restarts: 0 });
  });

  it("is restored by one restart if it has stopped", async () => {
    using test = new LeadingNode();
    test.ticks = false;
    await test.runPasses(test.leader, 2);
    expect(test.restarts).to.equal(1);
    expect(test.leader.report()).to.equal(undefined);
    await test.runPasses(test.leader, 3);
    expect(test).to.include({ probes: 2, restarts: 1 });
  });

  it("gets the whole time limit again after an election", async () => {
    using test = new LeadingNode();
    test.ticks = false;
    for (let pass = 0; pass < 3; pass++) {
      test.elect();
      await test.runPasses(test.leader, 1);
    }
    expect(test.restarts).to.equal(0);
  });

  it("is not blamed for a status that aged while a dead manager was queried", async () => {
    using test = new LeadingNode();
    test.ticks = false;
    await test.leader.reconcile();
    test.onSend = (command) => {
      if (command["prefix"] === "pg dump") test.now += 60_000;
    };
    await test.leader.reconcile();
    expect(test.restarts).to.equal(0);
  });

  it("is not checked by a node that has lost the lead", async () => {
    using test = new LeadingNode();
    test.status.quorum_names.reverse();
    await test.runPasses(test.leader, 3);
    expect(test).to.include({ probes: 0, restarts: 0 });
  });
});
