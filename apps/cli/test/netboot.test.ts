import { NetbootStatus } from "@cluster-os/api";
import { expect } from "chai";
import { renderStatus } from "../src/commands/netboot/status.ts";
import { type } from "./support.ts";

const NOW = Date.parse("2027-01-01T10:00:00Z");

describe("cluster-os netboot", () => {
  it("rejects bad durations and options", async () => {
    for (const bad of ["0m", "60", "1.5h", "1d", "1h30m", "25h", "1441m", "9999999999s", "-1h", ""]) {
      const { exitCode, stderr } = await type(`netboot start --for=${bad}`);
      expect([exitCode, stderr.startsWith("cluster-os: --for must be")], bad).to.deep.equal([2, true]);
    }
    for (const line of [
      "netboot",
      "netboot on",
      "netboot stop --for 1h",
      "netboot start --from=",
      "netboot status -o x",
    ])
      expect((await type(line)).exitCode, line).to.equal(2);
    expect((await type("netboot start")).stderr).to.include("the lab is down");
  });

  it("prints the offer", () => {
    const status = NetbootStatus.parse({
      state: "on",
      until: "2027-01-01T11:00:00Z",
      version: "2",
      source: "local",
      pcs: [],
      warnings: [],
      addresses: [{ interface: "eth0", address: "192.0.2.1" }],
    });
    expect(renderStatus(status, NOW).split("\n").slice(0, 4)).to.deep.equal([
      "Network boot is on until 2027-01-01T11:00:00Z (60 min left).",
      "Address: 192.0.2.1 on eth0",
      "Version: 2, from this node's disk",
      "No PC has been seen yet.",
    ]);
    expect(renderStatus({ state: "off", addresses: [], pcs: [], warnings: [] }, NOW)).to.equal(
      "Network boot is off.",
    );
  });
});
