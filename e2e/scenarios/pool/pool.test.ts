/** Jobs, pods, notebooks and sessions on the cluster of `make cluster`. */
import { addMissingUsers, bootWithHub } from "../../support/full-lab.ts";
import { MINUTE_MS, scenario, SLOW_NODES, tearDownLab } from "../../support/scenario.ts";
import { besideAPod } from "./beside.part.ts";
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
  besideAPod,
  fairQueue,
  notebooks,
  schoolClass,
  busyCores,
  modes,
  faults,
};

const cluster = scenario({
  nodes: 3,
  features: "all",
  ...SLOW_NODES,
  up: ["--mpi"],
  repeatOnGuests: true,
  minutes: 35,
  diskGib: 16,
  group: "long",
});

describe("one pool", function () {
  this.timeout(20 * MINUTE_MS);
  const { lab } = cluster;

  before("three nodes with every feature, and two users", async () => {
    await bootWithHub(cluster);
    await addMissingUsers(lab, "ada", "grace");
  });

  after(tearDownLab);

  for (const [name, part] of Object.entries(PARTS)) describe(name, () => part(lab));
});
