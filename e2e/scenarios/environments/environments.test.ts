/**
 * Software environments on three nodes. To run single tests without a new boot:
 *
 *     CLUSTER_OS_KEEP_LAB=1 node --conditions=@cluster-os/source run.ts environments/environments --grep claim
 */
import { MINUTE_MS } from "../../support/scenario.ts";
import { buildFaults } from "./build-faults.part.ts";
import { useCluster } from "./cluster.ts";
import { commands } from "./commands.part.ts";
import { nodeFaults } from "./node-faults.part.ts";
import { pods } from "./pods.part.ts";
import { shells } from "./shells.part.ts";
import { updates } from "./updates.part.ts";

describe("software environments", function () {
  this.timeout(25 * MINUTE_MS);
  const cluster = useCluster();

  for (const [name, part] of Object.entries({ commands, shells, updates, pods, buildFaults, nodeFaults }))
    describe(name, () => part(cluster));
});
