import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { machineOf } from "../../support/machines.ts";
import { MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";
import { nodeStates, slurmCluster } from "../../support/slurm.ts";
import { describeSecrets } from "../../support/secrets/scan.ts";
import { describeRotationWithNodeOff } from "./keys.part.ts";
import { useSiteDatabase, removeSiteDatabase, isAccountedFor, PASSWORD } from "./accounting.part.ts";
import { cordonController } from "./cordon.part.ts";
import { describeFencing } from "./fencing.part.ts";
import { describeShare } from "./share.part.ts";
import { testTopology } from "./topology.part.ts";

const NODES = 3;

const cluster = scenario({ nodes: NODES, minutes: 15, diskGib: 4, group: "resilience" });

describe("SLURM with site-specific settings", function () {
  this.timeout(6 * MINUTE_MS);

  const { lab } = cluster;
  let controller: Machine;
  let other: Machine;
  let accounted: string;

  before("three machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await cluster.boot();
    await timed("all idle", async () => (await nodeStates(1))?.["idle"] === NODES);
    await findController();
  });

  after(tearDownLab);

  async function findController(): Promise<void> {
    const { node } = (await slurmCluster()).status?.activeController ?? {};
    controller = await machineOf(lab, node ?? expect.fail("no controller"));
    const machines = await lab.machines();
    other = machines.find(({ number }) => number !== controller.number) ?? expect.fail("one machine only");
  }

  it("a job runs across several switches, and --switches=1 keeps one on a single switch", async () => {
    await testTopology(lab, { controller, nodes: NODES });
  });

  describeShare(() => other, NODES);
  describeRotationWithNodeOff(lab, NODES);

  it("jobs are recorded in the site's database", async () => {
    accounted = await useSiteDatabase(other);
  });

  describeSecrets([1, 2, 3], [{ name: "the database's password", bytes: Buffer.from(PASSWORD) }]);

  it("the controller hands over when its node is cordoned, and no job is lost", async () => {
    await cordonController(lab);
    await findController();
    await timed("the accounting record, from the next controller", () =>
      isAccountedFor(controller, accounted),
    );
    await removeSiteDatabase();
  });

  describeFencing(lab);
});
