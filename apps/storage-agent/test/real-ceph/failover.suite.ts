/** `SUITE=failover run.sh` runs this. */
import { setTimeout } from "node:timers/promises";
import { runProgram } from "@cluster-os/host";
import { expect } from "chai";
import { Cluster } from "./cluster.ts";
import type { TestNode } from "./test-node.ts";

/** Has the effect of the fault in src/ceph/tick-check.ts: the monitor responds, but does not tick until it restarts. */
async function stopTick({ node }: TestNode): Promise<void> {
  const set = ["config", "set", "mon_tick_interval", "1000000"];
  await runProgram("ceph", ["--admin-daemon", node.layout.socket("mon"), ...set]);
}

describe("the loss of one of three nodes", function () {
  this.timeout(1_200_000);
  let cluster: Cluster;

  after(() => cluster.destroy());

  it("is survived although the next leader has stopped its tick", async () => {
    cluster = new Cluster();
    const founder = cluster.add("a");
    await cluster.settle(1, 1);
    const survivors = [cluster.add("b"), cluster.add("c")];
    const restarted: string[] = [];
    for (const node of cluster.testNodes) node.onRestart = (unit) => void restarted.push(unit);
    await cluster.settle(3, 3);
    await founder.shell("echo kept >file; sync file");
    expect(await founder.admin("ceph", "mds", "stat")).to.include("node-a=up:active");

    for (const node of survivors) await stopTick(node);
    // The tick that is already scheduled still runs.
    await setTimeout(5000);
    expect(restarted).to.deep.equal([]);
    await founder.kill();

    await cluster.until("another active MDS", async () =>
      /node-[bc]=up:active/.test(await survivors[0]!.admin("ceph", "mds", "stat").catch(String)),
    );
    for (const node of survivors) expect(await node.shell("cat file")).to.equal("kept");
    expect(restarted).to.deep.equal(["cluster-os-ceph-mon.service"]);
  });
});
