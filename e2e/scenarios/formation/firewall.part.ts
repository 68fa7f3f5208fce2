import { FirewallReport } from "@cluster-os/api";
import { expect } from "chai";
import { must } from "../../support/cluster-os.ts";
import {
  listenOn,
  linkLocalAddressOf,
  appendConfigLine,
  isReachable,
  meshAddressOf,
} from "../../support/firewall.ts";
import { waitFor } from "../../support/scenario.ts";

const PORT = 5000;
const MINUTE_MS = 60_000;

/** Adds the firewall tests to a scenario with a running cluster. */
export function describeFirewall(): void {
  describe("the firewall", () => {
    const report = async () => FirewallReport.parse(JSON.parse(await must(["firewall", "m1", "-o", "json"])));

    before(() => listenOn("m1", PORT));

    it("is installed on every node, as planned", async () => {
      for (const machine of ["m1", "m2", "m3"]) {
        expect(await must(["firewall", machine]))
          .to.include("firewall: on\n")
          .and.include("# SSH");
        expect(await must(["firewall", machine, "--dry-run"])).to.include("nothing would change");
      }
    });

    it("blocks a node's port on the LAN, but not on the mesh", async () => {
      expect(await isReachable("m2", await meshAddressOf("m1"), PORT)).to.equal(true);
      expect(await isReachable("m2", await scopedAddressOf("m1"), PORT)).to.equal(false);
      const dropped = (await report()).rules.find(({ rule }) => rule.endsWith("# everything else"));
      expect(dropped?.packets).to.be.greaterThan(0);
    });

    it("blocks mesh addresses that are routed over the LAN, so the API is reachable only on the mesh", async () => {
      const [mesh, linkLocal] = [await meshAddressOf("m1"), await linkLocalAddressOf("m1")];
      const route = ["shell", "m2", "--", "ip", "route"];
      await must([...route, "add", `${mesh}/32`, "via", "inet6", linkLocal, "dev", "eth0"]);
      expect(await isReachable("m2", mesh, PORT)).to.equal(false);
      await must([...route, "delete", `${mesh}/32`, "dev", "eth0"]);
      expect(await isReachable("m2", mesh, PORT)).to.equal(true);
    });

    it("shows in a dry run what a declared port would change, and opens it at the next start", async () => {
      await appendConfigLine("m1", `openPorts: ["${PORT}/tcp"]`);
      expect(await must(["firewall", "m1", "--dry-run"])).to.include(`+ input: tcp dport ${PORT} accept`);
      expect(await isReachable("m2", await scopedAddressOf("m1"), PORT)).to.equal(false);
      await must(["shell", "m1", "--", "systemctl", "restart", "cluster-os-bootstrap.service"]);
      const address = await scopedAddressOf("m1");
      await waitFor(() => isReachable("m2", address, PORT), {
        what: "the declared port",
        timeoutMs: MINUTE_MS,
        everyMs: 500,
      });
    });

    it("is restored after it is deleted", async () => {
      await must(["shell", "m1", "--", "nft", "delete", "table", "inet", "cluster_os"]);
      await waitFor(async () => (await report()).isInPlace, {
        what: "the table",
        timeoutMs: MINUTE_MS,
        everyMs: 1000,
      });
    });
  });
}

/** Returns a machine's link-local address with brackets and zone, as a neighbor has to write it. */
async function scopedAddressOf(machine: string): Promise<string> {
  return `[${await linkLocalAddressOf(machine)}%eth0]`;
}
