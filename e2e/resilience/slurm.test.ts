import { Lab } from "@cluster-os/lab";
import { LAB } from "../src/cluster-os.ts";
import { findParts, type Parts } from "../src/machines.ts";
import { bootAnew, endLab, MINUTE_MS, timed } from "../src/scenario.ts";
import { nodeStates } from "../src/slurm.ts";
import { describeAgent } from "./slurm-agent.part.ts";
import { describeEnded } from "./slurm-ended.part.ts";
import { describeManyJobs } from "./slurm-many-jobs.part.ts";
import { describeFullCopy, describeTwoLost } from "./slurm-copies.part.ts";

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
