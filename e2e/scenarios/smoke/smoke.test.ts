/**
 * The cluster of `make test`: one boot, then one step per feature. To cover a new feature, add a step file and list it below. Put it
 * before the power cut unless it is about the loss of a node. Steps wait for conditions and never sleep.
 */
import { MINUTE_MS, scenario, tearDownLab } from "../../support/scenario.ts";
import { SmokeCluster } from "./cluster.ts";
import { environment, environmentBuild } from "./environment.step.ts";
import { formation } from "./formation.step.ts";
import { network } from "./network.step.ts";
import { nodeReturn } from "./node-return.step.ts";
import { notebooks } from "./notebooks.step.ts";
import { pool } from "./pool.step.ts";
import { powerCut } from "./power-cut.step.ts";
import { restart } from "./restart.step.ts";
import { revocation } from "./revocation.step.ts";
import { secrets } from "./secrets.step.ts";
import { service } from "./service.step.ts";
import { sharedHome } from "./shared-home.step.ts";
import { snapshot } from "./snapshot.step.ts";
import { teardown } from "./teardown.step.ts";
import { userJob } from "./user-job.step.ts";

const STEPS = {
  formation,
  environmentBuild,
  service,
  network,
  userJob,
  sharedHome,
  snapshot,
  notebooks,
  environment,
  pool,
  restart,
  powerCut,
  nodeReturn,
  revocation,
  secrets,
  teardown,
};

const cluster = scenario(
  {
    nodes: 4,
    minNodes: 3,
    features: "all",
    timeoutScale: 3,
    waits: { atLeastMs: 6 * MINUTE_MS, everyMs: 1500, outageMs: 4 * MINUTE_MS },
    repeatOnGuests: true,
    minutes: 15,
    diskGib: 19,
  },
  SmokeCluster,
);

describe("smoke: the life of a cluster", function () {
  this.timeout(15 * MINUTE_MS);
  // Each step builds on the ones before it.
  this.bail(true);

  before("the nodes boot", async function () {
    this.timeout(25 * MINUTE_MS);
    await cluster.form();
  });

  after(tearDownLab);

  for (const [name, step] of Object.entries(STEPS)) describe(name, () => step(cluster));
});
