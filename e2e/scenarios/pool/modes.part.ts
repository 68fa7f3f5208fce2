import type { Lab } from "@cluster-os/lab";
import { expect } from "chai";
import { kubectl, patch } from "../../support/cluster-os.ts";
import { labNodes } from "../../support/machines.ts";
import { createPod, loansOn, poolMib, waitForPod } from "../../support/pool.ts";
import { eventually, MINUTE_MS } from "../../support/scenario.ts";

export function modes(lab: Lab): void {
  after(() => kubectl("delete", "pod", "resident", "--ignore-not-found"));

  it("a pod keeps running when the cluster leaves the pool and opts in again", async () => {
    const node = (await labNodes(lab))[0] ?? expect.fail("the lab has no node");
    const allocatableKib = async (): Promise<number> =>
      Number.parseInt(
        await kubectl("get", "node", node.name, "--output=jsonpath={.status.allocatable.memory}"),
      );
    // A fixed split leaves jobs, and pods, at most three quarters of these.
    const [jobsMib, podsKib] = [await poolMib(node), await allocatableKib()];
    const container = () =>
      kubectl("get", "pod", "resident", "--output=jsonpath={.status.containerStatuses[0].state}");
    await createPod("resident", node, Math.min(1500, Math.floor(jobsMib / 3)));
    await waitForPod("resident");
    const before = await container();
    for (const sharing of ["Fixed", "Pool"]) {
      const isPool = sharing === "Pool";
      await patch("slurmcluster", "default", { spec: { sharing } });
      const hasSwitched = async (): Promise<void> => {
        const jobs = await node.machine.run([
          "sinfo",
          "--noheader",
          "--Node",
          "--states=idle,mixed",
          "--format=%m",
        ]);
        expect(
          jobs
            .trim()
            .split("\n")
            .map((mib) => Number(mib) > jobsMib * 0.9),
        ).to.deep.equal([isPool, isPool, isPool]);
        expect((await allocatableKib()) > podsKib * 0.9).to.equal(isPool);
        expect(await loansOn(node, "%T")).to.equal(isPool ? "SUSPENDED" : "");
      };
      await eventually(sharing, hasSwitched, 4 * MINUTE_MS);
      expect(await container()).to.equal(before);
    }
  });
}
