import { expect } from "chai";
import { kubectl } from "../../support/cluster-os.ts";
import { createPod, largeShareMib, loansOn, waitForPod } from "../../support/pool.ts";
import { eventually, timed } from "../../support/scenario.ts";
import { jobState, submitOnce } from "../../support/slurm.ts";
import type { SmokeCluster } from "./cluster.ts";

export function pool(cluster: SmokeCluster): void {
  it("a pod borrows most of a node, and a job of the whole node runs after it", async () => {
    const node = cluster.first;
    const { machine } = node;
    await createPod("borrower", node, await largeShareMib(node));
    await waitForPod("borrower");
    await eventually("its loan", async () =>
      expect(await loansOn(node, "%T %k")).to.include("SUSPENDED pod default/borrower"),
    );
    const job = await submitOnce(machine, `--nodelist=${node.name}`, "--exclusive", "--mem=0", "--wrap=true");
    await eventually("the job waits", async () =>
      expect(await machine.run(["squeue", "--noheader", `--jobs=${job}`, "--format=%r"])).to.equal(
        "Resources\n",
      ),
    );
    await kubectl("delete", "pod", "borrower", "--ignore-not-found");
    await timed("the job has run", async () => (await jobState(machine, job)) === "COMPLETED");
  });
}
