import { expect } from "chai";
import { cephLayout, renderCephConf, STORAGE_ROOTS } from "../../src/ceph/index.ts";
import { peer } from "./cluster.ts";

function confAtScale(patience: number): string {
  const layout = cephLayout(STORAGE_ROOTS, "x");
  return renderCephConf({ fsid: "x", node: peer(1), monitorAddresses: [], layout, patience });
}

describe("a new metadata server", () => {
  it("waits longer than the 40 s that a kernel client needs to replace its monitor", () => {
    for (const conf of [1, 3, 10].map(confAtScale))
      expect(Number(/^mds_reconnect_timeout = (\d+)$/m.exec(conf)?.[1])).to.be.at.least(45);
  });
});

describe("a silent connection", () => {
  it("is replaced only by a monitor, within two minutes but not between the kernel's pings", () => {
    for (const conf of [1, 3].map(confAtScale)) {
      const sections = conf
        .split(/^(?=\[)/m)
        .filter((section) => section.includes("ms_connection_idle_timeout"));
      expect(sections.map((section) => section.split("\n")[0])).to.deep.equal(["[mon]"]);
      // Ceph checks once per timeout, so a connection can last twice as long.
      expect(Number(/^ms_connection_idle_timeout = (\d+)$/m.exec(conf)?.[1])).to.be.within(30, 50);
    }
  });
});
