import { ClusterConfigFile } from "@cluster-os/config";
import { AddressPlan, chooseAddressPlan, type HostNetwork } from "@cluster-os/mesh";
import { expect } from "chai";
import { addressPlanProblems } from "../../src/mesh/address-plan-problems.ts";

const plan = chooseAddressPlan([]);
const lan: HostNetwork = { kind: "network", cidr: "192.168.1.0/24", device: "eth0" };

describe("problems with the address plan", () => {
  it("names each network, route and name server that overlaps, until it is gone", () => {
    const networks: HostNetwork[] = [
      lan,
      { kind: "network", cidr: "10.86.4.0/24", device: "eth1" },
      { kind: "route", cidr: "10.120.0.0/16", device: "tun0" },
      { kind: "name-server", cidr: "10.87.0.53/32" },
    ];
    const problems = addressPlanProblems({ plan, configured: undefined, networks });
    expect(problems.map(({ kind }) => kind)).to.deep.equal(["address-plan-overlap"]);
    expect(problems[0]?.message)
      .to.contain("mesh network 10.86.0.0/16 overlaps the local network 10.86.4.0/24 on eth1")
      .and.contain("pods network 10.112.0.0/12 overlaps the route to 10.120.0.0/16 on tun0")
      .and.contain("services network 10.87.0.0/16 overlaps the name server 10.87.0.53.");
    expect(addressPlanProblems({ plan, configured: plan, networks: [lan] })).to.deep.equal([]);
  });

  it("reports a config file whose plan is not the cluster's, once the node is a member", () => {
    const configured = { ...plan, mesh: "172.20.0.0/16" };
    const [problem] = addressPlanProblems({ plan, configured, networks: [lan] });
    expect(problem?.kind).to.equal("address-plan-mismatch");
    expect(problem?.message).to.contain("mesh 172.20.0.0/16").and.contain("mesh 10.86.0.0/16");
    expect(addressPlanProblems({ plan: undefined, configured, networks: [lan] })).to.deep.equal([]);
  });

  it("the config file accepts only plans that a genesis record can hold", () => {
    const candidates = ["mesh", "services", "pods"].flatMap((name) =>
      ["11.0.0.0", "11.0.16.0", "10.0.0.0", "10.112.0.0"].flatMap((address) =>
        Array.from({ length: 33 }, (_, prefix) => ({ ...plan, [name]: `${address}/${prefix}` })),
      ),
    );
    const accepted = candidates.filter((addressPlan) => ClusterConfigFile.safeParse({ addressPlan }).success);
    expect(accepted).to.not.be.empty;
    expect(accepted.filter((one) => !AddressPlan.safeParse(one).success)).to.deep.equal([]);
  });
});
