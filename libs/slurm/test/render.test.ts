import { slurmNodeOf, ConfigurationError, memoryPerCpu, renderConfig, shareOf } from "@cluster-os/slurm";
import { INVALID_SPECS } from "@cluster-os/api/testing";
import { Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import * as fc from "fast-check";
import { MIXED, node, RICH, THREE } from "./fixtures.ts";
import { expectGolden } from "./golden.ts";

/** Concatenates all files into one readable text. */
function asText({ files, nodes }: ReturnType<typeof renderConfig>): string {
  const parts = Object.entries(files).map(([name, text]) => `--- ${name}\n${text}`);
  return [...parts, `--- nodes\n${JSON.stringify(nodes, undefined, 2)}\n`].join("");
}

/** Returns the name of every parameter that SLURM would read, at any position in a line. */
function words(text: string): readonly string[] {
  return text
    .split("\n")
    .filter((line) => !line.startsWith("#"))
    .flatMap((line) => line.split(/\s+/))
    .filter((word) => word !== "")
    .map((word) => word.split("=")[0] ?? "");
}

describe("renderConfig", () => {
  it("renders the default spec for three nodes", () => {
    expectGolden("default.txt", asText(renderConfig("default", undefined, THREE)));
  });

  it("renders a full spec for mixed nodes", () => {
    expectGolden("rich.txt", asText(renderConfig("default", RICH, MIXED)));
  });

  it("scales SLURM's timeouts, unless the spec sets them", () => {
    const spec = { extraConfiguration: [{ name: "TCPTimeout", value: "7" }] };
    const { files } = renderConfig("default", spec, THREE, undefined, new Timeouts(20));
    expect(files["slurm.conf"]?.match(/^(BatchStart|Message|TCP)Timeout=.*/gm)).to.deep.equal([
      "BatchStartTimeout=200",
      "MessageTimeout=100",
      "TCPTimeout=7",
    ]);
  });

  it("enables GPU detection with NVML", () => {
    const { files } = renderConfig("default", { gpuDetection: "NVML" }, MIXED);
    expect(files["gres.conf"]?.split("\n").slice(1, -1)).to.deep.equal([
      "NodeName=n-gpu AutoDetect=nvml Name=gpu File=/dev/nvidia0",
      "NodeName=n-gpu AutoDetect=nvml Name=gpu File=/dev/nvidia1",
    ]);
  });

  for (const [gpuPercent, gres] of [
    [100, "gpu:2"],
    [51, "gpu:2"],
    [50, "gpu:1"],
    [1, "gpu:1"],
    [0, undefined],
  ] as const)
    it(`gives jobs ${gres ?? "none"} of two GPUs at ${gpuPercent} %`, () => {
      const { files, nodes } = renderConfig("default", { resources: { gpuPercent } }, MIXED);
      expect(nodes["n-gpu"]?.gres).to.equal(gres);
      expect(files["gres.conf"]?.match(/File=/g)?.length).to.equal(gres && Number(gres.slice(-1)));
    });

  it("includes only nodes with the labels", () => {
    const { nodes } = renderConfig("default", { nodeLabels: { rack: "7" } }, MIXED);
    expect(Object.keys(nodes)).to.deep.equal(["n-big", "n-gpu"]);
  });

  it("changes the hash for a new GPU, but not for a new node", () => {
    const hash = (...more: Parameters<typeof node>[]) =>
      renderConfig("default", {}, [...THREE, ...more.map((one) => node(...one))]).hash;
    expect(hash(["n-d"])).to.equal(hash());
    const gpus = [{ address: "0000:01:00.0", file: "/dev/dri/renderD128" }];
    expect(hash(["n-d", { gpus }])).not.to.equal(hash());
  });

  it("does not depend on the order of the nodes", async () => {
    const expected = renderConfig("default", RICH, MIXED);
    await fc.assert(
      fc.property(fc.shuffledSubarray([...MIXED], { minLength: MIXED.length }), (nodes) => {
        expect(renderConfig("default", RICH, nodes)).to.deep.equal(expected);
      }),
      { numRuns: 30, seed: 7 },
    );
  });

  for (const { name, spec } of INVALID_SPECS) {
    it(`rejects ${name}, as the API server does`, () => {
      expect(() => renderConfig("default", spec, THREE)).to.throw(ConfigurationError, /^spec\./);
    });
  }

  it("rejects a node name that is not a single word", () => {
    expect(() => renderConfig("default", {}, [node("n-a State=DOWN")])).to.throw(
      ConfigurationError,
      "a node name must",
    );
  });

  /** Each function puts a text into one user-controlled field. */
  const fields: readonly ((text: string) => Record<string, unknown>)[] = [
    (clusterName) => ({ clusterName }),
    (name) => ({ partitions: [{ name }] }),
    (maxTime) => ({ partitions: [{ name: "p", maxTime }] }),
    (defaultTime) => ({ partitions: [{ name: "p", defaultTime }] }),
    (one) => ({ partitions: [{ name: "p", nodes: [one] }] }),
    (label) => ({ partitions: [{ name: "p", nodeLabels: { rack: label } }] }),
    (host) => ({ database: { host } }),
    (label) => ({ topology: { label } }),
    (name) => ({ extraConfiguration: [{ name, value: "1" }] }),
    (value) => ({ extraConfiguration: [{ name: "KillWait", value }] }),
    (auth) => ({ auth }),
  ];
  const nasty = fc.oneof(
    fc.string({ maxLength: 40 }),
    fc.string({ unit: "binary", maxLength: 20 }),
    fc
      .array(
        fc.constantFrom(
          "a",
          "\n",
          "\r",
          "\\",
          "#",
          " ",
          "=",
          '"',
          "Include",
          "SlurmUser=root",
          "<%",
          "\u2028",
          "\0",
          "\t",
        ),
        { maxLength: 6 },
      )
      .map((parts) => parts.join("")),
  );
  const usual = new Set(
    [renderConfig("default", RICH, MIXED), renderConfig("default", {}, THREE)].flatMap(({ files }) =>
      words(files["slurm.conf"] ?? ""),
    ),
  );
  it("lets no user text start a parameter, a line or a comment", async () => {
    await fc.assert(
      fc.property(fc.nat(fields.length - 1), nasty, (index, text) => {
        const spec = fields[index]?.(text) ?? {};
        const labelled = [node("n-a", { labels: { rack: text } }), node("n-b")];
        let files: Readonly<Record<string, string>>;
        try {
          ({ files } = renderConfig("default", spec, labelled));
        } catch (error) {
          expect(error).to.be.instanceOf(ConfigurationError);
          return;
        }
        const configured = spec["extraConfiguration"] as readonly { name: string }[] | undefined;
        const unknown = words(files["slurm.conf"] ?? "").filter(
          (word) => !usual.has(word) && word !== configured?.[0]?.name,
        );
        expect(unknown).to.deep.equal([]);
        expect(files["slurm.conf"]).not.to.match(/[^\x20-\x7e\n]/);
        for (const line of (files["topology.conf"] ?? "").split("\n").slice(1))
          expect(line).to.match(/^$|^SwitchName=[A-Za-z0-9_.-]+ (Nodes|Switches)=[A-Za-z0-9_.,-]+$/);
      }),
      { numRuns: 1000, seed: 11 },
    );
  });

  it("renders switch names as single words for any label value", async () => {
    await fc.assert(
      fc.property(nasty, (text) => {
        const { files } = renderConfig("default", { topology: { label: "rack" } }, [
          node("n-a", { labels: { rack: text } }),
          node("n-b"),
        ]);
        for (const line of (files["topology.conf"] ?? "").split("\n").slice(1))
          expect(line).to.match(/^$|^SwitchName=[A-Za-z0-9_.-]+ (Nodes|Switches)=[A-Za-z0-9_.,-]+$/);
      }),
      { numRuns: 500, seed: 13 },
    );
  });
});

describe("shareOf", () => {
  it("divides a node exactly, and leaves something to both jobs and pods", async () => {
    const percent = fc.integer({ min: 1, max: 100 });
    await fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 512 }),
        fc.integer({ min: 1, max: 4e6 }),
        percent,
        percent,
        (cpus, memoryMib, cpuPercent, memoryPercent) => {
          const { jobs, pods } = shareOf({ cpus, memoryMib }, { cpuPercent, memoryPercent });
          expect(jobs.cpus + pods.cpus).to.equal(cpus);
          expect(jobs.memoryMib + pods.memoryMib).to.equal(memoryMib);
          expect(Math.min(jobs.cpus, jobs.memoryMib)).to.be.at.least(1);
          if (cpus > 1) expect(pods.cpus).to.be.at.least(1);
          if (memoryMib > 1)
            expect(pods.memoryMib).to.be.at.least(Math.min(2048, Math.floor(0.75 * memoryMib)));
        },
      ),
    );
  });
});

describe("shareOf: what pods keep", () => {
  // [CPUs, MiB] of the node, the percentage of both, [CPUs, MiB] of the jobs
  const cases = [
    [[64, 262_144], 75, [48, 196_608]],
    [[2, 24_000], 75, [1, 18_000]],
    [[4, 8192], 95, [3, 6144]],
    [[4, 4096], 75, [3, 2048]],
    [[2, 2048], 75, [1, 512]],
    [[1, 1024], 75, [1, 256]],
  ] as const;
  for (const [[cpus, memoryMib], percent, expected] of cases)
    it(`gives jobs ${expected.join(" CPUs and ")} MiB of ${cpus} and ${memoryMib} at ${percent} %`, () => {
      const { jobs } = shareOf({ cpus, memoryMib }, { cpuPercent: percent, memoryPercent: percent });
      expect([jobs.cpus, jobs.memoryMib]).to.deep.equal(expected);
    });
});

describe("the default memory of jobs", () => {
  const memoryOf = (spec: object, nodes = MIXED): readonly string[] =>
    (renderConfig("default", spec, nodes).files["slurm.conf"] ?? "")
      .split("\n")
      .filter((line) => line.startsWith("DefMem"));

  it("fits jobs on all CPUs of any node, and wastes at most an eighth", async () => {
    const share = fc.record({
      cpus: fc.integer({ min: 1, max: 512 }),
      memoryMib: fc.integer({ min: 1, max: 4e6 }),
    });
    await fc.assert(
      fc.property(fc.array(share, { minLength: 1, maxLength: 9 }), (shares) => {
        const each = memoryPerCpu(shares) ?? 0;
        const most = Math.min(...shares.map(({ cpus, memoryMib }) => Math.max(1, memoryMib / cpus)));
        expect(each).to.be.at.least(1).and.at.most(most);
        expect(each).to.be.above(Math.floor(most) * 0.875 - 1);
      }),
    );
  });

  it("is the same for nodes that differ slightly", () => {
    const nodes = [64_319, 64_301, 64_322].map((memoryMib, index) =>
      node(`n-${index}`, { cpus: 16, memoryMib }),
    );
    expect(memoryOf({}, nodes)).to.deep.equal(memoryOf({}, nodes.slice(0, 1)));
  });

  it("follows the site's setting per CPU or per node, and is unset without nodes", () => {
    for (const name of ["DefMemPerCPU", "DefMemPerNode"])
      expect(memoryOf({ extraConfiguration: [{ name, value: "100" }] })).to.deep.equal([`${name}=100`]);
    expect(memoryOf({}, [])).to.deep.equal([]);
  });
});

describe("slurmNodeOf", () => {
  const object = { apiVersion: "", kind: "ClusterNode", metadata: { name: "n-a" } } as const;
  const cases = [
    ["64319Mi", 64_319],
    ["2Gi", 2048],
    ["1048576Ki", 1024],
    ["1073741824", 1024],
  ] as const;
  for (const [memory, memoryMib] of cases) {
    it(`${memory} of memory is ${memoryMib} MiB`, () => {
      const status = { capabilities: { cpu: 2, memory, gpus: 0 } };
      expect(slurmNodeOf({ ...object, status })?.memoryMib).to.equal(memoryMib);
    });
  }
  it("drops a GPU device path that could inject configuration", () => {
    const filesOf = (file: string) => {
      const gpu = { address: "0000:01:00.0", vendor: "NVIDIA", device: "0x2330", file } as const;
      const status = { capabilities: { cpu: 2, memory: "2Gi", gpus: 1, gpuDevices: [gpu] } };
      return slurmNodeOf({ ...object, status })?.gpus.flatMap((one) => one.file ?? []);
    };
    expect(filesOf("/dev/nvidia3")).to.deep.equal(["/dev/nvidia3"]);
    for (const wrong of ["/dev/nvidia0\nInclude /tmp/x", "/dev/nvidia0 Count=99", "/dev/sda", ""])
      expect(filesOf(wrong), wrong).to.deep.equal([]);
  });

  it("returns undefined for a node that has not reported", () => {
    expect(slurmNodeOf(object)).to.equal(undefined);
  });
});
