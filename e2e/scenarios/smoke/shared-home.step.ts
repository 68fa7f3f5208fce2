import { expect } from "chai";
import { expectJobFromNewDirectory } from "../../support/users.ts";
import type { SmokeCluster } from "./cluster.ts";

export function sharedHome(cluster: SmokeCluster): void {
  it("a new user logs in from the laptop, and finds the output of a job that ran on another node", async () => {
    const other = cluster.nodes[1] ?? expect.fail("the cluster has not booted");
    cluster.jobOutput = await expectJobFromNewDirectory(cluster.lab, cluster.first, other);
  });
}
