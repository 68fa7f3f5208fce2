import { expect } from "chai";
import type { Subnets } from "../../src/host/inventory.ts";
import { SubnetWatch } from "../../src/protocol/subnet-watch.ts";

describe("the watch on a host's subnets", () => {
  it("reports every change once, and a lease only together with its name server", async () => {
    const none = { lanSubnets: [], routedSubnets: [] };
    const address = { ...none, lanSubnets: ["10.86.0.0/24"] };
    const lease = { ...address, routedSubnets: ["10.214.0.53/32"] };
    const reported: Subnets[] = [];
    let now: Subnets = none;
    const watch = new SubnetWatch({
      read: () => now,
      isMember: () => false,
      onChange: (subnets) => Promise.resolve(void reported.push(subnets)),
    });
    for (now of [none, none, none, address, lease, lease, lease, none, none]) await watch.round();
    expect(reported).to.deep.equal([none, lease, none]);
  });
});
