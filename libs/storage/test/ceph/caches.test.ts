import { storageCacheMib } from "@cluster-os/api";
import { Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import * as ceph from "../../src/ceph/index.ts";
import { withCaches, type StorageNode } from "../../src/placement/index.ts";
import { desired, member, peer } from "./cluster.ts";

const budget = (gib: number, addedDisks = 0) => ({ reservedMib: storageCacheMib(gib * 1024), addedDisks });
const ofThree = (one: ceph.CacheBudget) => ceph.planCaches(one, [one, one, one]);

describe("Ceph's caches and logs", () => {
  it("keep their smallest sizes on a PC with 8 GiB", () => {
    for (const one of [budget(4), budget(8), budget(8, 2)])
      expect(ofThree(one)).to.deep.equal({ mdsMib: 256, osdMib: 128, logEntries: 500 });
  });

  it("grow with the memory, and reach ceph.conf", () => {
    expect(ofThree(budget(16))).to.deep.equal({ mdsMib: 426, osdMib: 256, logEntries: 3776 });
    const layout = ceph.cephLayout(ceph.STORAGE_ROOTS, "x");
    const input = { fsid: "x", node: peer(1), monitorAddresses: [], layout, patience: 1 };
    expect(ceph.renderCephConf({ ...input, caches: ofThree(budget(32)) }).split("\n")).to.include.members([
      "mds_cache_memory_limit = 768M",
      "bluestore_cache_size = 524M",
      "osd_max_pg_log_entries = 10000",
    ]);
  });

  it("stay inside the reserve, after 400 MiB for each added disk", () => {
    for (const gib of [9, 16, 32, 64, 1024])
      for (const disks of [0, 1, 2, 6]) {
        const one = budget(gib, disks);
        const { mdsMib, osdMib, logEntries } = ofThree(one);
        const logMib = ((logEntries - 500) * (8 + ceph.dataPgsFor(3 + 3 * disks))) / 1024;
        const growth = 1.5 * (mdsMib - 256) + (1 + disks) * (osdMib - 128 + logMib);
        expect(growth).to.be.within(0, Math.max(0, one.reservedMib - 400 * disks));
      }
  });

  it("have logs that the smallest storing node can hold", () => {
    const nodes = [64, 64, 8].map((gib, at) => ({
      ...peer(at + 1),
      isSelected: true,
      memoryBytes: gib * 2 ** 30,
    }));
    const osd = { ...member(1).osd!, sharePercent: 50 };
    const logs = (storing: number) => {
      const specs = [1, 2, 3].map((n) => ({ ...desired(), node: peer(n), ...(n <= storing && { osd }) }));
      return withCaches(specs, nodes as StorageNode[]).map(({ caches }) => caches?.logEntries);
    };
    expect(logs(3)).to.deep.equal([500, 500, 500]);
    expect(logs(2)).to.deep.equal([10_000, 10_000, 10_000]);
  });
});

describe("recovery on a hard disk", () => {
  const latency = (avgcount: number, sum: number) => ({ osd: { op_latency: { avgcount, sum } } });
  const pause = (operations: number, waitS: number) =>
    ceph.recoveryPause(
      latency(1000, 10),
      latency(1000 + operations, 10 + operations * waitS),
      Timeouts.DEFAULT,
    );

  it("pauses the longer the clients wait", () => {
    expect([0.005, 0.081, 3].map((waitS) => pause(200, waitS))).to.deep.equal([0, 0.04, 0.1]);
  });

  it("runs at full speed in an idle cluster, and after a restart", () => {
    expect([pause(5, 3), pause(-900, 0)]).to.deep.equal([0, 0]);
  });
});
