import { expect } from "chai";
import { chooseDistribution, type DistributionName } from "../src/plan/choice.ts";

describe("chooseDistribution", () => {
  const cases: readonly {
    readonly name: string;
    readonly wanted?: DistributionName;
    readonly installed: readonly DistributionName[];
    readonly expected: string;
  }[] = [
    { name: "chooses the installed one", installed: ["k3s"], expected: "k3s" },
    { name: "prefers kubeadm if both are installed", installed: ["k3s", "kubeadm"], expected: "kubeadm" },
    { name: "defaults to kubeadm if none is installed", installed: [], expected: "kubeadm" },
    { name: "chooses the configured one", wanted: "k3s", installed: ["k3s", "kubeadm"], expected: "k3s" },
  ];
  for (const { name, wanted, installed, expected } of cases)
    it(name, () => expect(chooseDistribution(wanted, new Set(installed))).to.equal(expected));

  it("throws if the configured one is not installed, and names its package", () => {
    expect(() => chooseDistribution("k3s", new Set<DistributionName>(["kubeadm"]))).to.throw(
      "install the package cluster-os-k3s",
    );
  });
});
