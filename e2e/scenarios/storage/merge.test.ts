import { findCondition, STORAGE_STATE_DIRECTORY } from "@cluster-os/api";
import { expect } from "chai";
import { must } from "../../support/cluster-os.ts";
import { eventually, MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";
import { hasSharedHome, storageReport, storageStatus } from "../../support/storage.ts";

const cluster = scenario({ nodes: 1, features: "storage", minutes: 10, diskGib: 12, group: "cluster" });

describe("two nodes that each created a cluster with shared storage", function () {
  this.timeout(20 * MINUTE_MS);
  after(tearDownLab);

  it("both store the files after the unused cluster has merged into the other", async () => {
    const { lab } = cluster;
    // A partition would leave the router on one side only, so neither node has one.
    await cluster.boot("--expect", "0", "--network", "link-local", "--no-wait");
    const used = (await lab.machines())[0] ?? expect.fail("the lab has no machine");
    await lab.partition([[1], [2]]);
    const unused = await lab.add(await used.run(["cat", "/etc/cluster-os/cluster-os.yaml"]));
    for (const machine of [used, unused])
      await timed(`${machine.name} has /home`, () => hasSharedHome(machine), 6 * MINUTE_MS);
    const { fsid } = await storageReport(used);
    expect((await storageReport(unused)).fsid).to.not.equal(fsid);
    await used.run(["sh", "-ec", "echo kept >/shared/thesis; sync /shared/thesis"]);
    const query = [
      "cluster-os",
      "kubectl",
      "get",
      "sharedfilesystem",
      "default",
      "--output=jsonpath={.status.hasUserFiles}",
    ];
    await timed("the first cluster is in use", async () => (await used.run(query)).trim() === "true");

    await must(["heal"]);
    await timed(
      "the second node uses the other file system",
      async () => (await unused.run(["cat", `${STORAGE_STATE_DIRECTORY}/node.env`])).includes(`FSID=${fsid}`),
      6 * MINUTE_MS,
    );
    const journal = await unused.exec(["journalctl", "--unit=cluster-os-bootstrap", "--grep=Ceph data"]);
    await eventually("the unused cluster's data is gone", async () => {
      expect((await unused.run(["ls", `${STORAGE_STATE_DIRECTORY}/ceph`])).trim(), journal.stdout).to.equal(
        fsid,
      );
    });
    const hasTwoReplicas = async (): Promise<void> => {
      const status = await storageStatus();
      const redundant = findCondition(status.conditions, "Redundant")?.status;
      expect([status.replicas, redundant], JSON.stringify(status)).to.deep.equal([2, "True"]);
    };
    await eventually("every file has two replicas", hasTwoReplicas, 4 * MINUTE_MS);
    await timed("the second node has /home again", () => hasSharedHome(unused));
    expect(await unused.run(["cat", "/shared/thesis"])).to.include("kept");
  });
});
