import { SlurmClusterSpecSchema, type SlurmConfig } from "@cluster-os/api";
import { Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import { withArchitectures } from "../src/architectures.ts";
import type { SlurmNode } from "../src/nodes.ts";
import { LOAN_SCRIPT } from "../src/pool/commands.ts";
import { renderConfig } from "../src/render.ts";
import { withSubmissions } from "../src/submissions/config.ts";
import { node } from "./fixtures.ts";
import { runBefore } from "./queue.ts";

const SPEC = SlurmClusterSpecSchema.parse({
  partitions: [{ name: "all" }, { name: "arm", nodes: ["a1", "a2"] }],
});
const [OLD, X86, ARM] = [
  node("x1"),
  node("x2", { architecture: "amd64" }),
  node("a1", { architecture: "arm64" }),
];

const plain = (nodes: readonly SlurmNode[]): SlurmConfig =>
  withSubmissions(renderConfig("default", SPEC, nodes), "Fast", Timeouts.DEFAULT);
const configOf = (submitting: readonly SlurmNode[], computing = submitting): SlurmConfig =>
  withArchitectures(plain(submitting), SPEC, { submitting, computing });

describe("architectures", () => {
  it("are features of all nodes, also of those that report none", () => {
    const { nodes } = configOf([OLD, X86, ARM]);
    expect(["x1", "x2", "a1"].map((name) => nodes[name]?.features)).to.deep.equal([
      ["x86_64"],
      ["x86_64"],
      ["aarch64", "partition_arm"],
    ]);
  });

  it("change no file in a cluster that has only one", () => {
    for (const nodes of [[OLD, X86], [ARM], []]) expect(configOf(nodes)).to.deep.equal(plain(nodes));
  });

  it("cause no reload when a further node joins", () => {
    expect(configOf([OLD, X86, ARM, { ...ARM, name: "a2" }]).hash).to.equal(configOf([OLD, ARM]).hash);
  });
});

/** x2 and a1 have the feature red, and x3 and a2 the feature blue. The commands run on x86_64, unless they set MACHINE. */
const CASES: readonly (readonly [command: string, output: string | RegExp])[] = [
  ["features --wrap=true", "x86_64"],
  ["MACHINE=aarch64 features --wrap=true", "aarch64"],
  ["MACHINE=aarch64 nodes -N2", "a1 a2"],
  ["nodes -N4", /not available/],
  ["features -C aarch64 --wrap=true", "aarch64"],
  ["SBATCH_CONSTRAINT=aarch64 features --wrap=true", "aarch64"],
  ["nodes -N5 -C 'x86_64|aarch64'", "a1 a2 x1 x2 x3"],
  ["features $(script '#SBATCH -C aarch64')", "aarch64"],
  ["features $(script '#SBATCH -C red')", "red&x86_64"],
  [
    "features $(script '#SBATCH -n1' '#SBATCH hetjob' '#SBATCH -C aarch64' '#SBATCH hetjob' '#SBATCH -n1')",
    "x86_64 aarch64 x86_64",
  ],
  ["MACHINE=aarch64 nodes -C red", "a1"],
  ["nodes -N2 -C 'red|blue'", "x2 x3"],
  ["nodes -N3 -C 'red|blue'", /not available/],
  ["MACHINE=aarch64 nodes -N2 -C '(red|blue)'", "a1 a2"],
  ["MACHINE=aarch64 nodes -C '[red|blue]'", /^a[12]$/],
  ["nodes -N2 -C '[red|blue]'", /not available/],
  ["nodes -N3 -C 'red*1'", "x1 x2 x3"],
  ["MACHINE=aarch64 nodes -N2 -C '[red*1&blue*1]'", "a1 a2"],
  ["nodes -N2 -C 'red*1' -x x1", "x2 x3"],
  [
    "scontrol show job $(sbatch --parsable -H --prefer=red --wrap=true) | grep -o 'Prefer=\\S*'",
    "Prefer=red&x86_64",
  ],
  ["nodes -w a1", "a1"],
  ["features -w 'x1,a[1-2]' --wrap=true", "(null)"],
  ["features -w 'x[1-2]' -N3 --wrap=true", "x86_64"],
  ["printf 'a1 # one\\na2\\n' >hosts; nodes -F hosts; nodes -w ./hosts", "a1 a2\na1 a2"],
  ["nodes -w \"a1';touch oops;'\" >/dev/null; ls oops", /No such file/],
  ["nodes -N2 -p arm", "a1 a2"],
  ["features --reservation=arm --wrap=true", "(null)"],
  ["MACHINE=aarch64 features --reservation=arm --wrap=true", "aarch64"],
  ["features --reservation=mixed --wrap=true", "x86_64"],
  ["features --reservation=arm,mixed --wrap=true", "x86_64"],
  ["features -p arm,all --wrap=true", "x86_64"],
  [`features --wrap='${LOAN_SCRIPT}'`, "(null)"],
  ['srun --quiet --mem=10M -w x1 sh -c "$own"', "x86_64"],
  ['salloc --quiet --mem=10M -w x1 sh -c "$own; MACHINE=aarch64 srun echo step"', "x86_64\nstep"],
  [
    "srun --quiet -C aarch64 --mem=10M printenv SLURMD_NODENAME : --mem=10M printenv SLURMD_NODENAME | sort",
    /^a\d\nx\d$/,
  ],
  ["MACHINE=aarch64 srun --quiet --mem=10M -C 'red|blue' printenv SLURMD_NODENAME", /^a\d$/],
  ["echo '@yearly true' | scrontab - && squeue --noheader --format=%f --name=true", "x86_64"],
  [
    "MACHINE=riscv64 sbatch --wrap=true",
    /^sbatch: error: this node is riscv64, but the partition all has no compute node of that architecture. Add -C \w+ if/,
  ],
];

describe("the default architecture, with SLURM's daemons", () => {
  const seen = runBefore("architectures.sh", {
    first: configOf([OLD, X86, ARM]).files,
    cases: { list: CASES.map(([command]) => `${command}\n`).join("") },
  });

  for (const [index, [command, expected]] of CASES.entries())
    it(command, async () => {
      const output = await seen(String(index + 1));
      if (typeof expected === "string") expect(output).to.equal(expected);
      else expect(output).to.match(expected);
    });
});
