import { expect } from "chai";
import { profile, totalRows } from "../src/idle/rows.ts";
import { accountedCommands, componentOf, costsBetween } from "../src/idle/usage.ts";

describe("the idle cost of a node", () => {
  it("names host processes by unit, and those of pods by program or script", () => {
    const pod = "3:cpu:/\n1:name=systemd:/kubepods/burstable/pod1/abc\n0::/";
    expect(componentOf("0::/system.slice/cluster-os-ceph-fuse@home.service\n", ["ceph-fuse"])).to.equal(
      "cluster-os-ceph-fuse",
    );
    expect(componentOf(pod, ["etcd", "--name=a"])).to.equal("etcd");
    expect(componentOf(pod, ["/bin/node", "--flag", "/lib/slurm-operator.js"])).to.equal("slurm-operator");
  });

  it("reads the commands of whole accounting records", () => {
    const file = Buffer.alloc(150);
    file.write("nft", 48);
    file.write("systemctl", 112);
    expect(accountedCommands(file)).to.deep.equal(["nft", "systemctl"]);
  });

  it("is the difference of two samples, compared with a baseline", () => {
    const sample = (pid: number, component: string, ticks: number) => ({
      pid,
      component,
      ticks,
      pssKib: 10_240,
      wakeUps: ticks * 10,
    });
    const node = (ticks: number, commands: readonly string[]) => ({
      costs: costsBetween(
        [sample(1, "etcd", 100)],
        [sample(1, "etcd", 100 + ticks), sample(2, "slurm-operator", 30)],
        30,
      ),
      commands,
      seconds: 30,
    });
    const current = [node(30, ["ip"]), node(90, [])];
    expect(totalRows(current, [node(150, ["ip", "ip"])]).map((row) => row.slice(1))).to.deep.equal([
      ["6.0", "3.0", "0.50"],
      ["1.0", "1.0", "1.00"],
      ["60", "30", "0.50"],
      ["20", "20", "1.00"],
      ["4", "1", "0.25"],
    ]);
    expect(profile(current)).to.include("| etcd | 2.00 | 10 | 20 |").and.include("a minute: ip 1.0");
  });
});
