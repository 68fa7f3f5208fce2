import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { cephLayout } from "@cluster-os/storage";
import { expect } from "chai";
import { Monitor } from "../../src/ceph/monitor.ts";
import { failureOf, FSID, KEY, TestNode, UUID } from "./node.ts";

function initialMonitor() {
  const test = new TestNode();
  test.spec = { ...test.spec, founder: "n1", monitorKey: KEY };
  return test;
}

describe("the monitor", () => {
  it("creates the cluster once, also after a power cut, and then starts without Ceph or a key in the desired state", async () => {
    using test = initialMonitor();
    test.responses = undefined;
    test.onRun = (line) => {
      if (line.startsWith("chown")) throw new Error("power cut");
    };
    expect(await failureOf(new Monitor(test.node).reconcile())).to.equal("power cut");
    expect(existsSync(test.layout.data("mon"))).to.equal(false);
    test.onRun = () => {};
    await test.runPasses(new Monitor(test.node), 3);
    test.stopUnit("cluster-os-ceph-mon.service");
    test.ran.length = 0;
    delete test.spec.monitorKey;
    await new Monitor(test.node).reconcile();
    expect(test.ran.filter((line) => !line.startsWith("systemctl show"))).to.deep.equal([
      "systemctl start --no-block cluster-os-ceph-mon.service",
    ]);
    expect(readFileSync(`${test.roots.state}/monitor.key`, "utf8")).to.equal(KEY);
  });

  for (const fsid of [FSID, UUID])
    it(`does not found beside an OSD of ${fsid === FSID ? "the same" : "another"} cluster`, async () => {
      using test = initialMonitor();
      mkdirSync(cephLayout(test.roots, fsid).data("osd"), { recursive: true });
      expect(await failureOf(new Monitor(test.node).reconcile())).to.include(
        "refusing to create a Ceph cluster",
      );
      expect(test.ran).to.deep.equal([]);
    });

  it("creates nothing without a quorum unless it is the initial monitor", async () => {
    using test = initialMonitor();
    delete test.spec.founder;
    test.responses = undefined;
    expect(await failureOf(new Monitor(test.node).reconcile())).to.include("no quorum");
    expect(test.ran).to.deep.equal([]);
  });

  it("runs until a quorum has removed it, and then archives its store", async () => {
    using test = initialMonitor();
    const monitor = new Monitor(test.node);
    const map = (name: string) => ({
      "mon dump": { fsid: FSID, epoch: 4, mons: [{ name, addr: "127.0.0.12:3300/0" }] },
    });
    await monitor.reconcile();
    test.spec.monitors = [{ name: "n2", address: "127.0.0.12" }];
    test.responses = map("n1");
    await test.runPasses(monitor, 4);
    expect(test.count(/systemctl stop/)).to.equal(0);
    test.responses = map("n2");
    await test.runPasses(monitor, 4);
    expect(monitor.state()).to.equal(undefined);
    expect(existsSync(`${test.layout.data("mon")}.removed`)).to.equal(true);
    expect(existsSync(`${test.roots.state}/monitor.key`)).to.equal(false);
  });
});
