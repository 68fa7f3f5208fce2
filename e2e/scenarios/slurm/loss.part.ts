import type { Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { must } from "../../support/cluster-os.ts";
import { machineOf } from "../../support/machines.ts";
import { nodeNameOf } from "../../support/nodes.ts";
import { timed } from "../../support/scenario.ts";
import { repeated, startBurst } from "../../support/slurm-burst.ts";
import { isReplicated, isStartSaved } from "../../support/slurm-state.ts";
import { asUser, jobState, nodeStates, onMachine, slurmCluster, submit } from "../../support/slurm.ts";
import { answersRest } from "./rest.part.ts";

/** The job that runs through the loss ends well once this is there. */
const MAY_END = "/tmp/slurm-loss.may-end";

/** The controller's machine loses its power amid work of every kind; what a user has of it is looked at on `other`. */
export async function loseController(
  lab: Lab,
  { controller, other }: { readonly controller: Machine; readonly other: Machine },
): Promise<void> {
  const machines = await lab.machines();
  const third = machines.find(({ number }) => ![controller.number, other.number].includes(number));
  const on = async (machine: Machine) => `--nodelist=${await nodeNameOf(machine.number)}`;
  const ended = await submit(other, "--wrap=exit 3");
  await timed("it is among those that have ended", () => hasEnded(other, ended));
  await other.run(["rm", "--force", MAY_END]);
  const running = await submit(other, await on(other), `--wrap=until [ -e ${MAY_END} ]; do sleep 0.5; done`);
  const waiting = {
    held: await submit(other, "--hold", "--wrap=true"),
    array: await submit(other, "--hold", "--array=0-4", "--wrap=true"),
    dependent: await submit(other, `--dependency=afterok:${running}`, "--wrap=true"),
  };
  const step = ["srun", "--chdir=/tmp", await on(third ?? expect.fail("two machines only"))];
  const interactive = onMachine(other.number, ...step, "sh", "-c", "sleep 60; echo through");
  interactive.catch(() => undefined);
  await timed("it runs", async () => (await jobState(other, running)) === "RUNNING");
  await timed("its start is saved", () => isStartSaved(controller, running));
  await timed("another machine has that", () => isReplicated(controller, other));
  const survived = await startBurst(other);
  await new Promise((resolve) => setTimeout(resolve, 10_000));
  await must(["kill", String(controller.number)]);
  for (const [name, id] of Object.entries(waiting))
    await timed(`the ${name} job`, async () => (await jobState(other, id)) === "PENDING");
  expect(await jobState(other, running)).to.equal("RUNNING");
  expect(await hasEnded(other, ended)).to.equal(true);
  const { node: next = "" } = (await slurmCluster()).status?.activeController ?? {};
  const { told, lost, lostWithinSeconds, lostLater, ids } = await survived(await machineOf(lab, next));
  console.log(
    `        (of ${told} jobs told in the 10 s before, ${lost} are lost, all of the last ${lostWithinSeconds.toFixed(1)} s)`,
  );
  expect(repeated(ids)).to.deep.equal([]);
  expect(lost).to.be.below(told);
  expect(lostLater).to.equal(0);
  await timed("the REST API", () => answersRest(other));
  expect(await interactive).to.equal("through");
  await must(["start", String(controller.number)]);
  await timed(
    "all are there",
    async () => (await nodeStates(other.number))?.["idle"] === machines.length - 1,
  );
  await other.run(["touch", MAY_END]);
  await onMachine(other.number, "scontrol", "release", waiting.held, waiting.array);
  for (const [name, id] of Object.entries({ running, ...waiting }))
    await timed(`the ${name} job's end`, async () => (await jobState(other, id)) === "COMPLETED");
}

/** Asked by a user, on a machine that need not be the controller's. */
async function hasEnded(machine: Machine, id: string): Promise<boolean> {
  return (await asUser(machine.number, "slurm-completions")).includes(`JobId=${id} `);
}
