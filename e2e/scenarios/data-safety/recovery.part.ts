import type { Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { clusterOs, must } from "../../support/cluster-os.ts";
import { waitUntilHealthy } from "../../support/health.ts";
import { expectStatus, readChecksums, recoverStorage, writeRandomFiles } from "../../support/recovery.ts";
import { eventually, MINUTE_MS, timed } from "../../support/scenario.ts";
import { hasSharedHome, isRedundant, storageStatus } from "../../support/storage.ts";

const DIRECTORY = "/home/ada/thesis";
const DOWN = /Storage: not available .*recover --storage/;

/** It leaves one node running, so it comes last. */
export function recovery(lab: Lab): void {
  let survivor: Machine;
  let checksums: string;

  it("reports that storage is down after the loss of two nodes, and names the recovery", async () => {
    const [first, second, third] = (await lab.machines()) as readonly [Machine, Machine, Machine];
    survivor = first;
    // The previous part has just restarted a node, which Ceph may not have noticed yet.
    await waitUntilHealthy(lab);
    for (const machine of [first, second, third])
      await timed(`/home on ${machine.name}`, () => hasSharedHome(machine), 3 * MINUTE_MS);
    checksums = await writeRandomFiles(second, DIRECTORY);
    await waitForReplicas();
    await eventually("the survivor has a report on SLURM", async () =>
      expect(await first.run(["cluster-os", "status"])).to.match(/^SLURM: (?!unknown)/m),
    );
    await Promise.all([second.kill(), third.kill()]);
    await expectStatus(DOWN);
    await expectStatus(/SLURM: unknown since/);
    const { stdout: findings } = await clusterOs(["doctor", survivor.name]);
    expect(findings, "Ceph's recovery").to.match(/recover\s+--storage/);
    expect(findings, "etcd's recovery").to.match(/`cluster-os\s+recover`/);
  }).timeout(10 * MINUTE_MS);

  it("shows no old report when the API is back", async () => {
    await eventually("the plan for etcd", () => must(["recover", survivor.name]), 2 * MINUTE_MS);
    expect(await must(["recover", survivor.name, "--yes"])).to.include("recover --storage");
    await eventually("the API", () => must(["kubectl", "get", "sharedfilesystem"]), 3 * MINUTE_MS);
    expect(await must(["status"])).to.match(DOWN);
    await timed("the resource is not redundant", async () => !(await isRedundant()), 2 * MINUTE_MS);
  }).timeout(10 * MINUTE_MS);

  it("brings every file back on the surviving node, writable", async () => {
    await recoverStorage(survivor);
    await eventually("the files", async () =>
      expect(await readChecksums(survivor, DIRECTORY)).to.equal(checksums),
    );
    expect(await writeRandomFiles(survivor, "/shared/after-recovery")).to.include("file-40");
    await expectStatus(/Storage: available, .*1 copy on 1 node, not redundant/, 5 * MINUTE_MS);
  }).timeout(15 * MINUTE_MS);
}

/** Waits until a report from after this call shows three replicas of every file. */
async function waitForReplicas(): Promise<void> {
  const since = Date.now();
  const isReplicated = async (): Promise<boolean> =>
    Date.parse((await storageStatus()).observedAt ?? "") > since && (await isRedundant());
  await timed("three replicas", isReplicated, 3 * MINUTE_MS);
}
