import {
  clusterNodeObject,
  SOFTWARE_ENVIRONMENT_API_VERSION,
  type SoftwareEnvironmentObject,
} from "@cluster-os/api";
import { expect } from "chai";
import { trimEnvironment } from "../src/trim.ts";
import { environmentProblemOf, oldVersionsInUse } from "../src/plan/environments.ts";

const OLD = "1".repeat(16);
const SCIENCE: SoftwareEnvironmentObject = trimEnvironment({
  apiVersion: SOFTWARE_ENVIRONMENT_API_VERSION,
  kind: "SoftwareEnvironment",
  metadata: { name: "science" },
  spec: {},
  status: {
    versions: [{ id: OLD, digest: `sha256:${OLD.repeat(4)}`, sizeBytes: 1, hasKernel: true, state: "Old" }],
  },
});

const controller = (jobEnvironments: string[], isReady = true) => ({
  isReady,
  slurm: { controller: { epoch: 1, running: true, jobEnvironments } },
});
const node = (state: "Mounted" | "Failed") => ({
  ...clusterNodeObject("n-a"),
  status: { environments: { images: [{ id: OLD, state }] } },
});

describe("an old version of a software environment", () => {
  it("drains the nodes that lack it while a job uses it", () => {
    const used = oldVersionsInUse([controller([OLD])], [SCIENCE]);
    expect(environmentProblemOf(node("Failed"), [SCIENCE], used)).to.contain(OLD);
    expect(environmentProblemOf(node("Mounted"), [SCIENCE], used)).to.equal(undefined);
  });

  it("is not required if only a failed controller reports such a job", () => {
    expect(oldVersionsInUse([controller([]), controller([OLD], false)], [SCIENCE])).to.deep.equal([]);
  });

  it("is not required once the environment is deleted", () => {
    const metadata = { name: "science", deletionTimestamp: "2026-06-01T00:00:00Z" };
    expect(oldVersionsInUse([controller([OLD])], [{ ...SCIENCE, metadata }])).to.deep.equal([]);
  });
});

describe("a software environment in a cluster with two architectures", () => {
  const X86 = "2".repeat(16);
  const withArmVersion = (id: string | undefined) =>
    trimEnvironment({
      ...SCIENCE,
      status: {
        id: X86,
        architectures: [
          { architecture: "amd64", stage: "Ready", id: X86 },
          { architecture: "arm64", stage: "Failed", id },
        ],
      },
    });
  const capabilities = { architecture: "arm64", cpu: 1, memory: "1Gi", gpus: 0 } as const;
  const arm = (state: "Mounted" | "Failed") => ({
    ...node(state),
    status: { ...node(state).status, capabilities },
  });

  it("drains a node only for the version of its own architecture", () => {
    expect(environmentProblemOf(arm("Mounted"), [withArmVersion(OLD)], [])).to.equal(undefined);
    expect(environmentProblemOf(arm("Failed"), [withArmVersion(OLD)], [])).to.contain("science");
    expect(environmentProblemOf(node("Mounted"), [withArmVersion(OLD)], [])).to.contain("science");
    expect(oldVersionsInUse([controller([OLD])], [SCIENCE], "arm64")).to.deep.equal([]);
  });

  it("does not drain the nodes for which it has no version, unless they lack the package", () => {
    const environments = [withArmVersion(undefined)];
    expect(environmentProblemOf(arm("Failed"), environments, [])).to.equal(undefined);
    expect(environmentProblemOf({ ...arm("Failed"), status: { capabilities } }, environments, [])).to.contain(
      "needs the package",
    );
  });
});
