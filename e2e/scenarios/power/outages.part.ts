import { STORAGE_FILES_LOST_PATH, STORAGE_MOUNT_POINT } from "@cluster-os/api";
import type { LabNode } from "@cluster-os/lab-cluster";
import { expect } from "chai";
import { awaitGate, findDamaged, openGate, printResult, resultOf, sha256 } from "../../support/gated-job.ts";
import { uniqueName } from "../../support/users.ts";
import type { PowerCluster } from "./cluster.ts";

export function outages(cluster: PowerCluster): void {
  /** Starts a job that opens its result, writes it after the gate, and exits with 0 even if that fails. */
  async function startWriter(node: LabNode, name: string): Promise<string> {
    const job = await cluster.submit(
      node,
      `exec >${name}.${node.name}; ${awaitGate(name)}; ${printResult(name)}; true`,
    );
    await cluster.awaitGated(node);
    return job;
  }

  it("a job waits for stalled storage, but not beyond scancel or its time limit", async () => {
    const name = uniqueName("stall-");
    const [first, second, third] = cluster.three();
    const [waiting, cancelled, limited] = await Promise.all([
      startWriter(first, name),
      startWriter(second, name),
      startWriter(third, name),
    ]);
    await cluster.ceph("osd", "pause");
    try {
      // A client learns of the pause from the response to a request.
      for (const { machine } of cluster.nodes) {
        const write = `dd if=/dev/zero of=${cluster.home}/${name}.${machine.name} bs=4k count=1 oflag=direct conv=notrunc`;
        const blocks = ["sh", "-c", `${write} </dev/null >/dev/null 2>&1 & sleep 3; kill -0 $!`];
        await cluster.eventually(`the stall on ${machine.name}`, () => machine.run(blocks));
      }
      await openGate(name, cluster.machines);
      await cluster.timed(
        "the scripts have exited",
        async () => !(await cluster.nodeWith(`--uid=${cluster.user}`)),
      );
      await first.machine.run(["scancel", cancelled]);
      await first.machine.run(["scontrol", "update", `JobId=${limited}`, "TimeLimit=1"]);
      await cluster.awaitState(cancelled, "CANCELLED");
      await cluster.awaitState(limited, "TIMEOUT");
      expect(await cluster.jobField(waiting, "State")).to.equal("RUNNING");
      expect(await first.machine.run(["sinfo", "--list-reasons", "--format=%E"])).not.to.include(
        "Kill task failed",
      );
    } finally {
      await cluster.ceph("osd", "unpause");
    }
    await cluster.awaitState(waiting, "COMPLETED");
    const expected = { [`${cluster.home}/${name}.${first.name}`]: sha256(resultOf(name)) };
    expect(await findDamaged(second.machine, expected)).to.deep.equal([]);
  });

  it("a job does not complete after an eviction, and the next one does", async () => {
    const name = uniqueName("evicted-");
    const [controller, victim] = cluster.three();
    const job = await startWriter(victim, name);
    const follower = await cluster.submit(controller, "true", `--dependency=afterok:${job}`);
    const lastLoss = async (): Promise<string> =>
      (await victim.machine.exec(["cat", STORAGE_FILES_LOST_PATH])).stdout;
    const earlierLoss = await lastLoss();
    const client = await victim.machine.run([
      "getfattr",
      "--only-values",
      "--name=ceph.client_id",
      STORAGE_MOUNT_POINT,
    ]);
    await cluster.ceph("tell", "mds.0", "client", "evict", `id=${client.replaceAll(/\D/g, "")}`);
    await openGate(name, [victim.machine]);

    await cluster.awaitState(job, "CANCELLED");
    expect(await cluster.jobField(job, "admin_comment")).to.include("output may be incomplete");
    await cluster.eventually("the follower never starts", async () =>
      expect(await cluster.jobField(follower, "Reason")).to.equal("DependencyNeverSatisfied"),
    );
    await cluster.timed("storage-agent has noticed", async () => (await lastLoss()) !== earlierLoss);
    await cluster.eventually("the node has reconnected", () =>
      cluster.asUser(victim, "mktemp", "--tmpdir=."),
    );
    await cluster.awaitState(await cluster.submit(victim, `${printResult(name)} >${name}`), "COMPLETED");
  });
}
