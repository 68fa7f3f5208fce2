import { Lab, type Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { clusterOs, LAB, must } from "../../support/cluster-os.ts";
import { findParts } from "../../support/machines.ts";
import { allReady, etcdVoters, nodeNameOf } from "../../support/nodes.ts";
import { signalProgram } from "../../support/programs.ts";
import { bootAnew, endLab, MINUTE_MS, timed } from "../../support/scenario.ts";
import { SNAPSHOTS, takeSnapshot } from "../../support/snapshots.ts";
import { statusOf } from "../../support/well.ts";

const ETCD_DATA = "/var/lib/etcd/member/snap/db";

describe("a control plane that begins anew from a snapshot that only a worker keeps", function () {
  this.timeout(6 * MINUTE_MS);

  const lab = new Lab({ name: LAB });
  let survivor: Machine;
  let worker: Machine;
  let lost: readonly Machine[];
  let clusterId: string | undefined;
  let snapshot = "";

  before("four machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await bootAnew(4);
  });

  after(endLab);

  describe("two of three servers are lost, and a person wants what was before", () => {
    it("the surviving server has no snapshot of its own, and the worker has one", loseServers);

    it("recover says who keeps it, and names what there is where it is asked for another", async () => {
      const workerName = await nodeNameOf(worker.number);
      await timed("it would be done", async () => {
        const { stdout } = await clusterOs(["recover", survivor.name, "--from", snapshot]);
        return stdout.includes(`(kept by ${workerName})`);
      });
      const { exitCode, stdout } = await clusterOs(["recover", survivor.name, "--from", "20200101T000000Z"]);
      expect(exitCode).to.equal(1);
      expect(stdout).to.include(`${snapshot} (kept by ${workerName})`);
    });

    it("it is fetched, and the API is what it was then", recover);

    it("the lost ones return, and all is well", becomeWhole);
  });

  describe("two of three servers are lost, and the disk of the third is damaged", () => {
    it("the surviving server has no snapshot of its own, and the worker has one", loseServers);

    it("etcd does not run on what is damaged, and recover says so, and what to do", async () => {
      const workerName = await nodeNameOf(worker.number);
      // What etcd has in memory would mend its file.
      await signalProgram(survivor, "etcd", "KILL");
      await survivor.run(["dd", "if=/dev/zero", `of=${ETCD_DATA}`, "bs=64K", "count=1", "conv=notrunc"]);
      await timed("it would be done", async () => {
        const { stdout } = await clusterOs(["recover", survivor.name]);
        return stdout.includes("would be restored");
      });
      const started = performance.now();
      const { exitCode, stderr } = await clusterOs(["recover", survivor.name, "--yes"]);
      console.log(`        (said so: ${((performance.now() - started) / 1000).toFixed(1)} s)`);
      expect(exitCode).to.equal(1);
      expect(stderr).to.include("is damaged and cannot be read").and.include("recover --from SNAPSHOT --yes");
      expect(stderr).to.include(`${snapshot} (kept by ${workerName})`);
    });

    it("it begins from the worker's snapshot instead, and the API is what it was then", recover);

    it("the lost ones return, and all is well", becomeWhole);
  });

  /** Of three servers one is left, and the worker alone has a snapshot, which was taken a moment ago. */
  async function loseServers(): Promise<void> {
    const parts = await findParts(lab);
    worker = parts.worker;
    [survivor, ...lost] = parts.servers as [Machine, ...Machine[]];
    clusterId = (await statusOf(survivor)).clusterId;
    await must(["kubectl", "create", "configmap", "before-the-snapshot"]);
    snapshot = await takeSnapshot(lab, survivor);
    await must(["kubectl", "create", "configmap", "after-the-snapshot"]);
    const file = `${SNAPSHOTS}/${snapshot}.snapshot`;
    const content = Buffer.from((await survivor.run(["base64", "--wrap=0", file])).trim(), "base64");
    await worker.run(["mkdir", "--parents", "--mode=0700", SNAPSHOTS]);
    await worker.run(["dd", `of=${file}`, "status=none"], { stdin: content });
    for (const { name } of lost) await must(["kill", name]);
    await survivor.run(["rm", "--recursive", SNAPSHOTS]);
  }

  async function recover(): Promise<void> {
    const started = performance.now();
    expect(await must(["recover", survivor.name, "--from", snapshot, "--yes"])).to.include("was restored");
    console.log(`        (recovered: ${((performance.now() - started) / 1000).toFixed(1)} s)`);
    await timed("the API writes", async () => {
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

  async function becomeWhole(): Promise<void> {
    for (const { name } of lost) await must(["start", name]);
    await timed("all are Ready", () => allReady(4));
    await timed("three voters", async () => (await etcdVoters(survivor.number)).length === 3, 5 * MINUTE_MS);
    await must(["kubectl", "delete", "configmap", "before-the-snapshot"]);
  }
});
