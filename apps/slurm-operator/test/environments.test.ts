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
