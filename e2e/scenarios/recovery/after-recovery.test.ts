import { findCondition } from "@cluster-os/api";
import { Lab, type Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { clusterOs, LAB, must } from "../../support/cluster-os.ts";
import { nodeNameOf } from "../../support/nodes.ts";
import { kubectlOn } from "../../support/own-api.ts";
import { bootAnew, endLab, MINUTE_MS, timed } from "../../support/scenario.ts";
import { isFailoverReady } from "../../support/slurm-state.ts";
import { jobState, nodeStates, onMachine, slurmCluster, submit } from "../../support/slurm.ts";
import { takeSnapshot } from "../../support/snapshots.ts";
import { autopilotLeader, becomeWell, etcdLeader, rolesOf } from "../../support/well.ts";

describe("a cluster that went on after its last snapshot, and is recovered from that", function () {
  this.timeout(6 * MINUTE_MS);

  const lab = new Lab({ name: LAB });
  let survivor: Machine;
  let lost: readonly Machine[];
  let later: Machine;
  let held = "";
  let joinKey = "";

  before(
    "a job waits, a fourth machine joins, the join key changes, and two servers burn",
    async function () {
      this.timeout(20 * MINUTE_MS);
      await bootAnew(3);
      await timed("all idle", async () => (await nodeStates(1))?.["idle"] === 3);
      await timed("three copies", isFailoverReady);
      // The one that remembers most of an API that will be no more.
      survivor = await autopilotLeader(lab);
      lost = (await lab.machines()).filter(({ number }) => number !== survivor.number);
      held = await submit(survivor, "--hold", "--wrap=true");
      const snapshot = await takeSnapshot(lab, survivor);
      later = await lab.add(await survivor.run(["cat", "/etc/cluster-os/cluster-os.yaml"]));
      await becomeWell(lab);
      joinKey = await must(["join-key", "rotate"]);
      for (const machine of lost) await machine.kill();
      const recover = ["recover", survivor.name, "--from", snapshot];
      await timed("it would be done", async () =>
        (await clusterOs(recover)).stdout.includes("would be restored"),
      );
      await must([...recover, "--yes"]);
    },
  );

  after(endLab);

  it("has the later machine again", async () => {
    const name = await nodeNameOf(later.number);
    const wait = ["wait", "--for=condition=Ready", "--timeout=1s", `node/${name}`, `clusternode/${name}`];
    await timed("it is Ready", async () => (await kubectlOn(survivor, wait)) !== undefined);
  });

  it("replaces the join key that the snapshot did not have, and its audit log goes on without a gap", async () => {
    expect(await must(["join-key", "rotate"])).to.not.equal(joinKey);
    await timed("the audit log is intact", async () => (await clusterOs(["audit", "verify"])).exitCode === 0);
  });

  it("says what to type for SLURM, which then goes on from the one copy that is left", async () => {
    let command = "";
    await timed("it is said", async () => {
      const { message = "" } =
        findCondition((await slurmCluster()).status?.conditions, "StateReplicated") ?? {};
      command = /kubectl annotate .*/.exec(message)?.[0] ?? "";
      return command !== "";
    });
    await must(command.split(" "));
    await timed(
      "its state is kept again",
      async () =>
        findCondition((await slurmCluster()).status?.conditions, "StateReplicated")?.status === "True",
    );
    await timed("the job", async () => (await jobState(later, held)) === "PENDING");
    const name = await nodeNameOf(survivor.number);
    expect(await onMachine(later.number, "srun", "--chdir=/tmp", `--nodelist=${name}`, "hostname")).to.equal(
      name,
    );
  });

  it("takes the lost ones back, should they return", async () => {
    const since = await submit(later, "--hold", "--wrap=true");
    for (const machine of lost) await machine.start();
    await becomeWell(lab);
    await timed("three copies", isFailoverReady);
    await timed("all idle", async () => (await nodeStates(later.number))?.["idle"] === 4);
    for (const job of [held, since]) expect(await jobState(later, job)).to.equal("PENDING");
  });

  it("keeps its API when two of three servers are revoked, the second as etcd's leader among two", async () => {
    await must(["pause", "nobody is to take their places"]);
    const leader = await etcdLeader(lab);
    const { servers } = await rolesOf(lab);
    const [first, last] = servers.filter(({ number }) => number !== leader.number) as [Machine, Machine];
    for (const revoked of [first, leader]) {
      const name = await nodeNameOf(revoked.number);
      await last.run(["cluster-os", "revoke", name]);
      const get = ["get", "clusternode", name, "--ignore-not-found", "--output=name"];
      await timed("it is out", async () => (await kubectlOn(last, get)) === "");
    }
  });
});
