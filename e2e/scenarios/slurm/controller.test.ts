import { machinesByRole, type MachinesByRole } from "../../support/machines.ts";
import { MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";
import { nodeStates } from "../../support/slurm.ts";
import { describeAgent } from "./agent.part.ts";
import { describeUnsavedCompletion } from "./unsaved-completion.part.ts";
import { describeManyJobs } from "./many-jobs.part.ts";
import { describeFullReplica, describeTwoFailed } from "./replicas.part.ts";

const NODES = 4;

const cluster = scenario({ nodes: NODES, minutes: 20, diskGib: 4, group: "resilience" });

describe("SLURM on three servers and a worker", function () {
  this.timeout(6 * MINUTE_MS);

  const { lab } = cluster;
  let parts: MachinesByRole;

  before("four machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await cluster.boot();
    parts = await machinesByRole(lab);
    await timed("all idle", async () => (await nodeStates(parts.worker.number))?.["idle"] === NODES);
  });

  after(tearDownLab);

  describeFullReplica(lab);
  describeUnsavedCompletion(lab, NODES);
  describeAgent(lab, NODES);
  describeManyJobs(lab, NODES);
  describeTwoFailed(lab, () => parts);
});
