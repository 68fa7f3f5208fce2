import { join } from "node:path";
import { findArtifacts, type Lab, type Machine } from "@cluster-os/lab";
import { delay } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { giveClockBack, setClock, takeClock } from "../../support/clock.ts";
import { machineOf } from "../../support/machines.ts";
import { installPackages } from "../../support/packages.ts";
import { timed } from "../../support/scenario.ts";
import { haveJobsSaved, repeated, startBurst } from "../../support/slurm-burst.ts";
import {
  findSlurmctld,
  nodeStates,
  slurmCluster,
  slurmctld,
  slurmctldSaid,
  TOOK_A_JOB,
  TOOK_OVER,
} from "../../support/slurm.ts";
import { SlurmUse } from "../../support/slurm-use.ts";

const AGENT = "cluster-os-node-agent";
/** Longer than the Lease by which slurmctld runs, which is 6 s long: somebody has vouched for it since. */
const LEASE_MS = 10_000;

const REPOSITORY = join(import.meta.dirname, "../../..");

const HARMLESS: readonly (readonly [string, (machine: Machine) => Promise<unknown>])[] = [
  ["started anew", (machine) => machine.run(["systemctl", "restart", AGENT])],
  ["killed", (machine) => machine.run(["systemctl", "kill", "--signal=SIGKILL", AGENT])],
  ["upgraded with all packages", upgrade],
];

/** Installs the very packages once more, as an upgrade does: their daemons begin anew. */
async function upgrade(machine: Machine): Promise<void> {
  const { debs } = await findArtifacts(REPOSITORY, process.env);
  await installPackages(machine, debs);
}

/** What befalls the processes that keep slurmctld at work, on its own machine. SLURM takes jobs on all `nodes`, and nothing else runs. */
export function describeAgent(lab: Lab, nodes: number): void {
  const controllerOf = async () =>
    machineOf(lab, (await slurmCluster()).status?.activeController?.node ?? expect.fail("no controller"));

  for (const [what, happen] of HARMLESS) {
    it(`node-agent is ${what}: slurmctld goes on`, async () => {
      const controller = await controllerOf();
      const before = await slurmctld(controller.number);
      await happen(controller);
      await delay(LEASE_MS);
      expect(await slurmctld(controller.number)).to.equal(before);
    });
  }

  // Not to an hour ago: no certificate of a cluster that young is valid then.
  it("its clock is set an hour ahead, and an hour back: slurmctld goes on, and takes jobs", async () => {
    const controller = await controllerOf();
    const slurm = await SlurmUse.begin(lab);
    await takeClock(controller);
    try {
      for (const offset of ["+1h", "+0"]) {
        await setClock(controller, offset);
        await slurm.goOn(LEASE_MS);
      }
    } finally {
      await giveClockBack(controller);
    }
    await slurm.goOn(LEASE_MS);
    await slurm.expectUnmoved();
  });

  for (const [name, unit] of [
    ["node-agent", AGENT],
    ["slurmctld and its fencer", "cluster-os-slurmctld"],
  ] as const) {
    it(`${name}, frozen for twice the lease: slurmctld is gone before anything resumes, and no id is told twice`, async () => {
      const frozen = await controllerOf();
      const before = await slurmctld(frozen.number);
      const others = (await lab.machines()).filter(({ number }) => number !== frozen.number);
      const [user = expect.fail("one machine only")] = others;
      await haveJobsSaved(frozen, user);
      const survived = await startBurst(user);
      await frozen.run(["systemctl", "kill", "--signal=SIGSTOP", unit]);
      const frozenFor = delay(2 * LEASE_MS);
      await timed("the end of slurmctld", async () => (await findSlurmctld(frozen)) !== before);
      await frozenFor;
      // Where node-agent has stopped the unit by now, nobody is left to resume.
      await frozen.exec(["systemctl", "kill", "--signal=SIGCONT", unit]);
      let next = frozen;
      await timed("another one", async () => {
        // It may be on another machine now.
        const { node } = (await slurmCluster()).status?.activeController ?? {};
        if (node !== undefined) next = await machineOf(lab, node);
        const found = await findSlurmctld(next);
        return found !== undefined && found !== before;
      });
      await timed("all idle", async () => (await nodeStates(next.number))?.["idle"] === nodes);
      const { ids, lostLater } = await survived(next);
      expect(repeated(ids), "ids told twice").to.deep.equal([]);
      expect(lostLater).to.equal(0);
      if (next.number === frozen.number) return;
      const tookOverMs = (await slurmctldSaid(next, TOOK_OVER)).at(-1) ?? NaN;
      const lastMs = (await slurmctldSaid(frozen, TOOK_A_JOB)).at(-1) ?? NaN;
      console.log(
        `        (its last job was taken ${((tookOverMs - lastMs) / 1000).toFixed(1)} s before the next one took over)`,
      );
      expect(tookOverMs - lastMs).to.be.above(0);
    });
  }
}
