import { expect } from "chai";
import { applyExample } from "../../support/cluster-os.ts";
import { asUser, USER, waitForUser, withController } from "../../support/slurm.ts";
import type { SmokeCluster } from "./cluster.ts";

export function userJob(cluster: SmokeCluster): void {
  it("a user declared in the SlurmCluster runs a job on every node", async () => {
    await applyExample("slurmcluster.yaml");
    await waitForUser(cluster.survivors);
    const srun = ["srun", "--chdir=/tmp", `--nodes=${cluster.size}`];
    const users = await withController(() =>
      asUser(cluster.survivor.number, ...srun, "id", "--user", "--name"),
    );
    expect(users.split("\n")).to.deep.equal(Array<string>(cluster.size).fill(USER));
  });
}
