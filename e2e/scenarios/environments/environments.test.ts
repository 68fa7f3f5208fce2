/**
 * Software environments on three nodes.
 */
import { MINUTE_MS, scenario } from "../../support/scenario.ts";
import { buildFaults } from "./build-faults.part.ts";
import { ENVIRONMENT_NODES, EnvironmentsCluster } from "./cluster.ts";
import { commands } from "./commands.part.ts";
import { nodeFaults } from "./node-faults.part.ts";
import { pods } from "./pods.part.ts";
import { shells } from "./shells.part.ts";
import { updates } from "./updates.part.ts";

const cluster = scenario(
  { ...ENVIRONMENT_NODES, minutes: 30, diskGib: 16, group: "cluster" },
  EnvironmentsCluster,
);

describe("software environments", function () {
  this.timeout(25 * MINUTE_MS);
  cluster.addHooks();

  for (const [name, part] of Object.entries({ commands, shells, updates, pods, buildFaults, nodeFaults }))
    describe(name, () => part(cluster));
});
