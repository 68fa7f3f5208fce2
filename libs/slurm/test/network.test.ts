import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { renderConfig } from "@cluster-os/slurm";
import { expect } from "chai";
import { execa } from "execa";
import { node } from "./fixtures.ts";
import { findTree } from "./tree.ts";

const STAGE = join(import.meta.dirname, "../../../tools/deb/network-defaults.ts");

describe("real SLURM and Open MPI on two nodes whose LAN rejects TCP", function () {
  this.timeout(600_000);
  let directory: string | undefined;

  before(async function () {
    const found = await findTree();
    if ("missing" in found) {
      console.log(`      skipped: ${found.missing}`);
      return this.skip();
    }
    directory = await mkdtemp(join(tmpdir(), "slurm-network-"));
    await mkdir(join(directory, "first"));
    const nodes = ["n-a", "n-b"].map((name) => node(name, { cpus: 2, memoryMib: 1000 }));
    for (const [name, text] of Object.entries(renderConfig("default", {}, nodes).files))
      await writeFile(join(directory, "first", name), text);
    await execa(process.execPath, [STAGE, join(directory, "package")]);
    await execa(join(import.meta.dirname, "network.sh"), [found.tree, directory]);
  });

  after(() => directory && rm(directory, { recursive: true, force: true }));

  const result = (name: string) => readFile(join(directory ?? "", "seen", name), "utf8");
  const table = [
    ["a node without the plugin runs jobs without a warning", "without-plugin", ""],
    [
      "a job survives the restart of slurmd with an explicit name",
      "survivor",
      "survived\nJobState=COMPLETED\n",
    ],
    ["another host name adds no node", "nodes", "n-a\nn-b\n"],
    ["a node with another host name takes jobs", "renamed", "n-b\n"],
    ["MPI works under srun", "srun", "sum 16\n"],
    ["MPI works under mpirun in a batch job", "mpirun", "sum 4\n"],
    ["MPI works over UCX", "ucx", "sum 4\n"],
    ["a job with --export=NONE has the defaults", "export-none", "cos0\n"],
    ["a login shell has the defaults, and runs MPI on one node", "login", "cos0\nsum 4\n"],
    ["the user's value wins", "own-value", "eth0\n"],
    ["the user's exclude list replaces an inherited default", "own-exclude", "sum 4\n"],
    ["so does one in the user's parameter file", "own-file", "sum 4\n"],
    ["an SSH command has the defaults, and mpirun works over SSH", "ssh", "cos0\nsum 4\n"],
    ["Direct uses the LAN, whose interfaces have different names", "direct", "sum 4\nLAN\nsum 4\nLAN\n"],
    ["Direct works over UCX", "direct-ucx", "sum 4\nLAN\n"],
    ["a job can choose the mesh despite Direct", "direct-declined", "sum 4\nmesh\n"],
    ["the plugin runs its program as the job's user", "user", "65534:65534\n"],
  ] as const;
  for (const [title, name, output] of table)
    it(title, async () => expect(await result(name)).to.equal(`${output}exit 0\n`));

  it("MPI fails without the defaults", async () => {
    expect(await result("no-defaults")).to.include("Unable to connect to the peer 10.99.0.");
  });

  it("a task runs although the defaults cannot be determined", async () => {
    expect(await result("broken"))
      .to.match(/^ran$/m)
      .and.include("Reinstall cluster-os-slurm")
      .and.include("exit 0");
  });
});
