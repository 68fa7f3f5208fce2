import { Lab } from "@cluster-os/lab";
import { LAB } from "../../support/cluster-os.ts";
import { findParts, type Parts } from "../../support/machines.ts";
import { bootAnew, endLab, MINUTE_MS } from "../../support/scenario.ts";
import { describeDaemons } from "./daemons.part.ts";

describe("restarts of each daemon and operator on a healthy cluster", function () {
  this.timeout(5 * MINUTE_MS);

  const lab = new Lab({ name: LAB });
  let machines: Parts;

  before("four machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await bootAnew(4);
    machines = await findParts(lab);
  });

  after(endLab);

  describeDaemons(() => machines);
});
