/** The example in docs/examples/pytorch on three nodes. The first run downloads about 300 MB for the lab's mirror. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { buildCondaMirror, CONDA_MIRROR, quoteForShell } from "@cluster-os/lab";
import { expect } from "chai";
import { waitForVersion } from "../../support/environments.ts";
import { addHubUser, reachHub } from "../../support/jupyter.ts";
import { MINUTE_MS, scenario } from "../../support/scenario.ts";
import { uniqueName } from "../../support/users.ts";
import { ENVIRONMENT_NODES, EnvironmentsCluster } from "./cluster.ts";
import { applyEnvironment } from "./tiny-environment.ts";

const REPOSITORY = join(import.meta.dirname, "../../..");
const EXAMPLE = join(REPOSITORY, "docs/examples/pytorch");

const cluster = scenario(
  { ...ENVIRONMENT_NODES, minutes: 30, diskGib: 22, group: "long" },
  EnvironmentsCluster,
);

describe("PyTorch and mpi4py from a software environment", function () {
  this.timeout(40 * MINUTE_MS);
  cluster.addHooks();

  before("the environment is built", async () => {
    const file = join(EXAMPLE, "environment.yml");
    await cluster.lab.router().serve(CONDA_MIRROR, await buildCondaMirror(REPOSITORY, [file]));
    await applyEnvironment("pytorch", await readFile(file, "utf8"));
    await waitForVersion("pytorch", 30 * MINUTE_MS);
  });

  it("trains one model on three nodes", async () => {
    for (const file of ["train.py", "train.sbatch"])
      await cluster.shell(`cat >${file} <<<${quoteForShell([await readFile(join(EXAMPLE, file), "utf8")])}`);
    const sbatch = "sbatch --wait --time=10 --output=train.out train.sbatch";
    const output = await cluster.shell(`${sbatch} || { cat train.out >&2; exit 1; }; cat train.out`);
    console.log(output);
    expect(output).not.to.include("component was not found");
    const ranks = [...output.matchAll(/^rank \d on (\S+): weights (.+)$/gm)];
    expect(new Set(ranks.map(([, node]) => node)), "nodes").to.have.length(3);
    expect(new Set(ranks.map(([, , weights]) => weights)), "different models").to.have.length(1);
    const [, first, last] = /^loss (\S+) -> (\S+)$/m.exec(output) ?? [];
    expect(Number(last)).to.be.below(Number(first) / 10);
  });

  for (const profile of ["pod", "slurm"]) {
    it(`is a kernel under the profile ${profile}`, async () => {
      const hub = await reachHub(cluster.lab, cluster.login, 9 * MINUTE_MS);
      const user = await addHubUser(hub, uniqueName(profile));
      try {
        await user.start(profile);
        const cell = "import torch; print(torch.arange(5).sum().item())";
        expect(await user.runCell(cell, "pytorch")).to.equal("10\n");
      } finally {
        await user.stop();
      }
    });
  }
});
