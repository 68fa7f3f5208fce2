import { expect } from "chai";
import { usageIn } from "../src/addons/memory.ts";
import { bootRows, memoryRows } from "../src/addons/rows.ts";

const PROCESSES = [
  "    1     0 10240  5120 /sbin/init",
  "   10     1 10240  2048 /usr/bin/containerd-shim-runc-v2 -namespace k8s.io -id a",
  "   11    10  1024  1024 /pause",
  "   12    10 40960 30720 /addons network-policy",
  "   20     1 10240  2048 /usr/bin/containerd-shim-runc-v2 -namespace k8s.io -id b",
  "   21    20 99999 99999 /coredns",
  "   30     1  8192  4096 /usr/sbin/haproxy -Ws -f /run/cluster-os-api/haproxy.cfg",
  "   31    30  8192  4096 /usr/sbin/haproxy -Ws -f /run/cluster-os-api/haproxy.cfg",
  "   32     1 99999 99999 /usr/sbin/haproxy -Ws -f /var/lib/cluster-os/kubernetes/haproxy.cfg",
  "   40     1  3072  1024 /bin/bash /usr/lib/cluster-os/libexec/api-address hold 192.0.2.9",
  "   41    40  1024  1024 sleep 5",
].join("\n");

describe("the add-ons' benchmark", () => {
  it("counts each component's processes once, with the shim and sandbox of its pod, and no others", () => {
    expect(memoryRows([{ machine: "m1", ...usageIn(PROCESSES) }])).to.deep.equal([
      ["m1", "PSS", "33", "0", "10", "43", "150"],
      ["m1", "RSS", "51", "0", "20", "71", "150"],
    ]);
  });

  it("takes each ratio within one run", () => {
    const runs = [
      { withoutS: 100, withS: 105 },
      { withoutS: 50, withS: 60 },
      { withoutS: 80, withS: 80 },
    ];
    expect(bootRows(runs).at(-1)?.slice(1)).to.deep.equal(["1.10", "1.05, 1.20, 1.00", "1.05"]);
  });
});
