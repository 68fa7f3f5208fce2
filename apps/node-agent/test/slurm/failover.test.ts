import { readdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { BLOCKS_DIRECTORY } from "@cluster-os/replication";
import { configOf } from "./fixtures.ts";
import { Cluster } from "./support/cluster.ts";
import { LAST_JOB, type SimulatedNode } from "./support/simulated-node.ts";

const [A, B, C, D] = ["n-aaaaaaaaaa", "n-bbbbbbbbbb", "n-cccccccccc", "n-dddddddddd"] as const;

/** Three nodes. The first runs slurmctld with these jobs, and a majority has its state and its configuration record. */
async function running(jobs: readonly number[] = [1, 2, 3]): Promise<Cluster> {
  const cluster = await Cluster.open([A, B, C]);
  await cluster.runs(A);
  cluster.updateLease({ mayFound: false });
  for (const job of jobs) cluster.of(A).slurmctld?.submit(job);
  await cluster.until("the record of its configuration", () => cluster.of(A).actions.includes("note-config"));
  await cluster.saved(A);
  return cluster;
}

const problemOf = (node: SimulatedNode): string => node.agent?.role.report()?.slurmd?.message ?? "";

describe("slurm: the controller's state over loopback TLS", function () {
  this.timeout(120_000);

  it("starts the next controller with all files after the controller node fails", async () => {
    await using cluster = await running();
    await cluster.of(A).powerOff();
    cluster.elect(B);
    await cluster.runs(B);
    expect(cluster.of(B).slurmctld?.jobs).to.deep.equal([1, 2, 3]);
    expect(cluster.of(B).actions).to.deep.equal(["use-token-key", "restore-config", "start-controller"]);
  });

  it("keeps a rejected configuration out after a failover, and reports it", async () => {
    await using cluster = await running();
    const good = cluster.config.hash;
    cluster.config = configOf("SchedulerType=sched/nonsense\n");
    const rejectedBy = (name: string) =>
      cluster.until(
        `${name} to report the rejection`,
        () => cluster.of(name).agent?.role.report()?.configRefused?.hash === cluster.config.hash,
      );
    await rejectedBy(A);
    await cluster.saved(A);
    await cluster.of(A).powerOff();
    cluster.elect(B);
    await cluster.runs(B);
    await rejectedBy(B);
    expect(cluster.of(B).agent?.role.report()?.configHash).to.equal(good);
    expect(cluster.of(B).actions).to.deep.equal(["use-token-key", "restore-config", "start-controller"]);
  });

  it("keeps slurmctld running without the API while another replica is reachable", async () => {
    await using cluster = await running();
    const a = cluster.of(A);
    cluster.isApiDown = true;
    await cluster.of(C).powerOff();
    // Longer than the Lease's remaining time.
    const end = a.deadlineMs + 2000;
    await cluster.until("an extension by the majority", () => a.deadlineMs > end);
    await cluster.of(B).powerOff();
    await cluster.until("the deadline to pass", () => a.bootTimeMs() > a.deadlineMs);
  });

  it("reports a missing majority, and starts slurmctld only once there is one", async () => {
    await using cluster = await running();
    await cluster.of(A).powerOff();
    await cluster.of(C).powerOff();
    cluster.elect(B);
    await cluster.until("the report of the missing majority", () =>
      problemOf(cluster.of(B)).includes("replicas are available"),
    );
    expect(cluster.of(B).actions).not.to.include("start-controller");
    cluster.of(C).startAgent();
    await cluster.runs(B);
    expect(cluster.of(B).slurmctld?.jobs).to.deep.equal([1, 2, 3]);
  });

  it("keeps the state that slurmctld saves on exit during a planned move", async () => {
    await using cluster = await running();
    cluster.of(A).slurmctld?.submit(4);
    cluster.updateLease({ isReleaseWanted: true });
    await cluster.until("the release of the Lease", () => cluster.lease.holder === undefined);
    // The old node fails at once, because the move must no longer depend on it.
    await cluster.of(A).powerOff();
    cluster.elect(C);
    await cluster.runs(C);
    expect(cluster.of(C).slurmctld?.jobs).to.deep.equal([1, 2, 3, 4, LAST_JOB]);
  });

  it("does not start from a stale replica on the elected node", async () => {
    await using cluster = await running([1]);
    await cluster.of(B).powerOff();
    for (const job of [2, 3]) cluster.of(A).slurmctld?.submit(job);
    await cluster.saved(A);
    await cluster.of(A).powerOff();
    cluster.of(B).startAgent();
    cluster.elect(B);
    await cluster.runs(B);
    expect(cluster.of(B).slurmctld?.jobs).to.deep.equal([1, 2, 3]);
  });

  it("does not start from a damaged replica", async () => {
    await using cluster = await running();
    const positionOn = (name: string): number | undefined => {
      const state = cluster.of(name).agent?.state.observe();
      return state?.kind === "open" ? state.status.report.position?.sequence : undefined;
    };
    // Of the majority that has it, one node fails and one replica is damaged, so the third needs it too.
    await cluster.until("the state on every node", () => {
      const saved = positionOn(A);
      return saved !== undefined && [B, C].every((name) => positionOn(name) === saved);
    });
    await cluster.of(C).powerOff();
    damage(cluster.of(C).store);
    await cluster.of(A).powerOff();
    cluster.of(C).startAgent();
    cluster.elect(C);
    await cluster.runs(C);
    expect(cluster.of(C).slurmctld?.jobs).to.deep.equal([1, 2, 3]);
  });

  it("changes no file at a restart of node-agent, and replicates what was written meanwhile", async () => {
    await using cluster = await running();
    const a = cluster.of(A);
    const before = { slurmctld: a.slurmctld, inode: statSync(a.directory).ino, actions: a.actions.length };
    await a.stopAgent();
    a.slurmctld?.submit(4);
    a.startAgent();
    await cluster.until("its replica to lead again", () => {
      const state = a.agent?.state.observe();
      return state?.kind === "open" && state.status.role.kind === "leader";
    });
    await cluster.saved(A);
    const after = { slurmctld: a.slurmctld, inode: statSync(a.directory).ino, actions: a.actions.length };
    expect(after).to.deep.equal(before);
    await a.powerOff();
    cluster.elect(B);
    await cluster.runs(B);
    expect(cluster.of(B).slurmctld?.jobs).to.deep.equal([1, 2, 3, 4]);
  });

  it("changes the replica set, and leaves the data on the removed node", async () => {
    await using cluster = await Cluster.open([A, B, C, D], 3);
    await cluster.runs(A);
    cluster.of(A).slurmctld?.submit(1);
    await cluster.saved(A);
    cluster.updateLease({ replicas: [A, B, D], mayFound: false });
    const members = () => cluster.of(A).agent?.state.observe();
    await cluster.until("the new set", () => {
      const state = members();
      return state?.kind === "open" && state.status.report.replicas?.join() === [A, B, D].join();
    });
    await cluster.saved(A);
    await cluster.of(A).powerOff();
    cluster.elect(D);
    await cluster.runs(D);
    expect(cluster.of(D).slurmctld?.jobs).to.deep.equal([1]);
    expect(cluster.of(C).agent?.state.observe().kind).to.equal("open");
  });
});

/** Overwrites every block of a store with other content of the same length. */
function damage(store: string): void {
  for (const entry of readdirSync(join(store, BLOCKS_DIRECTORY), { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if (entry.isFile()) writeFileSync(path, Buffer.alloc(statSync(path).size, 7));
  }
}
