import { Lab } from "@cluster-os/lab";
import { LAB } from "../../support/cluster-os.ts";
import { findParts, type Parts } from "../../support/machines.ts";
import { bootAnew, endLab, MINUTE_MS } from "../../support/scenario.ts";
import { describeDaemons } from "./daemons.part.ts";

describe("each daemon and operator begins anew, on a cluster that is as it should be", function () {
  this.timeout(5 * MINUTE_MS);

  const lab = new Lab({ name: LAB });
  let parts: Parts;

  before("four machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await bootAnew(4);
    parts = await findParts(lab);
  });

  after(endLab);

  describeDaemons(() => parts);
});
