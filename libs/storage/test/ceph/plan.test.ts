import { expect } from "chai";
import {
  dataPgsFor,
  fullRatioFor,
  OUTDATED_LIMIT_MS,
  planCeph,
  SURPLUS_MONITOR_GRACE_MS,
} from "../../src/ceph/index.ts";
import { desired, healthy, member, OTHER_KEY, uuid, withOsd, withPools, withQuorum } from "./cluster.ts";
import type { Snapshot } from "./cluster.ts";

const OPTIONS = { patience: 1, monitorsUnchangedForMs: 0, outdatedForMs: 0 };
const GIB = 2 ** 30;

/** The planned commands as lines, those that match `only`. */
function plan(ceph: Snapshot, spec = desired(), only = /./, options = {}) {
  return planCeph(ceph, spec, { ...OPTIONS, ...options })
    .map((command) => Object.values(command.arguments).join(" "))
    .filter((line) => only.test(line));
}

const third = (state: Parameters<typeof member>[1]) => desired([member(1), member(2), member(3, state)]);

describe("the leader's plan", () => {
  it("is empty for a healthy cluster", () => {
    expect(plan(healthy())).to.deep.equal([]);
  });

  it("is empty for another cluster", () => {
    expect(plan(healthy(), { ...third("revoked"), fsid: uuid(9) })).to.deep.equal([]);
  });

  it("is empty on a node that has lost the lead", () => {
    expect(plan(withQuorum(healthy(), 2, 1, 3), third("revoked"))).to.deep.equal([]);
  });

  it("leaves alone a node that is merely absent from the members", () => {
    const ceph = { ...withQuorum(withOsd(healthy(), 3, { up: 0, in: 0 }), 1, 2), safeToDestroy: [2] };
    const spec = desired([member(1), member(2)], [1]);
    expect(plan(ceph, spec, /./, { monitorsUnchangedForMs: 0 })).to.deep.equal([]);
    expect(plan(ceph, spec, /n3/, { monitorsUnchangedForMs: Infinity })).to.deep.equal([]);
  });

  it("records the revision, and does not act on an older one for half an hour", () => {
    const spec = { ...desired([1, 2, 3, 4].map((n) => member(n))), revision: 5 };
    expect(plan(healthy(), spec)[0]).to.equal("config-key set cluster-os/revision 5");
    const newer = { ...healthy(), revision: 6 };
    expect(plan(newer, spec)).to.deep.equal([]);
    expect(plan(newer, spec, /./, { outdatedForMs: OUTDATED_LIMIT_MS })).to.include("auth import");
  });

  describe("keys", () => {
    it("adds a new node's keys without putting them into arguments", () => {
      const spec = desired([member(1), member(2), member(3), { ...member(4), clientKey: OTHER_KEY }]);
      const commands = planCeph(healthy(), spec, OPTIONS);
      expect(plan(healthy(), spec)).to.deep.equal(["auth import", `osd new ${uuid(4)}`]);
      for (const { input } of commands) expect(input).to.include(OTHER_KEY);
      expect(commands[0]?.input).to.include("[client.node.n4]").and.include('"allow rw fsname=home"');
    });

    it("replaces a client key that differs", () => {
      const spec = desired([member(1), member(2), { ...member(3), clientKey: OTHER_KEY }]);
      expect(plan(healthy(), spec)).to.deep.equal(["auth import"]);
    });

    it("deletes all keys of a revoked node at once", () => {
      const keys = [
        "client.node.n3",
        "client.admin.n3",
        "client.quota.n3",
        "mgr.node-n3",
        "mds.node-n3",
        "osd.2",
      ];
      expect(plan(healthy(), third("revoked"), /^auth/)).to.deep.equal(keys.map((key) => `auth rm ${key}`));
    });

    it("takes a former monitor's keys, but not its mount", () => {
      const ceph = healthy();
      const spec = desired(undefined, [1]);
      expect(plan(ceph, spec, /^auth/)).to.deep.equal([]);
      ceph.monitors.mons.pop();
      expect(plan(ceph, spec, /^auth/))
        .to.have.length(4)
        .and.not.include("auth rm client.node.n3");
    });
  });

  describe("OSDs", () => {
    const OSD = /^osd (?!pool)|^auth rm osd/;

    it("are marked out, stopped, and purged without force only when Ceph calls that safe", () => {
      const spec = third("leaving");
      expect(plan(healthy(), spec, OSD)).to.deep.equal(["osd out 2"]);
      const out = withOsd(healthy(), 3, { in: 0 });
      expect(plan(out, spec, OSD)).to.deep.equal([]);
      expect(plan({ ...out, safeToDestroy: [2] }, spec, OSD)).to.deep.equal(["auth rm osd.2", "osd stop 2"]);
      const down = withOsd(out, 3, { up: 0 });
      expect(plan(down, spec, OSD)).to.deep.equal([]);
      expect(plan({ ...down, safeToDestroy: [2] }, spec, OSD)).to.deep.equal(["osd purge 2"]);
    });

    it("stay when no other could take their data", () => {
      expect(plan(healthy(), desired([1, 2, 3].map((n) => member(n, "leaving"))))).to.deep.equal([]);
    });

    it("of an active node are never purged, and come back in", () => {
      const out = { ...withOsd(healthy(), 3, { in: 0 }), safeToDestroy: [2] };
      expect(plan(out)).to.deep.equal(["osd in 2"]);
      expect(plan(withOsd(out, 3, { up: 0 }))).to.deep.equal([]);
    });

    it("without a key are removed, regardless of their owner", () => {
      const ceph = healthy();
      ceph.auth.auth_dump = ceph.auth.auth_dump.filter(({ entity }) => entity !== "osd.2");
      for (const spec of [desired(), desired([member(1), member(2)])])
        expect(plan(ceph, spec)).to.deep.equal(["osd out 2"]);
    });

    it("are replaced by a new UUID only if the old one does not run", () => {
      const spec = desired([member(1), member(2), { ...member(3), osd: { uuid: uuid(7), key: OTHER_KEY } }]);
      expect(plan(healthy(), spec)).to.deep.equal([]);
      expect(plan(withOsd(healthy(), 3, { up: 0 }), spec)).to.deep.equal([`osd new ${uuid(7)}`, "osd out 2"]);
    });
  });

  describe("pools", () => {
    it("are created after the full ratios are set, and before the file system", () => {
      const ceph = withOsd(withOsd(healthy(), 2, { up: 0 }), 3, { up: 0 });
      ceph.osdMap = { ...ceph.osdMap, pools: [], full_ratio: 0.95 };
      ceph.filesystems = { filesystems: [] };
      expect(plan(ceph)).to.deep.equal([
        "osd set-full-ratio 0.7",
        "osd pool create home.meta 8 8 1",
        "osd pool create home.data 32 32 1",
        "fs new home home.meta home.data",
      ]);
      expect(plan(withOsd(ceph, 1, { up: 0 }))).to.deep.equal([]);
    });

    it("grow with the running OSDs", () => {
      const single = withPools(healthy(), { size: 1, min_size: 1 });
      expect(plan(withOsd(single, 3, { up: 0 }), desired(), /data/)).to.deep.equal([
        "osd pool set home.data size 2 false",
      ]);
      expect(plan(single, desired(), /data/)).to.deep.equal(["osd pool set home.data size 3 false"]);
    });

    it("require two replicas only once every placement group has them", () => {
      const ceph = withPools(healthy(), { min_size: 1 });
      expect(plan(ceph, desired(), /data/)).to.deep.equal(["osd pool set home.data min_size 2"]);
      expect(plan({ ...ceph, pgs: [...ceph.pgs, { state: "active+remapped", acting: [0] }] })).to.deep.equal(
        [],
      );
      expect(plan({ ...ceph, pgs: [] })).to.deep.equal([]);
    });

    it("shrink when a node leaves, but not when it dies", () => {
      expect(plan(healthy(), third("leaving"), /data/)).to.deep.equal([
        "osd pool set home.data size 2 false",
      ]);
      expect(plan(withOsd(healthy(), 3, { up: 0 }), third("dead"), /pool/)).to.deep.equal([]);
    });

    it("get more placement groups with more OSDs", () => {
      expect([1, 3, 5, 6, 12].map(dataPgsFor)).to.deep.equal([32, 32, 32, 64, 128]);
      const ceph = withPools(healthy(), { pg_num_target: 16 });
      expect(plan(ceph)).to.deep.equal(["osd pool set home.data pg_num 32"]);
      expect(plan({ ...ceph, pgs: [{ state: "active+recovering", acting: [0, 1, 2] }] })).to.deep.equal([]);
    });

    it("keep a margin of 10 GiB, within 5% and 30%", () => {
      expect([0, 3, 50, 100, 4000].map((size) => fullRatioFor(size * GIB))).to.deep.equal([
        0.7, 0.7, 0.8, 0.9, 0.95,
      ]);
    });
  });

  describe("monitors", () => {
    const MON = /^mon /;
    const late = { monitorsUnchangedForMs: SURPLUS_MONITOR_GRACE_MS };

    it("of a dead node go at once, before the replacement joins", () => {
      const spec = desired([member(1), member(2), member(3, "dead"), member(4)], [1, 2, 4]);
      expect(plan(withQuorum(healthy(), 1, 2), spec, MON)).to.deep.equal(["mon rm n3"]);
    });

    it("that work stay until all desired ones are in the quorum", () => {
      const spec = desired([member(1), member(2), member(3, "leaving"), member(4)], [1, 2, 4]);
      expect(plan(healthy(), spec, MON, late)).to.deep.equal([]);
    });

    it("of active nodes go after a grace time, one at a time, the leader last", () => {
      const spec = desired(undefined, [3]);
      expect(plan(healthy(), spec, MON)).to.deep.equal([]);
      expect(plan(healthy(), spec, MON, late)).to.deep.equal(["mon rm n2"]);
    });

    it("stay if the majority needs them", () => {
      const spec = desired([member(1), member(2, "leaving")], [1]);
      expect(plan(withQuorum(healthy(), 1, 2), spec, MON, late)).to.deep.equal([]);
    });
  });
});
