/** Users, the shared /home and volumes on three nodes, later four. */
import { MINUTE_MS, scenario, tearDownLab } from "../../support/scenario.ts";
import { STORAGE_NODES, StorageCluster } from "./cluster.ts";
import { faults } from "./faults.part.ts";
import { homes } from "./homes.part.ts";
import { jobs } from "./jobs.part.ts";
import { membership } from "./membership.part.ts";
import { volumes } from "./volumes.part.ts";

const cluster = scenario(
  { ...STORAGE_NODES, repeatOnGuests: true, minutes: 40, diskGib: 23, group: "cluster" },
  StorageCluster,
);

describe("shared storage", function () {
  this.timeout(15 * MINUTE_MS);

  before("three nodes boot", () => cluster.boot());
  beforeEach("the cluster is healthy", () => cluster.becomeHealthy());
  after(tearDownLab);

  for (const [name, part] of Object.entries({ homes, volumes, jobs, faults, membership }))
    describe(name, () => part(cluster));
});
