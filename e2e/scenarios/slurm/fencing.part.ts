import { findCondition, type SlurmClusterObject } from "@cluster-os/api";
import type { Lab, Machine } from "@cluster-os/lab";
import { delay } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { machineOf } from "../../support/machines.ts";
import { kubectlOn } from "../../support/local-kubectl.ts";
import { freezeAll, thawAll } from "../../support/programs.ts";
import { timed } from "../../support/scenario.ts";
import { ensureJobsSaved, repeated, startBurst } from "../../support/slurm-burst.ts";
import {
  findSlurmctld,
  nodeStates,
  slurmCluster,
  slurmctldLogTimes,
  ACCEPTED_JOB,
  TOOK_OVER,
} from "../../support/slurm.ts";

/** Twice the lease for which a controller may keep running without a renewal. */
const TWO_LEASES_MS = 12_000;

interface Fault {
  readonly what: string;
  readonly inject: (lab: Lab, machine: Machine, others: readonly Machine[]) => Promise<unknown>;
  readonly heal: (lab: Lab, machine: Machine) => Promise<unknown>;
}

const FAULTS: readonly Fault[] = [
  {
    what: "is cut off from the others",
    inject: (lab, { number }, others) => lab.partition([[number], others.map((other) => other.number)]),
    heal: (lab) => lab.heal(),
  },
  {
    what: "is frozen completely, and resumes later",
    inject: (_, machine) => freezeAll(machine),
    heal: (_, machine) => thawAll(machine),
  },
];

/** Checks that two controllers never run at once, using both nodes' logs and the IDs of all acknowledged jobs. */
export function describeFencing(lab: Lab): void {
  for (const fault of FAULTS) {
    it(`the controller's node ${fault.what}: it accepts no job once another controller has taken over`, async () => {
      const { node: before = "" } = (await slurmCluster()).status?.activeController ?? {};
      const controller = await machineOf(lab, before);
      const others = (await lab.machines()).filter(({ number }) => number !== controller.number);
      const user = others[0] ?? expect.fail("one machine only");
      await timed("SLURM is ready for a failover", async () => {
        const { conditions } = (await slurmCluster()).status ?? {};
        return findCondition(conditions, "FailoverReady")?.status === "True";
      });
      await ensureJobsSaved(controller, user);
      // Keep submitting jobs on both sides.
      const bursts = [await startBurst(controller), await startBurst(user)];

      let next = controller;
      const tookOver = async () => (await slurmctldLogTimes(next, TOOK_OVER)).at(-1) ?? NaN;
      await fault.inject(lab, controller, others);
      const twoLeases = delay(TWO_LEASES_MS);
      try {
        await timed("another controller", async () => {
          const { node = before } = (await slurmClusterOn(user)).status?.activeController ?? {};
          next = node === before ? controller : await machineOf(lab, node);
          return next !== controller && (await findSlurmctld(next)) !== undefined;
        });
        expect(await findSlurmctld(controller), "the old controller").to.equal(undefined);
        await timed("it accepts a job", async () => {
          return ((await slurmctldLogTimes(next, ACCEPTED_JOB)).at(-1) ?? NaN) > (await tookOver());
        });
        await twoLeases;
      } finally {
        await fault.heal(lab, controller);
      }

      await timed("all idle", async () => (await nodeStates(user.number))?.["idle"] === others.length + 1);
      const survivals = [];
      for (const stopBurst of bursts) survivals.push(await stopBurst(next));
      expect(repeated(survivals.flatMap(({ ids }) => ids)), "duplicate job IDs").to.deep.equal([]);
      expect(survivals.map(({ lostLater }) => lostLater)).to.deep.equal([0, 0]);
      const margin =
        ((await tookOver()) - ((await slurmctldLogTimes(controller, ACCEPTED_JOB)).at(-1) ?? NaN)) / 1000;
      console.log(`        (its last job was accepted ${margin.toFixed(1)} s before the next one took over)`);
      expect(margin).to.be.above(0);
    });
  }
}

/** Reads the SlurmCluster through this machine's balancer, which works while other nodes are unreachable. */
async function slurmClusterOn(machine: Machine): Promise<Partial<SlurmClusterObject>> {
  const text = await kubectlOn(machine, ["get", "slurmcluster", "default", "--output=json"]);
  return JSON.parse(text ?? "{}") as Partial<SlurmClusterObject>;
}
