import { compareVersions } from "@cluster-os/kubernetes";
import { expect } from "chai";
import * as fc from "fast-check";
import {
  etcdProblem,
  upgradePath,
  versionForOlderWorkers,
} from "../../../src/upgrades/kubernetes/version-rules.ts";

describe("Kubernetes versions", () => {
  const version = fc
    .tuple(fc.integer({ min: 1, max: 2 }), fc.nat(40), fc.nat(20))
    .map((parts) => ({ parts, text: `v${parts.join(".")}` }));

  it("are ordered by their three numbers", async () => {
    await fc.assert(
      fc.property(version, version, (left, right) => {
        const at = [0, 1, 2].find((position) => left.parts[position] !== right.parts[position]);
        const expected = at === undefined ? 0 : Math.sign((left.parts[at] ?? 0) - (right.parts[at] ?? 0));
        expect(Math.sign(compareVersions(left.text, right.text))).to.equal(expected);
      }),
    );
  });

  it("treat an invalid version as the oldest, and ignore a pre-release suffix", () => {
    expect(compareVersions("", "v1.0.0")).to.be.below(0);
    expect(compareVersions("v1.34.3-rc.1", "v1.34.3")).to.equal(0);
  });

  it("order several k3s builds of one Kubernetes version", () => {
    expect(compareVersions("v1.34.3+k3s1", "v1.34.3+k3s2")).to.be.below(0);
    expect(compareVersions("v1.34.4+k3s1", "v1.34.3+k3s2")).to.be.above(0);
    expect(compareVersions("v1.34.3+k3s1", "v1.34.3+k3s1")).to.equal(0);
  });

  /** The first node is a server, and the others are workers. */
  const nodesWith = (versions: readonly string[]) =>
    versions.map((version, at) => ({
      name: `n-${at + 1}`,
      role: at === 0 ? ("server" as const) : ("worker" as const),
      version,
    }));

  for (const [wanted, present, via] of [
    ["v1.35.4", ["v1.34.4", "v1.34.4"], []],
    ["v1.34.5", ["v1.34.4"], []],
    ["v1.35.4", ["v1.34.4", "v1.35.4"], []],
    ["v1.35.4", ["v1.35.4"], []],
    ["v1.36.0", ["v1.35.4", "v1.34.4"], ["v1.35"]],
    ["v1.37.3", ["v1.34.4"], ["v1.35", "v1.36"]],
    ["v1.37.3", ["v1.36.8", "v1.34.4"], ["v1.36"]],
    ["v1.37.3", ["v1.37.3", "v1.34.4"], []],
  ] as const)
    it(`lead from ${present.join(" and ")} to ${wanted} via [${via.join(", ")}]`, () => {
      expect(upgradePath(wanted, nodesWith(present))).to.deep.equal({ via });
    });

  for (const [wanted, present, problem] of [
    ["v2.0.0", ["v1.35.4"], "cannot upgrade to another major version"],
    ["v1.34.3", ["v1.34.4"], "cannot be downgraded to v1.34.3"],
    ["1.35", ["v1.34.4"], '"1.35" is not a Kubernetes version'],
    ["v1.35.4", ["v1.34.4", ""], 'n-2 reports "", which is not a Kubernetes version'],
  ] as const)
    it(`do not lead from ${present.join(" and ")} to ${wanted}`, () => {
      expect(upgradePath(wanted, nodesWith(present)))
        .to.have.property("problem")
        .that.includes(problem);
    });

  it("lead on from a step that has started, even if a worker returns with an older one", () => {
    const nodes = nodesWith(["v1.35.12", "v1.34.4"]);
    expect(upgradePath("v1.37.3", nodes, "v1.36.8")).to.deep.equal({ via: ["v1.36"] });
  });

  it("need etcd 3.6.11 on every member from 1.37 on", () => {
    const members = (...versions: (string | undefined)[]) =>
      versions.map((version, at) => ({ name: `n-${at + 1}`, ...(version && { version }) }));
    expect(etcdProblem("v1.37.3", members("3.6.18", "3.6.8"))).to.match(/n-2 runs 3\.6\.8; .* of v1\.36$/);
    expect(etcdProblem("v1.37.3", members("3.6.11", "3.7.5", undefined))).to.equal(undefined);
    expect(etcdProblem("v1.36.8", members("3.6.4"))).to.equal(undefined);
  });

  it("show a worker that is older than servers of one version", () => {
    expect(versionForOlderWorkers(nodesWith(["v1.37.3", "v1.37.3", "v1.34.4"]))).to.equal("v1.37.3");
    expect(versionForOlderWorkers(nodesWith(["v1.34.4", "", "v1.35.4"]))).to.equal(undefined);
    const mixedServers = [...nodesWith(["v1.37.3", "v1.34.4"]), ...nodesWith(["v1.34.4"])];
    expect(versionForOlderWorkers(mixedServers)).to.equal(undefined);
  });
});
