import { slurmConfigObject } from "@cluster-os/api";
import { renderConfig } from "@cluster-os/slurm";
import { expect } from "chai";
import { jobGpusOf } from "../../src/roles/slurm/job-gpus.ts";

describe("the GPUs that the device plugin must leave to jobs", () => {
  const gpus = ["0", "1"].map((address) => ({
    address,
    vendor: "NVIDIA" as const,
    file: `/dev/nvidia${address}`,
  }));
  const spec = { jobConfinement: "Enabled", resources: { gpuPercent: 50 } };
  const nodes = [{ name: "n-ab", labels: {}, cpus: 4, memoryMib: 8192, gpus }];
  const config = slurmConfigObject("default", renderConfig("default", spec, nodes));

  it("are those that SLURM offers", () =>
    expect(jobGpusOf({ config }, "n-ab")).to.deep.equal(["/dev/nvidia0"]));

  it("are unknown until the node's GPUs are configured", () =>
    expect(jobGpusOf({ config }, "n-a")).to.equal(undefined));
});
