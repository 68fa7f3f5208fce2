/** What a lab does in its first week. */
import { addMissingUsers, bootWithHub } from "../../support/full-lab.ts";
import { MINUTE_MS, scenario, SLOW_NODES, tearDownLab } from "../../support/scenario.ts";
import { account } from "./account.part.ts";
import { administrator } from "./administrator.part.ts";
import { groups } from "./groups.part.ts";
import { userImport } from "./import.part.ts";
import { kernel } from "./kernel.part.ts";
import { launcher } from "./launcher.part.ts";
import { names } from "./names.part.ts";
import { sources } from "./sources.part.ts";

const PARTS = { groups, sources, kernel, names, userImport, account, launcher };

const cluster = scenario({
  nodes: 2,
  features: "all",
  ...SLOW_NODES,
  minutes: 20,
  diskGib: 12,
  group: "long",
});

describe("a lab's first week, without internet", function () {
  this.timeout(20 * MINUTE_MS);
  const { lab } = cluster;

  before("two nodes boot", () => bootWithHub(cluster));
  after(tearDownLab);

  describe("administrator:", () => administrator(lab));

  describe("with two users", () => {
    before(() => addMissingUsers(lab, "ada", "grace"));
    for (const [name, part] of Object.entries(PARTS)) describe(`${name}:`, () => part(lab));
  });
});
