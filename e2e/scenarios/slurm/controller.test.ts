import { Lab } from "@cluster-os/lab";
import { LAB } from "../../support/cluster-os.ts";
import { findParts, type Parts } from "../../support/machines.ts";
import { bootAnew, endLab, MINUTE_MS, timed } from "../../support/scenario.ts";
import { nodeStates } from "../../support/slurm.ts";
import { describeAgent } from "./agent.part.ts";
import { describeEnded } from "./ended.part.ts";
import { describeManyJobs } from "./many-jobs.part.ts";
import { describeFullCopy, describeTwoLost } from "./copies.part.ts";

const NODES = 4;

describe("SLURM on three servers and a worker", function () {
  this.timeout(6 * MINUTE_MS);

  const lab = new Lab({ name: LAB });
  let parts: Parts;

  before("four machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await bootAnew(NODES);
    parts = await findParts(lab);
    await timed("all idle", async () => (await nodeStates(parts.worker.number))?.["idle"] === NODES);
  });

  after(endLab);

  describeFullCopy(lab);
  describeEnded(lab, NODES);
  describeAgent(lab, NODES);
  describeManyJobs(lab, NODES);
  describeTwoLost(lab, () => parts);
});
