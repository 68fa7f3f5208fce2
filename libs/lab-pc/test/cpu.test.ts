import { expect } from "chai";
import { readCpuProfile, readCpuUse } from "../src/cpu.ts";

describe("readCpuUse", () => {
  it("sums the Cluster-OS processes, and excludes idle time and I/O waits", () => {
    const processes = [
      "      40 /usr/lib/cluster-os/bin/node --max-semi-space-size=1 /usr/lib/cluster-os/bootstrap.js",
      "      12 /usr/lib/cluster-os/bin/node /usr/lib/cluster-os/slurm-operator.js --log-level info",
      "     300 kube-apiserver --secure-port=6443",
      "       9 /usr/bin/node /home/ada/server.js",
    ].join("\n");
    const stat = "cpu  50000 1000 9000 70000 500 0 2000 0 0 0\ncpu0 1 1 1 1 1 1 1 0 0 0\n";
    expect(readCpuUse(processes, stat)).to.deep.equal({ own: 52, total: 620 });
  });
});

describe("readCpuProfile", () => {
  it("sums by service, names other processes after their program, and sorts by time", () => {
    const processes = [
      "    7 kubelet.service   /usr/bin/kubelet --config=a",
      "    8 kubelet.service   /usr/sbin/iptables",
      "    9 -                 /usr/lib/cluster-os/bin/node --optimize-for-size /usr/lib/cluster-os/slurm-operator.js",
      "   10 cri-1234.scope    kube-apiserver --secure-port=6443",
    ].join("\n");
    const stats = [
      [7, "kubelet", "300 100 150 50"],
      [8, "a) b", "100 0 0 0"],
      [9, "node", "200 0 0 0"],
      [10, "kube-apiserver", "2000 1000 0 0"],
      [11, "cat", "0 100 0 0"],
    ].map(([pid, command, ticks]) => `${pid} (${command}) S 1 1 1 0 -1 0 9 9 9 9 ${ticks} 20 0`);
    expect(readCpuProfile(processes, stats.join("\n"))).to.deep.equal([
      { name: "kube-apiserver", running: 30, exited: 0 },
      { name: "kubelet", running: 5, exited: 2 },
      { name: "slurm-operator", running: 2, exited: 0 },
      { name: "cat", running: 1, exited: 0 },
    ]);
  });
});
