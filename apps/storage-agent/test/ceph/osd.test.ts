import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { expect } from "chai";
import { readOsdRecord } from "../../src/ceph/osd-store.ts";
import { Osd } from "../../src/ceph/osd.ts";
import { eraseOsdPartition, findBlankPartition, listDataPartitions } from "../../src/ceph/partition.ts";
import { failureOf, FSID, KEY, TestNode, UUID } from "./node.ts";

const ENTRY = { osd: 4, uuid: UUID, up: 0, in: 1, up_from: 0, state: [] };
const RATIOS = { full_ratio: 0.7, backfillfull_ratio: 0.67, nearfull_ratio: 0.6 };

function osdMap(change = {}) {
  const created = "2026-01-01T00:00:00.000000+0000";
  return { "osd dump": { fsid: FSID, epoch: 3, created, ...RATIOS, pools: [], osds: [ENTRY], ...change } };
}

function storingNode() {
  const test = new TestNode();
  test.spec.osd = { uuid: UUID, key: KEY, sharePercent: 50 };
  test.responses = osdMap();
  return test;
}

describe("the OSD", () => {
  for (const step of ["fallocate", "ceph-osd", "chown", "sync"])
    it(`is created again after a power cut during ${step}, and does not start before`, async () => {
      using test = storingNode();
      test.onRun = (line) => {
        if (line.startsWith(step)) throw new Error("power cut");
      };
      expect(await failureOf(new Osd(test.node, undefined).reconcile())).to.equal("power cut");
      expect(test.count(/systemctl start/)).to.equal(0);
      test.onRun = () => {};
      await test.runPasses(new Osd(test.node, undefined), 2);
      expect(await readOsdRecord(test.layout)).to.include({ phase: "Ready", id: 4, bytes: 50 * 2 ** 30 });
      expect(test.count(/systemctl start/)).to.equal(1);
      expect(test.ran.join()).not.to.include(KEY);
    });

  it("keeps its data and starts, regardless of the desired state, until Ceph has purged it", async () => {
    using test = storingNode();
    await new Osd(test.node, undefined).reconcile();
    delete test.spec.osd;
    const rebuilt = osdMap({ epoch: 9, osds: [], created: "2027-01-01T00:00:00.000000+0000" });
    for (const responses of [undefined, osdMap({ epoch: 9 }), rebuilt]) {
      test.responses = responses;
      test.stopUnit("cluster-os-ceph-osd.service");
      await test.runPasses(new Osd(test.node, undefined), 3);
    }
    expect(test.count(/systemctl start/)).to.equal(3);
    expect(existsSync(`${test.layout.data("osd")}/block`)).to.equal(true);
    test.responses = osdMap({ epoch: 9, osds: [] });
    await test.runPasses(new Osd(test.node, undefined), 3);
    expect(existsSync(test.layout.data("osd"))).to.equal(false);
    expect(test.count(/--mkfs/)).to.equal(1);
  });

  it("is not created over data without a record, or as an empty twin of one that has run", async () => {
    using test = storingNode();
    test.responses = osdMap({ osds: [{ ...ENTRY, up_from: 2 }] });
    expect(await failureOf(new Osd(test.node, undefined).reconcile())).to.include("has run before");
    test.responses = osdMap();
    mkdirSync(test.layout.data("osd"));
    expect(await failureOf(new Osd(test.node, undefined).reconcile())).to.include("left as it is");
    expect(test.ran).to.deep.equal([]);
  });
});

describe("the data partition", () => {
  const bytes = 12 * 2 ** 20;
  const label = (uuid: string) => `bluestore block device\n${uuid}\n`;

  function disk(test: TestNode, ...marks: [string, number][]) {
    const content = Buffer.alloc(bytes);
    for (const [text, at] of marks) content.write(text, at);
    writeFileSync(`${test.directory}/p`, content);
    test.onRun = () =>
      JSON.stringify({ blockdevices: [{ partlabel: "cluster-os-data", partuuid: "p", size: bytes }] });
    return { path: `${test.directory}/p`, bytes };
  }

  it("is neither used nor erased if it holds anything else", async () => {
    using test = new TestNode();
    const marks: [string, number][] = [
      ["ext4", 1080],
      ["raid", bytes - 8192],
      [label(FSID), 0],
    ];
    for (const mark of marks) {
      const partition = disk(test, mark);
      expect(await findBlankPartition(await listDataPartitions(test.node.host, test.directory))).to.equal(
        undefined,
      );
      expect(await eraseOsdPartition(partition, UUID)).to.equal(false);
      expect(readFileSync(partition.path).includes(mark[0])).to.equal(true);
    }
  });

  it("is blank again after its own OSD is erased", async () => {
    using test = new TestNode();
    const partition = disk(test, [label(UUID), 0], ["data", 9000], ["data", bytes - 9000]);
    expect(await eraseOsdPartition(partition, UUID)).to.equal(true);
    expect(await findBlankPartition(await listDataPartitions(test.node.host, test.directory))).to.deep.equal(
      partition,
    );
  });
});
