import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { clusterOs, must } from "../../support/cluster-os.ts";
import { machinesByRole } from "../../support/machines.ts";
import { allReady, etcdVoters, nodeNameOf } from "../../support/nodes.ts";
import { signalProgram } from "../../support/programs.ts";
import { MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";
import { SNAPSHOTS, takeSnapshot } from "../../support/snapshots.ts";
import { statusOf } from "../../support/health.ts";

const ETCD_DATA = "/var/lib/etcd/member/snap/db";

const cluster = scenario({ nodes: 4, minutes: 10, diskGib: 4, group: "long" });

describe("a control plane that is restored from a snapshot that only a worker has", function () {
  this.timeout(6 * MINUTE_MS);

  const { lab } = cluster;
  let survivor: Machine;
  let worker: Machine;
  let failed: readonly Machine[];
  let clusterId: string | undefined;
  let snapshot = "";

  before("four machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await cluster.boot();
  });

  after(tearDownLab);

  describe("two of three servers fail, and an administrator restores an earlier state", () => {
    it("the surviving server has no snapshot of its own, and the worker has one", failTwoServers);

    it("recover names the node that has the snapshot, and lists the available ones if it is given an unknown one", async () => {
      const workerName = await nodeNameOf(worker.number);
      await timed("the dry run succeeds", async () => {
        const { stdout } = await clusterOs(["recover", survivor.name, "--from", snapshot]);
        return stdout.includes(`(kept by ${workerName})`);
      });
      const { exitCode, stdout } = await clusterOs(["recover", survivor.name, "--from", "20200101T000000Z"]);
      expect(exitCode).to.equal(1);
      expect(stdout).to.include(`${snapshot} (kept by ${workerName})`);
    });

    it("recover fetches the snapshot, and restores the API to that state", recover);

    it("the failed servers return, and the cluster is healthy", restartFailedServers);
  });

  describe("two of three servers fail, and the disk of the third is damaged", () => {
    it("the surviving server has no snapshot of its own, and the worker has one", failTwoServers);

    it("etcd does not start on the damaged data, and recover reports that and the remedy", async () => {
      const workerName = await nodeNameOf(worker.number);
      // Kill etcd first, or it would repair the file from memory.
      await signalProgram(survivor, "etcd", "KILL");
      await survivor.run(["dd", "if=/dev/zero", `of=${ETCD_DATA}`, "bs=64K", "count=1", "conv=notrunc"]);
      await timed("the dry run succeeds", async () => {
        const { stdout } = await clusterOs(["recover", survivor.name]);
        return stdout.includes("would be restored");
      });
      const started = performance.now();
      const { exitCode, stderr } = await clusterOs(["recover", survivor.name, "--yes"]);
      console.log(`        (reported: ${((performance.now() - started) / 1000).toFixed(1)} s)`);
      expect(exitCode).to.equal(1);
      expect(stderr).to.include("is damaged and cannot be read").and.include("recover --from SNAPSHOT --yes");
      expect(stderr).to.include(`${snapshot} (kept by ${workerName})`);
    });

    it("recover restores the API from the worker's snapshot instead", recover);

    it("the failed servers return, and the cluster is healthy", restartFailedServers);
  });

  /** Leaves one of three servers running, and the worker as the only node with a fresh snapshot. */
  async function failTwoServers(): Promise<void> {
    const machines = await machinesByRole(lab);
    worker = machines.worker;
    [survivor, ...failed] = machines.servers as [Machine, ...Machine[]];
    clusterId = (await statusOf(survivor)).clusterId;
    await must(["kubectl", "create", "configmap", "before-the-snapshot"]);
    snapshot = await takeSnapshot(lab, survivor);
    await must(["kubectl", "create", "configmap", "after-the-snapshot"]);
    const file = `${SNAPSHOTS}/${snapshot}.snapshot`;
    const content = Buffer.from((await survivor.run(["base64", "--wrap=0", file])).trim(), "base64");
    await worker.run(["mkdir", "--parents", "--mode=0700", SNAPSHOTS]);
    await worker.run(["dd", `of=${file}`, "status=none"], { stdin: content });
    for (const { name } of failed) await must(["kill", name]);
    await survivor.run(["rm", "--recursive", SNAPSHOTS]);
  }

  async function recover(): Promise<void> {
    const started = performance.now();
    expect(await must(["recover", survivor.name, "--from", snapshot, "--yes"])).to.include("was restored");
    console.log(`        (recovered: ${((performance.now() - started) / 1000).toFixed(1)} s)`);
    await timed("the API accepts writes", async () => {
      const write = ["label", "--overwrite", "configmap", "before-the-snapshot", "is-back=yes"];
      const { exitCode } = await clusterOs(["kubectl", ...write]);
      return exitCode === 0;
    });
    const later = await clusterOs(["kubectl", "get", "configmap", "after-the-snapshot"]);
    expect(later.stderr).to.include("NotFound");
    expect((await statusOf(survivor)).clusterId).to.equal(clusterId);
    expect(await etcdVoters(survivor.number)).to.have.length(1);
    expect(await survivor.run(["ls", SNAPSHOTS])).to.include(snapshot);
  }

  async function restartFailedServers(): Promise<void> {
    for (const { name } of failed) await must(["start", name]);
    await timed("all are Ready", () => allReady(4));
    await timed("three voters", async () => (await etcdVoters(survivor.number)).length === 3, 5 * MINUTE_MS);
    await must(["kubectl", "delete", "configmap", "before-the-snapshot"]);
  }
});
