import { expect } from "chai";
import * as ceph from "../../src/ceph/index.ts";
import { desired, healthy, peer, uuid } from "./cluster.ts";

const GIB = 2 ** 30;

describe("a node's own decisions", () => {
  it("binds every daemon to the mesh address, and stays out of Debian's Ceph directories", () => {
    const layout = ceph.cephLayout(ceph.STORAGE_ROOTS, uuid(1));
    const monitorAddresses = ["10.0.0.1", "10.0.0.2"];
    const conf = ceph.renderCephConf({ fsid: uuid(1), node: peer(1), monitorAddresses, layout, patience: 2 });
    expect(conf.match(/^(public|cluster)_addr = 127\.0\.0\.11$/gm)).to.have.length(5);
    expect(conf).to.include("mon_host = [v2:10.0.0.1:3300],[v2:10.0.0.2:3300]\n");
    expect(conf).to.include("osd_heartbeat_grace = 20\n");
    expect(conf).not.to.match(/\/etc\/ceph|\/var\/lib\/ceph|\/run\/ceph/);
  });

  it("scales Ceph's internal timeouts, and its periods up to their defaults", () => {
    const layout = ceph.cephLayout(ceph.STORAGE_ROOTS, uuid(1));
    const lines = (patience: number) =>
      ceph
        .renderCephConf({ fsid: uuid(1), node: peer(1), monitorAddresses: [], layout, patience })
        .split("\n");
    expect(lines(1)).to.include.members(["mds_tick_interval = 0.1", "mds_beacon_interval = 2"]);
    expect(lines(1).join()).not.to.include("osd_op_thread_timeout");
    expect(lines(10)).to.include.members([
      "mds_tick_interval = 5",
      "mds_beacon_interval = 4",
      "mds_heartbeat_grace = 150",
      "osd_op_thread_timeout = 150",
      "osd_op_thread_suicide_timeout = 1500",
      "ms_connection_ready_timeout = 100",
    ]);
  });

  it("takes an OSD for purged only by a later version of the same map", () => {
    const map = healthy().osdMap;
    const record = { phase: "Ready", uuid: uuid(3), id: 2, bytes: GIB, map: { ...map, epoch: 5 } } as const;
    const without = { ...map, osds: map.osds.slice(0, 2) };
    expect(ceph.isPurged(record, map)).to.equal(false);
    expect(ceph.isPurged(record, without)).to.equal(true);
    // A monitor prints the time in its own zone.
    expect(ceph.isPurged(record, { ...without, created: "2026-12-26T21:27:01.115573+0530" })).to.equal(true);
    for (const change of [
      { fsid: uuid(9) },
      { created: "2030-01-01T00:00:00.000000+0000" },
      { created: "?" },
      { epoch: 4 },
    ])
      expect(ceph.isPurged(record, { ...without, ...change })).to.equal(false);
  });

  it("sizes the OSD's file by the tightest limit", () => {
    const disk = {
      totalBytes: 100 * GIB,
      freeBytes: 90 * GIB,
      sharePercent: 50,
      maxBytes: undefined,
      limitBytes: undefined,
    };
    const changes = [
      {},
      { freeBytes: 30 * GIB },
      { maxBytes: 7 * GIB },
      { limitBytes: 3 * GIB },
      { freeBytes: 21 * GIB },
    ];
    expect(changes.map((change) => ceph.osdFileBytes({ ...disk, ...change }) / GIB)).to.deep.equal([
      50, 10, 7, 3, 0,
    ]);
  });

  it("leaves 4 GiB free on a disk that lab nodes share, so that the kubelet does not evict pods", () => {
    const disk = { totalBytes: 250 * GIB, sharePercent: 50, maxBytes: undefined, limitBytes: 3 * GIB };
    const sizes = [3.5, 5.9, 6, 7, 20].map(
      (free) => ceph.osdFileBytes({ ...disk, freeBytes: free * GIB }) / GIB,
    );
    expect(sizes).to.deep.equal([0, 0, 2, 3, 3]);
  });

  it("joins the monitors one at a time, but does not wait forever", () => {
    const map = healthy().monitors;
    const as = (n: number) => ({ ...desired(undefined, [1, 4, 5]), node: peer(n) });
    expect([4, 5].map((n) => ceph.mayJoinNow(as(n), map, 0))).to.deep.equal([true, false]);
    expect(ceph.mayJoinNow(as(5), map, ceph.JOIN_SLOT_MS)).to.equal(true);
  });

  it("distinguishes a removed monitor from one that is joining", () => {
    const monmap = healthy().monitors;
    const without = { ...monmap, mons: monmap.mons.slice(1) };
    const joining = { state: "synchronizing", rank: -1, monmap: without };
    expect(ceph.isMonitorRemoved(desired(), undefined, monmap)).to.equal(false);
    expect(ceph.isMonitorRemoved(desired(), joining, without)).to.equal(false);
    expect(ceph.isMonitorRemoved(desired(undefined, [2]), joining, without)).to.equal(true);
    expect(ceph.isMonitorRemoved(desired(), { state: "probing", rank: 0, monmap }, without)).to.equal(true);
    expect(ceph.isMonitorRemoved(desired(), undefined, { ...without, fsid: uuid(9) })).to.equal(false);
  });

  it("replaces a broken mount only when Ceph does not explain it", () => {
    const evaluate = (
      probe: "hanging" | "error" | "disconnected",
      brokenForMs: number,
      unexplainedForMs: number,
    ): unknown[] =>
      Object.values(ceph.evaluateBrokenMount({ probe, brokenForMs, unexplainedForMs, patience: 1 }));
    expect(evaluate("hanging", 5_000, 5_000)).to.deep.equal([undefined, false]);
    expect(evaluate("hanging", 3_600_000, 0)).to.deep.equal(["Unavailable", false]);
    expect(evaluate("error", 3_600_000, 0)).to.deep.equal(["Unavailable", false]);
    expect(evaluate("hanging", 50_000, 50_000)).to.deep.equal(["MountFailed", false]);
    expect(evaluate("hanging", 120_000, 120_000)).to.deep.equal(["MountFailed", true]);
    expect(evaluate("error", 50_000, 50_000)).to.deep.equal(["MountFailed", true]);
    expect(evaluate("disconnected", 0, 0)).to.deep.equal(["MountFailed", true]);
  });

  it("finds the topmost mount", () => {
    const table = "1 0 0:1 / /srv/a ro shared:1 - tmpfs guard ro\n2 1 0:2 / /srv/a rw - ceph x rw\n";
    expect(["/srv/a", "/srv"].map((path) => ceph.mountTypeAt(table, path))).to.deep.equal([
      "ceph",
      undefined,
    ]);
  });
});
