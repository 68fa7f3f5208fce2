import { Lab } from "@cluster-os/lab";
import { LAB } from "../../support/cluster-os.ts";
import { machinesByRole, type MachinesByRole } from "../../support/machines.ts";
import { bootFreshLab, tearDownLab, MINUTE_MS } from "../../support/scenario.ts";
import { describeDaemons } from "./daemons.part.ts";

describe("restarts of each daemon and operator on a healthy cluster", function () {
  this.timeout(5 * MINUTE_MS);

  const lab = new Lab({ name: LAB });
  let machines: MachinesByRole;

  before("four machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await bootFreshLab(4);
    machines = await machinesByRole(lab);
  });

  after(tearDownLab);

  describeDaemons(() => machines);
});
