import { findCondition } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { clusterOs, must } from "../../support/cluster-os.ts";
import { nodeNameOf } from "../../support/nodes.ts";
import { kubectlOn } from "../../support/local-kubectl.ts";
import { MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";
import { isFailoverReady } from "../../support/slurm-state.ts";
import { jobState, nodeStates, onMachine, slurmCluster, submit } from "../../support/slurm.ts";
import { takeSnapshot } from "../../support/snapshots.ts";
import { autopilotLeader, waitUntilHealthy, etcdLeader, rolesOf } from "../../support/health.ts";

const cluster = scenario({ nodes: 3, minutes: 12, diskGib: 4, group: "long" });

describe("a cluster that changed after its last snapshot, and is restored from it", function () {
  this.timeout(6 * MINUTE_MS);

  const { lab } = cluster;
  let survivor: Machine;
  let failed: readonly Machine[];
  let fourth: Machine;
  let held = "";
  let joinKey = "";

  before(
    "a job is queued, a fourth node joins, the join key is rotated, and two servers are destroyed",
    async function () {
      this.timeout(20 * MINUTE_MS);
      await cluster.boot();
      await timed("all idle", async () => (await nodeStates(1))?.["idle"] === 3);
      await timed("three replicas", isFailoverReady);
      // The autopilot leader has the most cached state of the API that the restore will discard.
      survivor = await autopilotLeader(lab);
      failed = (await lab.machines()).filter(({ number }) => number !== survivor.number);
      held = await submit(survivor, "--hold", "--wrap=true");
      const snapshot = await takeSnapshot(lab, survivor);
      fourth = await lab.add(await survivor.run(["cat", "/etc/cluster-os/cluster-os.yaml"]));
      await waitUntilHealthy(lab);
      joinKey = await must(["join-key", "rotate"]);
      for (const machine of failed) await machine.kill();
      const recover = ["recover", survivor.name, "--from", snapshot];
      await timed("the dry run succeeds", async () =>
        (await clusterOs(recover)).stdout.includes("would be restored"),
      );
      await must([...recover, "--yes"]);
    },
  );

  after(tearDownLab);

  it("registers the node that joined after the snapshot again", async () => {
    const name = await nodeNameOf(fourth.number);
    const wait = ["wait", "--for=condition=Ready", "--timeout=1s", `node/${name}`, `clusternode/${name}`];
    await timed("it is Ready", async () => (await kubectlOn(survivor, wait)) !== undefined);
  });

  it("rotates the join key that the snapshot did not have, and continues the audit log without a gap", async () => {
    expect(await must(["join-key", "rotate"])).to.not.equal(joinKey);
    await timed("the audit log is intact", async () => (await clusterOs(["audit", "verify"])).exitCode === 0);
  });

  it("shows the command that lets SLURM resume from the one remaining replica", async () => {
    let command = "";
    await timed("the command in the status", async () => {
      const { message = "" } =
        findCondition((await slurmCluster()).status?.conditions, "StateReplicated") ?? {};
      command = /kubectl annotate .*/.exec(message)?.[0] ?? "";
      return command !== "";
    });
    await must(command.split(" "));
    await timed(
      "its state is replicated again",
      async () =>
        findCondition((await slurmCluster()).status?.conditions, "StateReplicated")?.status === "True",
    );
    await timed("the job", async () => (await jobState(fourth, held)) === "PENDING");
    const name = await nodeNameOf(survivor.number);
    expect(await onMachine(fourth.number, "srun", "--chdir=/tmp", `--nodelist=${name}`, "hostname")).to.equal(
      name,
    );
  });

  it("takes the failed servers back if they return", async () => {
    const laterJob = await submit(fourth, "--hold", "--wrap=true");
    for (const machine of failed) await machine.start();
    await waitUntilHealthy(lab);
    await timed("three replicas", isFailoverReady);
    await timed("all idle", async () => (await nodeStates(fourth.number))?.["idle"] === 4);
    for (const job of [held, laterJob]) expect(await jobState(fourth, job)).to.equal("PENDING");
  });

  it("keeps its API when two of three servers are revoked, the second while it is etcd's leader", async () => {
    await must(["pause", "the servers must not be replaced"]);
    const leader = await etcdLeader(lab);
    const { servers } = await rolesOf(lab);
    const [first, last] = servers.filter(({ number }) => number !== leader.number) as [Machine, Machine];
    for (const revoked of [first, leader]) {
      const name = await nodeNameOf(revoked.number);
      await last.run(["cluster-os", "revoke", name]);
      const get = ["get", "clusternode", name, "--ignore-not-found", "--output=name"];
      await timed("its ClusterNode is gone", async () => (await kubectlOn(last, get)) === "");
    }
  });
});
