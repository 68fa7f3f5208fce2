import { Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import { writeConfiguration } from "../../src/ceph/configuration.ts";
import { MountReconciler } from "../../src/mount/reconciler.ts";
import { FSID, KEY, TestNode } from "./node.ts";

const mdsmap = { fs_name: "home", session_timeout: 30, session_autoclose: 60, standby_count_wanted: 0 };
const SERVING = {
  "fs dump": { filesystems: [{ mdsmap: { ...mdsmap, info: { a: { state: "up:active" } } } }] },
  status: {
    fsid: FSID,
    health: { checks: {} },
    quorum_names: ["n1"],
    pgmap: { pgs_by_state: [{ state_name: "active+clean", count: 40 }] },
    mgrmap: { available: true },
  },
};

/** A kernel on which mounting works, except for the programs that match `broken.pattern`. */
async function setUp(test: TestNode) {
  const path = `${test.directory}/mount`;
  const broken: { pattern?: RegExp } = {};
  test.responses = SERVING;
  test.onRun = (line) => {
    if (broken.pattern?.test(line)) throw new Error("Permission denied");
    if (line.startsWith("mount")) test.mountinfo = `2 1 0:2 / ${path} rw - ceph x rw\n`;
    if (line.startsWith("umount")) test.mountinfo = "";
    return line.includes("ceph-fuse") ? "exits" : "";
  };
  await writeConfiguration(test.node, []);
  const open = (name: "shared" | "admin" = "shared") =>
    new MountReconciler(test.node, {
      target: { name, path, entity: "client.node.n1" },
      monitorAddresses: () => ["127.0.0.11"],
      beforeUnmount: async () => void test.ran.push("release binds"),
    });
  return { open, broken };
}

describe("the mount", () => {
  it("uses the kernel's client, and keeps its ID when the agent restarts", async () => {
    using test = new TestNode();
    const { open } = await setUp(test);
    const [first, second] = [open(), open()];
    await test.runPasses(first, 2);
    await second.reconcile();
    expect(first.status()).to.include({ state: "Mounted", client: "kernel" });
    expect(second.status()).to.deep.equal(first.status());
    expect(test.count(new RegExp(`^mount -t ceph node.n1@${FSID}.home=/ .*recover_session=clean`))).to.equal(
      1,
    );
    expect(test.ran.join()).not.to.include(KEY);
  });

  it("follows no links where root creates homes, but where users work", async () => {
    for (const [name, count] of [
      ["admin", 1],
      ["shared", 0],
    ] as const) {
      using test = new TestNode();
      await test.runPasses((await setUp(test)).open(name), 4);
      expect(test.count(/nosymfollow/), name).to.equal(count);
    }
  });

  it("limits the dirty pages of a new mount and of one that it adopts, and flushes before it unmounts", async () => {
    using test = new TestNode();
    const { open } = await setUp(test);
    await test.runPasses(open(), 4);
    await test.runPasses(open(), 4);
    expect(test.dirtyLimits).to.equal(2);
    await open().release("disabled");
    expect(test.ran.join("\n")).to.match(/storage-flush\numount --force/);
  });

  it("waits for a new file system over one connection, at a scaled period", async () => {
    using test = new TestNode();
    Object.assign(test.node, { timeouts: new Timeouts(10) });
    const reconciler = (await setUp(test)).open();
    test.responses = { "fs dump": { filesystems: [] } };
    await test.runPasses(reconciler, 5);
    expect(await reconciler.reconcile()).to.equal(10_000);
    expect(test.connections).to.deep.equal({ opened: 1, closed: 0 });
    test.responses = undefined;
    expect(await reconciler.reconcile()).to.equal(20_000);
    test.responses = SERVING;
    await test.runPasses(reconciler, 2);
    expect(reconciler.status()?.state).to.equal("Mounted");
    expect(test.connections).to.deep.equal({ opened: 2, closed: 2 });
    expect(await reconciler.reconcile(), "the pause once mounted").to.equal(25_000);
  });

  it("stays through an outage, and is replaced if it is still dead afterwards", async () => {
    using test = new TestNode();
    const { open, broken } = await setUp(test);
    const reconciler = open();
    await test.runPasses(reconciler, 2);
    const id = reconciler.status()?.id;
    broken.pattern = /^stat/;
    test.responses = undefined;
    await test.runPasses(reconciler, 30);
    expect(reconciler.status()).to.include({ state: "Unavailable", id });
    test.responses = SERVING;
    await test.runPasses(reconciler, 4);
    expect(reconciler.status()?.state).to.equal("MountFailed");
    expect(test.ran[test.ran.indexOf("release binds") + 1]).to.match(/^umount --force/);
    delete broken.pattern;
    await test.runPasses(reconciler, 2);
    expect(reconciler.status()?.state).to.equal("Mounted");
    expect(reconciler.status()?.id).not.to.equal(id);
  });

  it("logs the client's state before it is replaced", async () => {
    using test = new TestNode();
    const warnings: unknown[] = [];
    const warn = (_: string, fields: unknown) => warnings.push(fields);
    Object.assign(test.node, { logger: { ...test.node.logger, warn } });
    const { open, broken } = await setUp(test);
    const reconciler = open();
    await test.runPasses(reconciler, 2);
    broken.pattern = /^stat/;
    test.daemonResponse = { blocklisted: true };
    await test.runPasses(reconciler, 4);
    expect(warnings[0]).to.nested.include({ "clientState.status.blocklisted": true });
  });

  it("is Starting before the first mount, and Unavailable after a reboot into an outage", async () => {
    using test = new TestNode();
    const { open } = await setUp(test);
    const stateInOutage = async () => {
      const reconciler = open();
      test.mountinfo = "";
      test.responses = undefined;
      await test.runPasses(reconciler, 5);
      return reconciler.status()?.state;
    };
    expect(await stateInOutage()).to.equal("Starting");
    test.responses = SERVING;
    await test.runPasses(open(), 2);
    expect(await stateInOutage()).to.equal("Unavailable");
  });

  it("keeps trying the kernel's client on a node without ceph-fuse", async () => {
    using test = new TestNode();
    test.hasFuseClient = false;
    const { open, broken } = await setUp(test);
    broken.pattern = /^mount/;
    await test.runPasses(open(), 6);
    expect(test.count(/^mount/)).to.be.at.least(3);
    expect(test.count(/start cluster-os-ceph-fuse@shared/)).to.equal(0);
  });

  it("has failed when neither client can mount a healthy file system", async () => {
    using test = new TestNode();
    const { open, broken } = await setUp(test);
    broken.pattern = /^mount/;
    const reconciler = open();
    await test.runPasses(reconciler, 3);
    expect(reconciler.status()?.state).to.equal("Starting");
    expect(test.count(/start cluster-os-ceph-fuse@shared/)).to.equal(0);
    await test.runPasses(reconciler, 3);
    expect(reconciler.status()?.state).to.equal("MountFailed");
    expect(test.count(/start cluster-os-ceph-fuse@shared/)).to.equal(1);
  });
});
