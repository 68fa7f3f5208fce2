import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, readFileSync, realpathSync, renameSync } from "node:fs";
import { expect } from "chai";
import { Upgrade } from "../../src/ceph/upgrade.ts";
import { systemPackages } from "../../src/drivers/packages.ts";
import { TestNode } from "./node.ts";

const RECORDED = new URL("../../../../libs/storage/test/ceph/golden/three-nodes.json", import.meta.url);
const MON = "cluster-os-ceph-mon.service";
const DISK = "cluster-os-ceph-osd@0b.service";
const MDS = "cluster-os-ceph-mds.service";
const UNITS = [MON, DISK, MDS, "cluster-os-ceph-fuse@shared.service"];
const VERSION = "18.2.7+ds-1+deb13u2";
const RUNNING = [1, 2, 3].map((n) => ({ name: `node-n${n}` }));

/** A node of a healthy cluster, on which dpkg has replaced the binary of every unit. */
class UpgradedNode extends TestNode {
  readonly upgrade = new Upgrade(this.node);
  packages = `installed ${VERSION}\n`.repeat(5);
  override daemonResponse: unknown = { state: "up:active" };
  override responses: Record<string, unknown> = {
    ...(JSON.parse(readFileSync(RECORDED, "utf8")) as object),
    "mgr metadata": RUNNING,
    "mds metadata": RUNNING,
  };

  constructor() {
    super();
    for (const at of UNITS.keys()) this.replaced.add(at + 1);
    this.onRun = (line) => {
      if (line.startsWith("dpkg-query")) return this.packages;
      if (line.includes("try-restart"))
        this.replaced.delete(UNITS.findIndex((unit) => line.endsWith(unit)) + 1);
      return UNITS.map((unit, at) => `MainPID=${at + 1}\nId=${unit}\n`).join("\n");
    };
  }

  allow(unit: string | undefined, installed = VERSION): void {
    this.spec = { ...this.spec, restart: unit === undefined ? undefined : { unit, installed } };
  }

  /** Resolves to the number of restarts so far. */
  async run(passes: number): Promise<number> {
    await this.runPasses(this.upgrade, passes);
    return this.count(/try-restart/);
  }
}

describe("restarts after an upgrade of Ceph", () => {
  it("finds a replaced binary in the kernel's view of the process", async () => {
    using test = new TestNode();
    const program = `${realpathSync(test.directory)}/sleep`;
    copyFileSync("/usr/bin/sleep", program);
    const child = spawn(program, ["600"]);
    await once(child, "spawn");
    const isReplaced = () => systemPackages.isReplaced(child.pid!, program);
    const seen = [await isReplaced()];
    copyFileSync("/usr/bin/sleep", `${program}.dpkg-new`);
    renameSync(`${program}.dpkg-new`, program);
    seen.push(await isReplaced());
    child.kill();
    await once(child, "exit");
    expect([...seen, await isReplaced()]).to.deep.equal([false, true, false]);
  });

  it("reports the daemons but not ceph-fuse, and starts no process while it waits for its restart slot", async () => {
    using test = new UpgradedNode();
    await test.run(10);
    expect(test.upgrade.status()).to.deep.equal({
      installed: VERSION,
      outdated: [
        { type: "mon", unit: MON },
        { type: "osd", unit: DISK },
        { type: "mds", unit: MDS, active: true },
      ],
    });
    expect([test.ran.length, test.connections.opened]).to.deep.equal([2, 0]);
  });

  it("restarts only that daemon, once, after Ceph was healthy at two checks in a row", async () => {
    using test = new UpgradedNode();
    test.allow(MON);
    expect(await test.run(1)).to.equal(0);
    test.responses["mds metadata"] = RUNNING.slice(1);
    expect(await test.run(3)).to.equal(0);
    expect(test.upgrade.status()?.waitingFor).to.include("metadata server on n1");
    test.responses["mds metadata"] = RUNNING;
    expect([await test.run(1), await test.run(1), await test.run(5)]).to.deep.equal([0, 1, 1]);
    expect(test.upgrade.status()).to.have.keys("installed", "outdated");
    expect(test.upgrade.status()?.outdated.map(({ unit }) => unit)).to.deep.equal([DISK, MDS]);
  });

  it("does not use a restart slot that was withdrawn or is for other packages, or during an installation", async () => {
    using test = new UpgradedNode();
    test.allow(MON, "18.2.7+ds-1");
    expect(await test.run(3)).to.equal(0);
    test.allow(MON);
    await test.run(1);
    test.onSend = () => test.allow(undefined);
    expect(await test.run(3)).to.equal(0);
    test.onSend = () => {};
    test.allow(MON);
    test.isUpgrading = true;
    expect(await test.run(3)).to.equal(0);
    test.isUpgrading = false;
    test.dpkgStamp = "later";
    test.packages = test.packages.replace("installed", "half-installed");
    expect(await test.run(3)).to.equal(0);
    expect(test.upgrade.status()?.installed).to.equal(undefined);
  });

  it("stops at a daemon that does not come back, and continues when it does", async () => {
    using test = new UpgradedNode();
    test.allow(DISK);
    await test.run(2);
    test.daemonResponse = undefined;
    test.allow(MDS);
    expect(await test.run(20)).to.equal(1);
    expect(test.upgrade.status()).to.deep.include({
      restarted: { type: "osd", unit: DISK, overdue: true },
      waitingFor: "it does not respond",
    });
    test.daemonResponse = {};
    expect(await test.run(2)).to.equal(2);
  });
});
