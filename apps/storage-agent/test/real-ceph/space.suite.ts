/** `SUITE=space run.sh` runs this. The tests build on each other. */
import { setTimeout } from "node:timers/promises";
import { runProgram } from "@cluster-os/host";
import { OsdLatency, OsdTree } from "@cluster-os/storage";
import { expect } from "chai";
import { Cluster } from "./cluster.ts";
import type { TestNode } from "./test-node.ts";

describe("a node that fills up", function () {
  this.timeout(600_000);
  let cluster: Cluster, node: TestNode;
  const ceph = async (...args: string[]): Promise<unknown> =>
    JSON.parse(await node.admin("ceph", "--format=json", ...args));
  const osd = async (...args: string[]): Promise<unknown> =>
    JSON.parse(await runProgram("ceph", ["daemon", node.node.layout.socket("osd"), ...args]));
  const write = (name: string, mib: number) =>
    node.shell(`dd if=/dev/zero of=${name} bs=1M count=${mib} conv=fsync`);
  const poolFlags = async (): Promise<string> => {
    const { pools } = (await ceph("osd", "dump")) as { pools: { flags_names: string }[] };
    return pools.map(({ flags_names }) => flags_names).join();
  };

  before(async () => {
    cluster = new Cluster();
    node = cluster.add("a");
    await cluster.settle(1, 1);
  });
  after(() => cluster.destroy());

  it("reports its disk's class and its clients' latency", async () => {
    const { nodes } = OsdTree.parse(await ceph("osd", "tree"));
    expect(nodes.find(({ id }) => id === 0)?.device_class).to.be.oneOf(["hdd", "ssd"]);
    const latency = OsdLatency.parse(await osd("perf", "dump", "osd", "op_latency"));
    expect(latency.osd.op_latency.avgcount).to.be.above(0);
  });

  it("gives running daemons new cache sizes", async () => {
    cluster.caches = { mdsMib: 300, osdMib: 150, logEntries: 3000 };
    const mds = ["daemon", node.node.layout.socket("mds"), "config", "get", "mds_cache_memory_limit"];
    await cluster.until("the longer log", async () =>
      JSON.stringify(await osd("config", "get", "osd_max_pg_log_entries")).includes('"3000"'),
    );
    await cluster.until("the larger cache", async () =>
      (await runProgram("ceph", mds)).includes(String(300 * 2 ** 20)),
    );
  });

  it("pauses recovery only while clients wait", async () => {
    const pause = async (): Promise<number> =>
      Number(Object.values((await osd("config", "get", "osd_recovery_sleep_hdd")) as object)[0]);
    const load = ["bench", "2", "write", "--pool=home.data", "-b", "1048576", "-t", "64", "--max-objects=64"];
    await cluster.until("a pause", async () => {
      await node.admin("rados", ...load);
      return (await pause()) > 0;
    });
    await cluster.until("no pause", async () => (await pause()) === 0);
  });

  it("never gets the flag that makes the kernel's writes synchronous", async () => {
    // The OSD has 2 GiB, and is full at 70%.
    await write("first", 1220);
    await cluster.until("NearFull", () => cluster.report?.nearFull);
    expect(await poolFlags()).not.to.include("full");
    for (let step = 0; !(await poolFlags()).includes("full"); step++) {
      await write(`more-${step}`, 16);
      await setTimeout(2000);
    }
    expect(await poolFlags())
      .to.include("backfillfull")
      .and.not.include("nearfull");
    expect(JSON.stringify(await ceph("health"))).not.to.include("OUT_OF_ORDER");
    expect(node.report?.diskProblems).to.equal(undefined);
  });
});
