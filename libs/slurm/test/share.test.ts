import { renderConfig, shareOf } from "@cluster-os/slurm";
import { expect } from "chai";
import * as fc from "fast-check";
import { node } from "./fixtures.ts";

/** The requests on a server: static pods, CoreDNS and three operators. The memory includes the eviction threshold. */
const OWN_PODS = { milliCpus: 650 + 50 + 3 * 20, memoryMib: 640 + 50 + 3 * 64 + 100 };

/** What users' pods can request on a server. */
function room(cpus: number, memoryMib: number) {
  const { reserved } = shareOf({ cpus, memoryMib }, {});
  return {
    milliCpus: cpus * 1000 - (reserved?.milliCpus ?? NaN) - OWN_PODS.milliCpus,
    memoryMib: memoryMib - (reserved?.memoryMib ?? NaN) - OWN_PODS.memoryMib,
  };
}

describe("the automatic split", () => {
  // CPUs and MiB of the node and of its jobs, then thousandths of a CPU and MiB that the kubelet withholds.
  const cases = [
    [1, 2048, 1, 512, 0, 512],
    [2, 4096, 1, 800, 400, 2272],
    [2, 24_576, 1, 16_560, 400, 18_032],
    [4, 7680, 2, 3136, 2400, 4608],
    [8, 16_384, 5, 10_416, 5400, 11_888],
    [64, 262_144, 47, 194_736, 47_400, 196_208],
  ] as const;
  for (const [cpus, memoryMib, jobCpus, jobMib, milliCpus, reservedMib] of cases)
    it(`gives jobs ${jobCpus} of ${cpus} CPUs and ${jobMib} of ${memoryMib} MiB`, () => {
      expect(shareOf({ cpus, memoryMib }, {})).to.deep.include({
        jobs: { cpus: jobCpus, memoryMib: jobMib },
        reserved: { milliCpus, memoryMib: reservedMib },
      });
    });

  it("leaves a server with two CPUs and 7 GiB, or more, room for a notebook and its hub", async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 2, max: 512 }),
        fc.integer({ min: 7168, max: 4e6 }),
        (cpus, memoryMib) => {
          expect(room(cpus, memoryMib).milliCpus).to.be.at.least(500 + 100);
          expect(room(cpus, memoryMib).memoryMib).to.be.at.least(1024 + 400);
        },
      ),
    );
  });

  it("fits the control plane on the smallest server, and never promises the jobs' memory to pods", async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 8 }),
        fc.integer({ min: 1700, max: 16_384 }),
        (cpus, memoryMib) => {
          const { jobs, reserved } = shareOf({ cpus, memoryMib }, {});
          expect(Math.min(...Object.values(room(cpus, memoryMib)))).to.be.at.least(0);
          expect(reserved?.memoryMib).to.be.at.least(jobs.memoryMib);
          if (cpus > 2) expect(reserved?.milliCpus).to.be.at.least(jobs.cpus * 1000);
        },
      ),
    );
  });

  it("keeps the settings of an upgraded cluster, which has both percentages stored", () => {
    const spec = { resources: { cpuPercent: 75, memoryPercent: 75 } };
    expect(renderConfig("default", spec, [node("n-a")]).nodes).to.deep.equal({
      "n-a": { cpus: 3, memoryMib: 6144, features: ["x86_64"] },
    });
  });

  it("takes one explicit percentage of the whole node, and divides the other resource itself", () => {
    expect(shareOf(node("n-a"), { memoryPercent: 50 })).to.deep.include({
      jobs: { cpus: 2, memoryMib: 4096 },
      reserved: { milliCpus: 2400, memoryMib: 4096 },
    });
    expect(shareOf(node("n-a"), { cpuPercent: 75 }).reserved).to.deep.equal({
      milliCpus: 3000,
      memoryMib: 5120,
    });
  });
});

describe("a cluster with shared storage", () => {
  const rendered = (hasStorage: boolean, spec = {}) =>
    renderConfig("default", spec, [node("n-a", { hasStorage })]);
  const timeouts = (hasStorage: boolean, spec = {}) =>
    rendered(hasStorage, spec).files["slurm.conf"]?.match(/^Unkillable.*/gm);

  it("gives jobs the same share", () => {
    expect(rendered(true).nodes).to.deep.equal(rendered(false).nodes);
  });

  it("waits for a job that is stuck in the file system, unless the site sets the timeout", () => {
    expect(timeouts(false)).to.equal(null);
    expect(timeouts(true)).to.deep.equal(["UnkillableStepTimeout=43200"]);
    const extraConfiguration = [{ name: "UnkillableStepTimeout", value: "90" }];
    expect(timeouts(true, { extraConfiguration })).to.deep.equal(["UnkillableStepTimeout=90"]);
  });
});
