import { environmentPrefix } from "@cluster-os/api";
import { expect } from "chai";
import { applyExample } from "../../support/cluster-os.ts";
import { environmentStatus, SCIENCE_EXAMPLE, waitForVersion } from "../../support/environments.ts";
import { eventually, MINUTE_MS } from "../../support/scenario.ts";
import { asUser, waitForIdle, withController } from "../../support/slurm.ts";
import type { SmokeCluster } from "./cluster.ts";

/** Comes early, so that the build runs during the next steps. */
export function environmentBuild(): void {
  it("the operator accepts the example SoftwareEnvironment", async () => {
    await eventually("it is applied", () => applyExample(SCIENCE_EXAMPLE));
    await eventually("it has a status", () => environmentStatus("science"));
  });
}

export function environment(cluster: SmokeCluster): void {
  it("after module load science, a job imports NumPy on every node", async function () {
    this.timeout(25 * MINUTE_MS);
    const prefix = environmentPrefix(await waitForVersion("science"));
    await eventually("all nodes have it", async () => {
      expect((await environmentStatus("science")).nodes).to.equal(`${cluster.size}/${cluster.size}`);
    });
    await waitForIdle(cluster.survivors);
    const program = "import numpy, os, sys; print(os.uname().nodename, sys.prefix, numpy.arange(5).sum())";
    const script = `module load science && srun --chdir=/tmp --nodes=${cluster.size} python -c '${program}'`;
    const printed = await withController(() =>
      asUser(cluster.survivor.number, "bash", "--login", "-c", script),
    );
    expect(printed.split("\n")).to.have.members(cluster.nodes.map(({ name }) => `${name} ${prefix} 10`));
  });
}
