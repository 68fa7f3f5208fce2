import { renderConfig, sharingOf, type SlurmNode } from "@cluster-os/slurm";
import { expect } from "chai";
import * as fc from "fast-check";
import { node } from "../fixtures.ts";

const render = (change: Partial<SlurmNode>, spec = {}) =>
  renderConfig("default", { sharing: "Pool", jobConfinement: "Enabled", ...spec }, [node("n", change)]);
const settings = (change: Partial<SlurmNode>, spec = {}) => render(change, spec).nodes["n"]!;

describe("a node in the pool", () => {
  it("gives jobs every core, and each CPU its share of the memory", () => {
    const hardware = { cpus: 8, topology: { sockets: 1, cores: 4 }, memoryMib: 24_100 };
    expect(settings(hardware)).to.deep.include({
      cpus: 8,
      memoryMib: 21_540,
      cores: { sockets: 1, perSocket: 4, threads: 2, withheld: 0 },
    });
    expect(render(hardware).files["slurm.conf"]).to.contain("DefMemPerCPU=2560\n");
  });

  it("reserves nothing for the roles that it may not have", () => {
    expect(8192 - settings({ avoidsControlPlane: true, avoidsStorage: true }).memoryMib).to.equal(1476);
  });

  it("reserves memory for storage's caches above 8 GiB, also in a fixed split", () => {
    const cost = (change: Partial<SlurmNode>, sharing = "Pool") => {
      const [before, after] = [{}, { storageCaches: "Scaled" }].map((spec) =>
        settings(change, { sharing, ...spec }),
      );
      const hostMib = ({ reserved, memoryMib }: typeof before & object) => reserved!.memoryMib - memoryMib;
      return hostMib(after!) - hostMib(before!);
    };
    for (const sharing of ["Pool", "Fixed"])
      expect(
        [8, 16, 512].map((gib) => cost({ memoryMib: gib * 1024, avoidsControlPlane: true }, sharing)),
      ).to.deep.equal([0, 512, 4096]);
    expect(cost({ memoryMib: 65_536, avoidsStorage: true, avoidsControlPlane: true })).to.equal(0);
    expect(cost({ memoryMib: 16_384, avoidsStorage: true }), "for backups").to.equal(256);
  });

  it("accounts for every MiB once", async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1024, max: 4_000_000 }), (total) => {
        const { memoryMib, pool } = settings({ memoryMib: total });
        expect(memoryMib + pool!.allowanceMib + pool!.hostMib + 100).to.equal(total);
        expect(pool!.allowanceMib).to.be.at.least(640);
      }),
    );
  });

  it("keeps the fixed split with a percentage, or if every partition is exclusive", () => {
    const partitions = [{ name: "all", exclusive: true }];
    for (const spec of [
      { resources: { cpuPercent: 50 } },
      { resources: { memoryPercent: 50 } },
      { partitions },
    ])
      expect(settings({}, spec)).to.deep.equal(settings({}, { ...spec, sharing: "Fixed" }));
  });

  it("queues loans in an open partition that contains it", () => {
    const partitions = [
      { name: "other", nodes: ["m"] },
      { name: "closed", state: "Down" },
      { name: "open", maxTime: "60" },
    ];
    expect(settings({}, { partitions }).pool).to.include({ partition: "open", maxTime: "60" });
  });

  it("publishes the mode in the configuration", () => {
    for (const sharing of ["Pool", "Fixed"])
      expect(sharingOf(render({}, { sharing }).files)).to.equal(sharing);
  });
});
