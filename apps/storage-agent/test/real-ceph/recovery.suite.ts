/** run.sh runs this. The tests of a suite build on each other. */
import { existsSync } from "node:fs";
import { expect } from "chai";
import { Cluster } from "./cluster.ts";
import type { TestNode } from "./test-node.ts";

const VERIFY = "sha256sum --check */sums | grep -c OK";

function write(testNode: TestNode, name: string): Promise<string> {
  return testNode.shell(`mkdir ${name}; for n in $(seq 50); do head -c 100000 /dev/urandom >${name}/f$n; done
    sha256sum ${name}/f* >${name}/sums; sync ${name}/* ${name} .`);
}

function hasArchivedStore({ node, desired }: TestNode): boolean {
  return existsSync(`${node.layout.data("mon")}.before-recovery-${desired?.takeover?.id}/store.db`);
}

describe("three nodes", function () {
  this.timeout(1_200_000);
  let cluster: Cluster, a: TestNode, b: TestNode, c: TestNode;
  before(async () => {
    cluster = new Cluster();
    [a, b, c] = [cluster.add("a"), cluster.add("b"), cluster.add("c")];
    await cluster.settle(3, 3);
    await write(a, "before");
  });
  after(() => cluster.destroy());

  it("recovers nothing while the files are available", async () => {
    expect(await cluster.recover(c, true)).to.include("nothing to recover");
  });

  it("brings the files back on one node without the API, although the agent is interrupted", async () => {
    cluster.isApiUp = false;
    await Promise.all([a.kill(), b.kill()]);
    await cluster.until("no quorum", () => c.report?.monitor === "OutOfQuorum");
    expect(await cluster.recover(c, false)).to.include("Give up the copies on a and b");
    expect(c.desired).not.to.have.property("takeover");
    c.crashAfter = /inject-monmap/;
    expect(await cluster.recover(c, true)).to.include("The files are back");
    expect([c.crashAfter, hasArchivedStore(c)]).to.deep.equal([undefined, true]);
    await write(c, "after");
    expect(Number(await c.shell(VERIFY))).to.equal(100);
  });

  it("lets the lost nodes mount when they return together, and keeps their data", async () => {
    for (const lost of [a, b]) lost.start();
    await cluster.until("their OSDs are rejected", () =>
      [a, b].every(({ report }) => report?.osd?.state === "Down"),
    );
    cluster.isApiUp = true;
    await cluster.until("their OSDs are stopped", () =>
      [a, b].every(({ report }) => report?.osd?.state === "Stopped"),
    );
    await cluster.settle(1, 1);
    // A node that learns of the recovery mounts again, and its report follows up to a second later.
    await cluster.until("every file on a", async () => Number(await a.shell(VERIFY)) === 100);
    for (const lost of [a, b]) expect(c.desired?.takeover?.lostOsds).to.include(lost.report?.osd?.uuid);
    expect([a, b].map(hasArchivedStore)).to.deep.equal([true, true]);
  });

  it("has three copies again with a new node and an erased one", async () => {
    expect(await cluster.recover(a, true)).to.include("being erased");
    const d = cluster.add("d");
    await cluster.settle(3, 3);
    expect(cluster.report?.quorum).to.have.members(["a", "c", "d"]);
    expect(Number(await d.shell(VERIFY))).to.equal(100);
  });
});

describe("a survivor that was off before the other nodes were lost", function () {
  this.timeout(1_200_000);
  let cluster: Cluster;
  after(() => cluster.destroy());

  it("has the files of that time", async () => {
    cluster = new Cluster();
    const [g, h, i] = [cluster.add("g"), cluster.add("h"), cluster.add("i")];
    await cluster.settle(3, 3);
    await write(g, "before");
    // Its monitor sees the other OSDs continue without its own.
    await g.admin("ceph", "osd", "set", "noup");
    await i.node.host.units.command("stop", "cluster-os-ceph-osd.service");
    await write(g, "missed");
    await Promise.all([g.kill(), h.kill(), i.kill()]);
    i.start();
    await cluster.until("no quorum", () => i.report?.monitor === "OutOfQuorum");
    const allowStart = cluster
      .until("the new monitor", () => i.report?.cluster)
      .then(() => i.admin("ceph", "osd", "unset", "noup"));
    await Promise.all([cluster.recover(i, true), allowStart]);
    await write(i, "after");
    expect(Number(await i.shell(VERIFY))).to.equal(100);
  });
});

describe("two nodes", function () {
  this.timeout(1_200_000);
  let cluster: Cluster, e: TestNode, f: TestNode;
  before(async () => {
    cluster = new Cluster();
    [e, f] = [cluster.add("e"), cluster.add("f")];
    await cluster.settle(2, 1);
    await write(e, "before");
  });
  after(() => cluster.destroy());

  it("rebuilds the only monitor from the other node's OSD, although the agent is interrupted", async () => {
    await e.kill();
    f.crashAfter = /update-mon-db/;
    const output = await cluster.recover(f, true);
    expect(output).to.match(/Rebuild the monitor[^]*The files are back/);
    await write(f, "after");
    expect(Number(await f.shell(VERIFY))).to.equal(100);
    expect(await f.admin("ceph", "fs", "dump", "--format=json")).to.match(
      /"gid":\d{13},[^}]*"incarnation":\d{9}/,
    );
    expect(cluster.placement.wait?.message).to.include(output.split(" ").at(-1));
  });

  it("takes the old monitor's node back once the recovery is accepted", async () => {
    e.start();
    await cluster.until("the old monitor runs", () => e.report?.monitor === "InQuorum");
    cluster.acceptedTakeover = cluster.placement.wait?.message.split("=").at(-1);
    await cluster.until(
      "its store is archived",
      () => hasArchivedStore(e) && e.report?.osd?.state === "Stopped",
    );
    await cluster.settle(1, 1);
    await cluster.recover(e, true);
    await cluster.settle(2, 1);
    expect(Number(await e.shell(VERIFY))).to.equal(100);
  });

  it("reports and repairs a replica that cannot be read", async () => {
    const { host, layout } = e.node;
    const [objname = ""] = (await f.admin("rados", "--pool=home.data", "ls")).split("\n");
    await host.queryDaemon(layout.socket("osd"), "config set", 5000, {
      var: "bluestore_debug_inject_read_err",
      val: ["true"],
    });
    await host.queryDaemon(layout.socket("osd"), "injectdataerr", 5000, { pool: "home.data", objname });
    const { pgid } = JSON.parse(
      await f.admin("ceph", "osd", "map", "home.data", objname, "--format=json"),
    ) as { pgid: string };
    await f.admin("ceph", "pg", "deep-scrub", pgid);
    await cluster.until("damage", () => cluster.report?.damaged && !cluster.report.redundant);
    await cluster.until("a repair", () => cluster.report?.redundant && !cluster.report.damaged);
    expect(await f.admin("ceph", "log", "last", "100", "debug")).to.match(/repair .* 1 fixed/);
  });
});
