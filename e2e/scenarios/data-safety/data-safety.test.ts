/** Disks, snapshots, alerts, backups and recovery. With CLUSTER_OS_KEEP_LAB, a running lab is used as it is. */
import { Lab } from "@cluster-os/lab";
import { LAB } from "../../support/cluster-os.ts";
import { addMissingUsers, allowForSlowNodes, bootFullLab } from "../../support/full-lab.ts";
import { MINUTE_MS, tearDownLab } from "../../support/scenario.ts";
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

describe("no file is lost", function () {
  this.timeout(20 * MINUTE_MS);
  const lab = new Lab({ name: LAB });

  allowForSlowNodes();

  describe("on three nodes with unequal disks", () => {
    before("the cluster has two users", async () => {
      await bootFullLab(lab, 3, "--storage-sizes", "12Gi,4Gi,3Gi");
      await addMissingUsers(lab, "ada", "grace");
    });
    after(tearDownLab);
    for (const [name, part] of Object.entries(PARTS)) describe(`${name}:`, () => part(lab));
  });

  describe("on a new cluster", () => {
    before("one node boots", () => bootFullLab(lab, 1));
    after(tearDownLab);
    restoreFromNothing(lab);
  });
});
