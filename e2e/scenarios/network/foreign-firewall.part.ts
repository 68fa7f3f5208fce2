import { expect } from "chai";
import { examine, findingKinds } from "../../support/doctor.ts";
import { eventually } from "../../support/scenario.ts";
import { waitUntilHealthy } from "../../support/health.ts";
import type { LanCluster } from "./lan-cluster.ts";

/** It lets gossip and WireGuard pass on the LAN, so only a real connection over the mesh shows the fault. */
const TABLE = `table inet site {
  chain input {
    type filter hook input priority 0;
    iifname "cos0" drop
  }
}
`;

export function describeForeignFirewall({ lab, node }: LanCluster): void {
  it("names an administrator's nftables table that drops traffic between nodes", async () => {
    const { machine } = node(2);
    const expectNoFinding = async () =>
      expect(await findingKinds(machine.name)).to.not.include("foreign-firewall");
    await waitUntilHealthy(lab);
    await expectNoFinding();
    await machine.run(["nft", "--file", "-"], { stdin: Buffer.from(TABLE) });
    try {
      await eventually("an error that names the table", async () => {
        const errors = (await examine(machine.name)).filter(
          ({ kind, severity }) => kind === "foreign-firewall" && severity === "error",
        );
        expect(errors.map(({ what }) => what).join("\n")).to.include('the table "inet site"');
      });
    } finally {
      // Fails if the node has removed the table, which is not its own.
      await machine.run(["nft", "delete", "table", "inet", "site"]);
    }
    await eventually("the finding clears", expectNoFinding);
    await waitUntilHealthy(lab);
  });
}
