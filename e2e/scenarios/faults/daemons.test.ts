import { machinesByRole, type MachinesByRole } from "../../support/machines.ts";
import { MINUTE_MS, scenario, tearDownLab } from "../../support/scenario.ts";
import { describeDaemons } from "./daemons.part.ts";

const cluster = scenario({ nodes: 4, minutes: 10, diskGib: 4, group: "resilience" });

describe("restarts of each daemon and operator on a healthy cluster", function () {
  this.timeout(5 * MINUTE_MS);

  const { lab } = cluster;
  let machines: MachinesByRole;

  before("four machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await cluster.boot();
    machines = await machinesByRole(lab);
  });

  after(tearDownLab);

  describeDaemons(() => machines);
});
