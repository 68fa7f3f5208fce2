/**
 * Users, the shared /home and volumes on three nodes, later four. To run single tests without a new boot:
 *
 *     CLUSTER_OS_KEEP_LAB=1 node --conditions=@cluster-os/source run.ts storage/storage --grep quota
 */
import { tearDownLab, MINUTE_MS } from "../../support/scenario.ts";
import { StorageCluster } from "./cluster.ts";
import { faults } from "./faults.part.ts";
import { homes } from "./homes.part.ts";
import { jobs } from "./jobs.part.ts";
import { membership } from "./membership.part.ts";
import { volumes } from "./volumes.part.ts";

describe("shared storage", function () {
  this.timeout(15 * MINUTE_MS);
  const cluster = new StorageCluster();

  before("three nodes boot", () => cluster.boot());
  beforeEach("the cluster is healthy", () => cluster.becomeHealthy());
  after(tearDownLab);

  for (const [name, part] of Object.entries({ homes, volumes, jobs, faults, membership }))
    describe(name, () => part(cluster));
});
