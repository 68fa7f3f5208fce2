/** Disks, snapshots, alerts, backups and recovery. */
import { addMissingUsers, bootWithHub } from "../../support/full-lab.ts";
import { MINUTE_MS, scenario, SLOW_NODES, tearDownLab } from "../../support/scenario.ts";
import { alertsForDeadNode, alertsSetup } from "./alerts.part.ts";
import { backupToDisk } from "./backup.part.ts";
import { addedDisk } from "./disks.part.ts";
import { fillAndBackUp } from "./fill-and-back-up.part.ts";
import { durableSubmissions, lostJobs } from "./jobs.part.ts";
import { placement } from "./placement.part.ts";
import { recovery } from "./recovery.part.ts";
import { restoreFromNothing } from "./restore.part.ts";
import { snapshots } from "./snapshots.part.ts";

/** In this order: `alertsForDeadNode` starts the node that `durableSubmissions` left off, and `recovery` loses two nodes. */
const PARTS = {
  placement,
  snapshots,
  backupToDisk,
  fillAndBackUp,
  addedDisk,
  alertsSetup,
  durableSubmissions,
  alertsForDeadNode,
  lostJobs,
  recovery,
};

const cluster = scenario({
  nodes: 3,
  features: "all",
  ...SLOW_NODES,
  repeatOnGuests: true,
  minutes: 30,
  diskGib: 28,
  group: "long",
});

describe("no file is lost", function () {
  this.timeout(20 * MINUTE_MS);
  const { lab } = cluster;

  describe("on three nodes with unequal disks", () => {
    before("the cluster has two users", async () => {
      await bootWithHub(cluster, "--storage-sizes", "12Gi,4Gi,3Gi");
      await addMissingUsers(lab, "ada", "grace");
    });
    after(tearDownLab);
    for (const [name, part] of Object.entries(PARTS)) describe(`${name}:`, () => part(lab));
  });

  describe("on a new cluster", () => {
    before("one node boots", async function () {
      if (!cluster.spec.reuse) await bootWithHub(cluster, "--nodes", "1");
      else if ((await lab.machines()).length !== 1) this.skip();
    });
    after(tearDownLab);
    restoreFromNothing(lab);
  });
});
