/** What a lab does in its first week. With CLUSTER_OS_KEEP_LAB, a running lab is used as it is. */
import { Lab } from "@cluster-os/lab";
import { LAB } from "../../support/cluster-os.ts";
import { addMissingUsers, allowForSlowNodes, bootFullLab } from "../../support/full-lab.ts";
import { MINUTE_MS, tearDownLab } from "../../support/scenario.ts";
import { account } from "./account.part.ts";
import { administrator } from "./administrator.part.ts";
import { groups } from "./groups.part.ts";
import { userImport } from "./import.part.ts";
import { kernel } from "./kernel.part.ts";
import { launcher } from "./launcher.part.ts";
import { names } from "./names.part.ts";
import { sources } from "./sources.part.ts";

const PARTS = { groups, sources, kernel, names, userImport, account, launcher };

describe("a lab's first week, without internet", function () {
  this.timeout(20 * MINUTE_MS);
  const lab = new Lab({ name: LAB });

  allowForSlowNodes();
  before("two nodes boot", () => bootFullLab(lab, 2));
  after(tearDownLab);

  describe("administrator:", () => administrator(lab));

  describe("with two users", () => {
    before(() => addMissingUsers(lab, "ada", "grace"));
    for (const [name, part] of Object.entries(PARTS)) describe(`${name}:`, () => part(lab));
  });
});
