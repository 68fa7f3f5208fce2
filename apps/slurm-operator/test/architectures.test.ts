import type { SlurmNode } from "@cluster-os/slurm";
import { expect } from "chai";
import { planArchitectures } from "../src/plan/architectures.ts";
import { nodeInfo } from "./fixtures.ts";

describe("planArchitectures", () => {
  it("counts nodes that are down as compute nodes, but not those that never run jobs", () => {
    const infos = [
      nodeInfo("down", {}, { isReady: false }),
      nodeInfo("login", {}, { excludesWorkerRole: true }),
      nodeInfo("gone", {}, { isGone: true }),
      nodeInfo("pods-only", {}, { slurm: undefined }),
    ];
    const nodes = infos.map(({ name }): SlurmNode => ({ name, labels: {}, cpus: 1, memoryMib: 1, gpus: [] }));
    const { submitting, computing } = planArchitectures(nodes, infos);
    expect(submitting.map(({ name }) => name)).to.deep.equal(["down", "login"]);
    expect(computing.map(({ name }) => name)).to.deep.equal(["down"]);
  });
});
