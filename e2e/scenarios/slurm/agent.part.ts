import { join } from "node:path";
import { findArtifacts, type Lab, type Machine } from "@cluster-os/lab";
import { delay } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { removeFakeClock, setClock, installFakeClock } from "../../support/clock.ts";
import { machineOf } from "../../support/machines.ts";
import { installPackages } from "../../support/packages.ts";
import { timed } from "../../support/scenario.ts";
import { ensureJobsSaved, repeated, startBurst } from "../../support/slurm-burst.ts";
import {
  findSlurmctld,
  nodeStates,
  slurmCluster,
  slurmctld,
  slurmctldLogTimes,
  ACCEPTED_JOB,
  TOOK_OVER,
} from "../../support/slurm.ts";
import { SlurmUse } from "../../support/slurm-use.ts";

const AGENT = "cluster-os-node-agent";
/** Longer than slurmctld's 6 s lease, so it must have been renewed within this time. */
const LEASE_MS = 10_000;

const REPOSITORY = join(import.meta.dirname, "../../..");

const HARMLESS_EVENTS: readonly (readonly [string, (machine: Machine) => Promise<unknown>])[] = [
  ["restarted", (machine) => machine.run(["systemctl", "restart", AGENT])],
  ["killed", (machine) => machine.run(["systemctl", "kill", "--signal=SIGKILL", AGENT])],
  ["upgraded with all packages", upgrade],
];

/** Reinstalls the same packages, which restarts their daemons as an upgrade does. */
async function upgrade(machine: Machine): Promise<void> {
  const { debs } = await findArtifacts(REPOSITORY, process.env);
  await installPackages(machine, debs);
}

/** Disrupts the processes that keep slurmctld running, on the controller's node. All `nodes` must be idle. */
export function describeAgent(lab: Lab, nodes: number): void {
  const controllerOf = async () =>
    machineOf(lab, (await slurmCluster()).status?.activeController?.node ?? expect.fail("no controller"));

  for (const [what, trigger] of HARMLESS_EVENTS) {
    it(`node-agent is ${what}: slurmctld keeps running`, async () => {
      const controller = await controllerOf();
      const before = await slurmctld(controller.number);
      await trigger(controller);
      await delay(LEASE_MS);
      expect(await slurmctld(controller.number)).to.equal(before);
    });
  }

  // The clock is not set to an hour ago, because the certificates of such a young cluster would not be valid yet.
  it("the controller's clock jumps an hour ahead and back: slurmctld keeps running, and accepts jobs", async () => {
    const controller = await controllerOf();
    const slurm = await SlurmUse.start(lab);
    await installFakeClock(controller);
    try {
      for (const offset of ["+1h", "+0"]) {
        await setClock(controller, offset);
        await slurm.submitFor(LEASE_MS);
      }
    } finally {
      await removeFakeClock(controller);
    }
    await slurm.submitFor(LEASE_MS);
    await slurm.expectSameController();
  });

  for (const [name, unit] of [
    ["node-agent", AGENT],
    ["slurmctld and its fencer", "cluster-os-slurmctld"],
  ] as const) {
    it(`${name} frozen for twice the lease: slurmctld is gone before anything resumes, and no job ID is issued twice`, async () => {
      const frozen = await controllerOf();
      const before = await slurmctld(frozen.number);
      const others = (await lab.machines()).filter(({ number }) => number !== frozen.number);
      const [user = expect.fail("one machine only")] = others;
      await ensureJobsSaved(frozen, user);
      const stopBurst = await startBurst(user);
      await frozen.run(["systemctl", "kill", "--signal=SIGSTOP", unit]);
      const frozenFor = delay(2 * LEASE_MS);
      await timed("slurmctld has exited", async () => (await findSlurmctld(frozen)) !== before);
      await frozenFor;
      // This fails if node-agent has stopped the unit by now, which leaves nothing to resume.
      await frozen.exec(["systemctl", "kill", "--signal=SIGCONT", unit]);
      let next = frozen;
      await timed("a new slurmctld", async () => {
        // It may be on another machine now.
        const { node } = (await slurmCluster()).status?.activeController ?? {};
        if (node !== undefined) next = await machineOf(lab, node);
        const found = await findSlurmctld(next);
        return found !== undefined && found !== before;
      });
      await timed("all idle", async () => (await nodeStates(next.number))?.["idle"] === nodes);
      const { ids, lostLater } = await stopBurst(next);
      expect(repeated(ids), "duplicate job IDs").to.deep.equal([]);
      expect(lostLater).to.equal(0);
      if (next.number === frozen.number) return;
      const tookOverMs = (await slurmctldLogTimes(next, TOOK_OVER)).at(-1) ?? NaN;
      const lastMs = (await slurmctldLogTimes(frozen, ACCEPTED_JOB)).at(-1) ?? NaN;
      console.log(
        `        (its last job was accepted ${((tookOverMs - lastMs) / 1000).toFixed(1)} s before the next one took over)`,
      );
      expect(tookOverMs - lastMs).to.be.above(0);
    });
  }
}
