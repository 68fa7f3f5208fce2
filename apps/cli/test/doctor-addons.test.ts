import { INGRESSES_SERVED_CONDITION, POLICIES_ENFORCED_CONDITION } from "@cluster-os/api";
import { expect } from "chai";
import { ingressProblems } from "../src/cluster/ingress.ts";
import { adviseAddons, checkIngresses, checkNetworkPolicies } from "../src/doctor/checks/addons.ts";

describe("doctor, on load balancers and network policies", () => {
  it("offers only the settings that have not been chosen", () => {
    const advice = (spec: unknown) => adviseAddons({ configuration: { spec } }).map(({ kind }) => kind);
    expect(advice({})).to.deep.equal(["ingress-off", "load-balancers-off", "network-policies-off"]);
    expect(
      advice({ ingress: "Disabled", loadBalancers: "Disabled", networkPolicies: "Enabled" }),
    ).to.deep.equal([]);
    expect(adviseAddons({})).to.deep.equal([]);
  });

  it("reports Ingresses that are not served, as status does", () => {
    const kinds = (reason: string): string[] => {
      const times = { observedGeneration: 1, lastTransitionTime: new Date(0).toISOString() };
      const condition = {
        type: INGRESSES_SERVED_CONDITION,
        status: "False",
        reason,
        message: "why",
        ...times,
      } as const;
      const configuration = { status: { conditions: [condition] } };
      return [...ingressProblems(configuration), ...checkIngresses({ configuration })].map(
        ({ kind }) => kind,
      );
    };
    expect(kinds("Unavailable")).to.deep.equal(["ingress-unavailable", "ingress-not-served"]);
    expect(kinds("Rejected")).to.deep.equal(["ingress-rejected", "ingress-not-served"]);
    expect(kinds("Disabled")).to.deep.equal([]);
  });

  it("reports a policy controller that stays unavailable", () => {
    const after = (minutes: number, reason: string) => {
      const condition = {
        type: POLICIES_ENFORCED_CONDITION,
        status: "False",
        reason,
        message: "on 2 of 3 nodes",
        observedGeneration: 1,
        lastTransitionTime: new Date(0).toISOString(),
      } as const;
      const configuration = { status: { conditions: [condition] } };
      return checkNetworkPolicies({ configuration, nowMs: minutes * 60_000 }).map(({ kind }) => kind);
    };
    expect(after(6, "ControllerUnavailable")).to.deep.equal(["network-policies-not-enforced"]);
    expect(after(1, "ControllerUnavailable")).to.deep.equal([]);
    expect(after(6, "Disabled")).to.deep.equal([]);
  });
});
