import { parseFileSnapshots } from "@cluster-os/api";
import { expect } from "chai";
import { canTrim, planSnapshots, reportCluster } from "../../src/ceph/index.ts";
import { desired } from "./cluster.ts";
import { SizedCluster } from "./sized-cluster.ts";

/** Full at 950 GiB. */
const threeNodes = (gib: number) => new SizedCluster([[1000], [1000], [1000]]).fill(gib);
const report = ({ ceph, members }: SizedCluster, wasNearFull = false) =>
  reportCluster(ceph, desired(members), "", wasNearFull);

describe("NearFull", () => {
  it("follows the usage, ten points below the full ratio", () => {
    expect(report(threeNodes(849), true)).to.include({ nearFull: false, full: false });
    expect(report(threeNodes(851))).to.include({ nearFull: true, full: false });
  });

  it("leaves no usage at which Ceph sets nearfull, also with the ratios of an earlier release", () => {
    const cluster = threeNodes(860);
    Object.assign(cluster.ceph.osdMap, { nearfull_ratio: 0.85, backfillfull_ratio: 0.92 });
    expect(cluster.plan(/ratio/)).to.deep.equal(["osd set-nearfull-ratio 0.92"]);
  });

  it("stays as it was while the manager is replaced", () => {
    const cluster = threeNodes(860);
    cluster.ceph.usage = [];
    expect([report(cluster, true).nearFull, report(cluster, false).nearFull]).to.deep.equal([true, false]);
  });

  it("ignores the flags of an OSD that is down or out", () => {
    for (const change of [{ up: 0 }, { in: 0 }]) {
      const cluster = threeNodes(100).changeOsd(2, change);
      cluster.ceph.osdMap.osds[2]!.state = ["exists", "nearfull", "full"];
      expect(report(cluster, true)).to.include({ nearFull: false, full: false });
    }
  });
});

describe("snapshots while space is short", () => {
  const snapshots = parseFileSnapshots(["hourly-2026-03-04T130000Z", "manual-2026-03-04T140000Z"]);
  function removed(cluster: SizedCluster): readonly string[] {
    const input = { snapshots, schedule: undefined, usedBytesBefore: undefined, wallTime: 0 };
    return planSnapshots({ ...input, space: report(cluster), canTrim: canTrim(cluster.ceph) }).remove;
  }
  function withStates(state: string, count: number, isFull = false): SizedCluster {
    const cluster = threeNodes(860);
    for (const pg of cluster.ceph.pgs.slice(0, count)) pg.state = state;
    if (isFull) cluster.ceph.osdMap.osds[0]!.state = ["exists", "full", "up"];
    return cluster;
  }

  it("are removed while that frees space", () => {
    expect(removed(withStates("active+clean+scrubbing", 1))).to.deep.equal([snapshots[0]!.name]);
  });

  it("stay while a node is off, also before the groups show it", () => {
    for (const isFull of [false, true])
      for (const state of ["active+undersized+degraded", "active+clean"])
        expect(removed(withStates(state, 32, isFull).changeOsd(2, { up: 0 }))).to.deep.equal([]);
  });

  it("stay during recovery, and until the last removal is trimmed", () => {
    for (const state of [
      "active+remapped+backfilling",
      "active+clean+snaptrim",
      "active+clean+snaptrim_wait",
    ])
      expect(removed(withStates(state, 1)), state).to.deep.equal([]);
  });

  it("are removed if writes fail and a backfill waits for that space", () => {
    expect(removed(withStates("active+remapped+backfill_toofull", 4, true))).to.have.length(1);
  });
});
