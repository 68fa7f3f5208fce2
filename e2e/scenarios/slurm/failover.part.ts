import type { Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { must } from "../../support/cluster-os.ts";
import { machineOf } from "../../support/machines.ts";
import { nodeNameOf } from "../../support/nodes.ts";
import { timed } from "../../support/scenario.ts";
import { repeated, startBurst } from "../../support/slurm-burst.ts";
import { isReplicated, isStartSaved } from "../../support/slurm-state.ts";
import { asUser, jobState, nodeStates, onMachine, slurmCluster, submit } from "../../support/slurm.ts";
import { isRestAvailable } from "./rest.part.ts";

/** The job that runs through the failover exits successfully once this file exists. */
const EXIT_FILE = "/tmp/slurm-loss.may-end";

/** Cuts the controller's power while every kind of job exists, and checks from `other` what a user sees. */
export async function failOverController(
  lab: Lab,
  { controller, other }: { readonly controller: Machine; readonly other: Machine },
): Promise<void> {
  const machines = await lab.machines();
  const third = machines.find(({ number }) => ![controller.number, other.number].includes(number));
  const on = async (machine: Machine) => `--nodelist=${await nodeNameOf(machine.number)}`;
  const ended = await submit(other, "--wrap=exit 3");
  await timed("the job is in the completion log", () => hasEnded(other, ended));
  await other.run(["rm", "--force", EXIT_FILE]);
  const running = await submit(
    other,
    await on(other),
    `--wrap=until [ -e ${EXIT_FILE} ]; do sleep 0.5; done`,
  );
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
  await timed("its start is replicated", () => isReplicated(controller, other));
  const stopBurst = await startBurst(other);
  await new Promise((resolve) => setTimeout(resolve, 10_000));
  await must(["kill", String(controller.number)]);
  for (const [name, id] of Object.entries(waiting))
    await timed(`the ${name} job`, async () => (await jobState(other, id)) === "PENDING");
  expect(await jobState(other, running)).to.equal("RUNNING");
  expect(await hasEnded(other, ended)).to.equal(true);
  const { node: next = "" } = (await slurmCluster()).status?.activeController ?? {};
  const {
    acknowledged: jobCount,
    lost,
    lostWithinSeconds,
    lostLater,
    ids,
  } = await stopBurst(await machineOf(lab, next));
  console.log(
    `        (of ${jobCount} jobs acknowledged in the 10 s before, ${lost} are lost, all from the last ${lostWithinSeconds.toFixed(1)} s)`,
  );
  expect(repeated(ids)).to.deep.equal([]);
  expect(lost).to.be.below(jobCount);
  expect(lostLater).to.equal(0);
  await timed("the REST API", () => isRestAvailable(other));
  expect(await interactive).to.equal("through");
  await must(["start", String(controller.number)]);
  await timed(
    "all nodes are back",
    async () => (await nodeStates(other.number))?.["idle"] === machines.length - 1,
  );
  await other.run(["touch", EXIT_FILE]);
  await onMachine(other.number, "scontrol", "release", waiting.held, waiting.array);
  for (const [name, id] of Object.entries({ running, ...waiting }))
    await timed(`the ${name} job's end`, async () => (await jobState(other, id)) === "COMPLETED");
}

/** Whether a user finds the job in the completion log, on a node that need not be the controller's. */
async function hasEnded(machine: Machine, id: string): Promise<boolean> {
  return (await asUser(machine.number, "slurm-completions")).includes(`JobId=${id} `);
}
