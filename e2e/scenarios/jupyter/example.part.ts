import { expect } from "chai";
import type { JupyterCluster } from "./cluster.ts";

/** Runs the code cells of the copy in the user's home. */
export const RUN_EXAMPLE = `import json
for cell in json.load(open("examples/cluster.ipynb"))["cells"]:
    if cell["cell_type"] == "code":
        exec("".join(cell["source"]))`;

/** Runs the shell of a notebook's terminal, with the environment that the server gives it. */
const TERMINAL = `import subprocess
from cluster_os_hub.launcher import terminal_command
line = "squeue --me --noheader --format=%j; srun --mem=50 id --user --name"
print(subprocess.run(terminal_command(True, False, 1), input=line, capture_output=True, text=True).stdout)`;

export function example(cluster: JupyterCluster): void {
  it("the example notebook runs a multiprocessing map and an MPI job, and squeue and srun work", async () => {
    const user = await cluster.newUser("example");
    await user.start("slurm");
    const output = await user.runCell(RUN_EXAMPLE);
    expect(output).to.include("9592 primes below 100,000");
    const free = Number(/(\d+) of 3 nodes have a free CPU/.exec(output)?.[1]);
    // The notebook may fill its own node.
    expect(free).to.be.within(2, 3);
    expect(output).to.match(new RegExp(`pi is 3\\.14159\\d+, computed by ${free} rank`));
    expect((await user.runCell(TERMINAL)).split("\n")).to.include.members(["jupyter", user.name]);
  });
}
