import type { Lab } from "@cluster-os/lab";
import { expect } from "chai";
import { kubectl, patch } from "../../support/cluster-os.ts";
import { labNodes } from "../../support/machines.ts";
import { createPod, loansOn, totalMib, waitForPod } from "../../support/pool.ts";
import { eventually, MINUTE_MS } from "../../support/scenario.ts";

export function modes(lab: Lab): void {
  after(() => kubectl("delete", "pod", "resident", "--ignore-not-found"));

  it("a pod keeps running when the cluster leaves the pool and opts in again", async () => {
    const node = (await labNodes(lab))[0] ?? expect.fail("the lab has no node");
    const memoryMib = await totalMib(node.machine);
    const container = () =>
      kubectl("get", "pod", "resident", "--output=jsonpath={.status.containerStatuses[0].state}");
    await createPod("resident", node, 1500);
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
            .map((mib) => Number(mib) > memoryMib * 0.75),
        ).to.deep.equal([isPool, isPool, isPool]);
        const kib = await kubectl("get", "node", node.name, "--output=jsonpath={.status.allocatable.memory}");
        expect(Number.parseInt(kib) / 1024 > memoryMib * 0.75).to.equal(isPool);
        expect(await loansOn(node, "%T")).to.equal(isPool ? "SUSPENDED" : "");
      };
      await eventually(sharing, hasSwitched, 4 * MINUTE_MS);
      expect(await container()).to.equal(before);
    }
  });
}
