import { expect } from "chai";
import { readCpuUse } from "../src/cpu.ts";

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
