import type { AutopilotStatus } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { clusterOs, must } from "../../support/cluster-os.ts";
import { machinesByRole, machineOf } from "../../support/machines.ts";
import { allReady, clusterNodes, etcdVoters, nodeNameOf } from "../../support/nodes.ts";
import { MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";
import { nodeStates, onMachine } from "../../support/slurm.ts";

const cluster = scenario({ nodes: 4, minutes: 8, diskGib: 4, group: "lab" });

describe("servers that leave or fail", function () {
  this.timeout(6 * MINUTE_MS);

  const { lab } = cluster;
  let leaver: Machine;
  let leaverName = "";
  let worker: Machine;
  let workerName = "";
  let observer: Machine;

  before("four machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await cluster.boot();
    const machines = await machinesByRole(lab);
    worker = machines.worker;
    workerName = await nodeNameOf(worker.number);
    [leaver, observer] = machines.servers as [Machine, Machine];
    leaverName = await nodeNameOf(leaver.number);
  });

  after(tearDownLab);

  it("a leaving server first hands over to the worker, so there are never fewer than three voters", async () => {
    let fewest = 3;
    const leaving = must(["leave", `m${leaver.number}`]);
    const polling = (async () => {
      while (!(await isSettled(leaving))) {
        const voters = await etcdVoters(observer.number).catch((): readonly string[] => []);
        if (voters.length > 0) fewest = Math.min(fewest, voters.length);
      }
    })();
    const started = performance.now();
    expect(await leaving).to.include(`${leaverName} has left cluster`);
    console.log(`        (left: ${((performance.now() - started) / 1000).toFixed(1)} s)`);
    await polling;
    expect(fewest).to.equal(3);
    const voters = await etcdVoters(observer.number);
    expect(voters).to.have.length(3).and.include(workerName).and.not.include(leaverName);
  });

  it("its ClusterNode and its gossip status both show that it has left", async () => {
    await timed("Member False, reason Left", async () => {
      const node = (await clusterNodes()).find(({ metadata }) => metadata.name === leaverName);
      return (
        node?.status?.conditions?.some(({ type, reason }) => type === "Member" && reason === "Left") ?? false
      );
    });
    const members = JSON.parse(await must(["members", "-o", "json"])) as { name: string; status: string }[];
    expect(members.find(({ name }) => name === leaverName)?.status).to.equal("left");
  });

  it("SLURM drains it", async () => {
    const sinfo = ["sinfo", "--noheader", `--nodes=${leaverName}`, "--format=%E"];
    const reason = (): Promise<string> => onMachine(observer.number, ...sinfo).catch(() => "");
    await timed("the drain", async () => (await reason()).includes("the node has left the cluster"));
  });

  it("rejoins as a worker", async () => {
    await must(["join", `m${leaver.number}`]);
    await timed("all are Ready", () => allReady(4));
    expect(await etcdVoters(observer.number)).to.not.include(leaverName);
    await timed("all are idle", async () => (await nodeStates(observer.number))?.["idle"] === 4);
  });

  it("a drained server is replaced by a worker, and keeps running as a worker", async () => {
    const drained = await machineOf(lab, workerName);
    await must(["drain", `m${drained.number}`]);
    const voters = await etcdVoters(observer.number);
    expect(voters).to.have.length(3).and.include(leaverName).and.not.include(workerName);
    await must(["drain", `m${drained.number}`, "--end"]);
  });

  it("after two of three fail permanently, writes fail until recover restores the API", async () => {
    const voters = await etcdVoters(observer.number);
    const observerName = await nodeNameOf(observer.number);
    await must(["kubectl", "create", "configmap", "before", "--namespace=default"]);
    const failed = voters.filter((name) => name !== observerName);
    for (const name of failed) await (await machineOf(lab, name)).kill();
    await timed("the failures are detected", async () => {
      const { stdout } = await clusterOs(["recover", `m${observer.number}`]);
      return stdout.includes("would be restored");
    });
    const rejected = await clusterOs(["kubectl", "create", "configmap", "rejected", "--request-timeout=5s"]);
    expect(rejected.exitCode).to.not.equal(0);
    const started = performance.now();
    expect(await must(["recover", `m${observer.number}`, "--yes"])).to.include("etcd was restored");
    console.log(`        (recovered: ${((performance.now() - started) / 1000).toFixed(1)} s)`);
    await timed("the API accepts writes", async () => {
      const { exitCode } = await clusterOs([
        "kubectl",
        "create",
        "configmap",
        "after",
        "--namespace=default",
      ]);
      return exitCode === 0;
    });
    await must(["kubectl", "get", "configmap", "before", "after", "--namespace=default"]);
    expect(await etcdVoters(observer.number)).to.deep.equal([observerName]);
    await timed("the roles epoch has advanced", async () => (await plan()).epoch >= 1_000_000);
  });

  it("failed servers that return rejoin the same cluster, and only autopilot promotes them again", async () => {
    for (const machine of await lab.machines())
      if (!(await machine.status()).isRunning) await machine.start();
    await timed("three voters", async () => (await etcdVoters(observer.number)).length === 3, 5 * MINUTE_MS);
    await timed("all are Ready", () => allReady(4));
  });
});

async function plan(): Promise<AutopilotStatus> {
  return JSON.parse(await must(["plan", "-o", "json"])) as AutopilotStatus;
}

/** Whether the promise settles within half a second. */
function isSettled(work: Promise<unknown>): Promise<boolean> {
  const moment = new Promise<boolean>((resolve) => setTimeout(() => resolve(false), 500));
  return Promise.race([
    work.then(
      () => true,
      () => true,
    ),
    moment,
  ]);
}
