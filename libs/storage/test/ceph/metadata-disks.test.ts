import { randomInteger, seededRng } from "@cluster-os/std";
import { expect } from "chai";
import { GIB, SizedCluster } from "./sized-cluster.ts";

/** Disks below 1,000 GiB are SSDs. The metadata starts on the last disk of the first three hosts. */
class MixedCluster extends SizedCluster {
  constructor(hosts: readonly (readonly number[])[]) {
    super(hosts);
    for (const { id, bytes } of this.disks)
      this.ceph.tree.nodes[id]!.device_class = bytes < 1000 * GIB ? "ssd" : "hdd";
    this.ceph.osdMap.pools[0]!.pg_num_target = 8;
    const up = ["n1", "n2", "n3"].map((name) => this.disks.findLast(({ host }) => host === name)!.id);
    for (let at = 0; at < 8; at++)
      this.ceph.pgs.push({ pgid: `1.${at}`, state: "active+clean", up, acting: up });
    this.reweight();
  }

  /** The disks that hold metadata once the leader has nothing more to move. Every group must be on three hosts. */
  holders(): number[] {
    const groups = this.balance().ceph.pgs.filter(({ pgid }) => pgid?.startsWith("1."));
    for (const { acting } of groups)
      expect(new Set(acting.map((id) => this.disks[id]!.host)).size).to.equal(3);
    return [...new Set(groups.flatMap(({ acting }) => acting))].toSorted((left, right) => left - right);
  }

  load(id: number, part: number): this {
    const usage = this.ceph.usage![id]!;
    usage.kb_used = usage.kb * part;
    return this;
  }
}

const PC = [120, 8000];

describe("the metadata pool", () => {
  it("moves to the SSDs if three nodes have one", () => {
    expect(new MixedCluster([PC, PC, PC]).holders()).to.deep.equal([0, 2, 4]);
    expect(new MixedCluster([[8000], PC, PC, [120]]).holders()).to.deep.equal([1, 3, 5]);
  });

  it("uses all disks if fewer have one", () => {
    expect(new MixedCluster([PC, PC, [8000]]).holders()).to.deep.equal([1, 3, 4]);
  });

  it("leaves SSDs before they are nearly full, and returns only when there is much more room", () => {
    const cluster = new MixedCluster([PC, PC, PC]);
    cluster.holders();
    // 120 GiB are full at 91%.
    expect(cluster.load(0, 0.7).holders()).to.deep.equal([0, 2, 4]);
    expect(cluster.load(0, 0.77).holders()).to.deep.equal([1, 3, 5]);
    expect(cluster.load(0, 0.7).holders()).to.deep.equal([1, 3, 5]);
    expect(cluster.load(0, 0.1).holders()).to.deep.equal([0, 2, 4]);
  });

  it("does not move to SSDs that are too small for it", () => {
    const cluster = new MixedCluster([PC, PC, PC]);
    cluster.ceph.df.pools.push({ name: "home.meta", stats: { stored: 50 * GIB, max_avail: 0 } });
    expect(cluster.holders()).to.deep.equal([1, 3, 5]);
  });

  it("stays where it is while a new manager has no figures", () => {
    const cluster = new MixedCluster([PC, PC, PC]);
    cluster.holders();
    cluster.ceph.usage = [];
    expect(cluster.holders()).to.deep.equal([0, 2, 4]);
  });

  it("keeps Ceph's rule for all disks, and drops the placements with a lost SSD", () => {
    const cluster = new MixedCluster([PC, PC, PC, [8000]]);
    expect(cluster.plan(/rule|class/)).to.deep.equal([]);
    expect(cluster.holders()).to.deep.equal([0, 2, 4]);
    cluster.ceph.osdMap.pg_upmap = [{ pgid: "1.0", osds: [0, 2, 4] }];
    cluster.changeOsd(4, { up: 0, in: 0 }).changeOsd(5, { up: 0, in: 0 }).reweight();
    expect(cluster.plan(/upmap/)).to.include("osd rm-pg-upmap 1.0");
  });

  it("ends on SSDs only, in any mix of disks", () => {
    const rng = seededRng(1);
    const pick = <T>(items: readonly T[]): T => items[randomInteger(rng, items.length)]!;
    for (let mix = 0; mix < 40; mix++) {
      const ssd = (): number => pick([56, 120, 480, 900]);
      const others = Array.from({ length: pick([0, 1, 2, 5]) }, () => pick([[2000], [ssd()], [ssd(), 4000]]));
      const hosts = [[ssd(), 8000], [ssd(), ssd(), 2000], [ssd(), 18_000], ...others];
      const cluster = new MixedCluster(hosts);
      const onHardDisks = cluster.holders().filter((id) => cluster.disks[id]!.bytes > 1000 * GIB);
      expect(onHardDisks, JSON.stringify(hosts)).to.deep.equal([]);
    }
  });
});
