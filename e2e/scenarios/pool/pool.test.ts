/** Jobs, pods, notebooks and sessions on the cluster of `make cluster`. With CLUSTER_OS_KEEP_LAB, a running lab is used as it is. */
import { Lab } from "@cluster-os/lab";
import { LAB, namesOf } from "../../support/cluster-os.ts";
import { reachHub } from "../../support/jupyter.ts";
import { tolerateOutages } from "../../support/outages.ts";
import { bootFreshLab, MINUTE_MS, SLOW_NODES, tearDownLab, waitAtLeast } from "../../support/scenario.ts";
import { addUser } from "../../support/users.ts";
import { busyCores } from "./busy.part.ts";
import { schoolClass } from "./class.part.ts";
import { fairQueue } from "./fair.part.ts";
import { faults } from "./faults.part.ts";
import { hostLimits } from "./host.part.ts";
import { lanAddresses } from "./lan.part.ts";
import { loans } from "./loans.part.ts";
import { modes } from "./modes.part.ts";
import { notebooks } from "./notebooks.part.ts";

const PARTS = {
  lanAddresses,
  hostLimits,
  loans,
  fairQueue,
  notebooks,
  schoolClass,
  busyCores,
  modes,
  faults,
};

describe("one pool", function () {
  this.timeout(20 * MINUTE_MS);
  const lab = new Lab({ name: LAB });

  before("three nodes with every feature, and two users", async () => {
    waitAtLeast(2 * MINUTE_MS, 1500);
    tolerateOutages(4 * MINUTE_MS);
    const isKept = process.env["CLUSTER_OS_KEEP_LAB"] !== undefined && (await lab.machines()).length > 0;
    if (!isKept) await bootFreshLab(3, "--features", "all", "--mpi", ...SLOW_NODES);
    await reachHub(lab, await lab.machine(1), 8 * MINUTE_MS);
    const users = await namesOf("clusterusers");
    for (const name of ["ada", "grace"])
      if (!users.includes(name)) await addUser(lab, name, await lab.machines());
  });

  after(() => waitAtLeast(0));
  after(() => tolerateOutages(0));
  after(tearDownLab);

  for (const [name, part] of Object.entries(PARTS)) describe(name, () => part(lab));
});
