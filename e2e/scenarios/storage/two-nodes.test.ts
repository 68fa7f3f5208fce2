import { expect } from "chai";
import { must } from "../../support/cluster-os.ts";
import { expectStatus, readChecksums, recoverStorage, writeRandomFiles } from "../../support/recovery.ts";
import { eventually, MINUTE_MS, scenario, tearDownLab } from "../../support/scenario.ts";
import { storageReport } from "../../support/storage.ts";

const REDUNDANT = /2 copies on 2 nodes, redundant/;

const cluster = scenario({
  nodes: 2,
  features: "storage",
  timeoutScale: 3,
  minutes: 12,
  diskGib: 12,
  group: "cluster",
});

describe("shared storage on two nodes", function () {
  this.timeout(20 * MINUTE_MS);
  before(() => cluster.boot());
  after(tearDownLab);

  it("survives the loss of its only monitor, and takes that node back", async () => {
    await expectStatus(REDUNDANT, 6 * MINUTE_MS);
    const machines = await cluster.lab.machines();
    const reports = await Promise.all(machines.map(storageReport));
    const failed = machines.find((_, index) => reports[index]?.monitor) ?? expect.fail("no monitor");
    const survivor = machines.find((machine) => machine !== failed) ?? expect.fail("no second node");
    const before = await writeRandomFiles(failed, "/shared/before");
    await failed.kill();

    const output = await recoverStorage(survivor);
    await eventually("the files", async () =>
      expect(await readChecksums(survivor, "/shared/before")).to.equal(before),
    );
    const after = await writeRandomFiles(survivor, "/shared/after");

    await failed.start();
    const accept = /kubectl annotate .*\d/.exec(output)?.[0] ?? expect.fail(output);
    await eventually("the recovery is accepted", () => must(accept.split(" ")), 5 * MINUTE_MS);
    await expectStatus(/keeps its copy from before the recovery/, 5 * MINUTE_MS);
    const hasNewFiles = async () => expect(await readChecksums(failed, "/shared/after")).to.equal(after);
    await eventually("the returned node has the new files", hasNewFiles, 3 * MINUTE_MS);
    expect(await must(["recover", failed.name, "--storage", "--yes"])).to.include("being erased");
    await expectStatus(REDUNDANT, 6 * MINUTE_MS);
  });
});
