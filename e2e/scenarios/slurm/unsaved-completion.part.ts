import type { Lab } from "@cluster-os/lab";
import { expect } from "chai";
import { machineOf } from "../../support/machines.ts";
import { nodeNameOf } from "../../support/nodes.ts";
import { timed } from "../../support/scenario.ts";
import {
  awaitSave,
  otherReplicas,
  isFailoverReady,
  isReplicated,
  isStartSaved,
} from "../../support/slurm-state.ts";
import { jobState, nodeStates, onMachine, slurmCluster, submit } from "../../support/slurm.ts";

/** The job exits once this file exists. */
const EXIT_FILE = "/tmp/slurm-ended.may-end";

/**
 * The next controller's replica shows the job as running. On its own, SLURM would check with the job's node only after seven
 * minutes.
 */
export function describeUnsavedCompletion(lab: Lab, nodes: number): void {
  it("the controller's node fails before it has saved a job's completion: the job's node is soon free again", async () => {
    const { node } = (await slurmCluster()).status?.activeController ?? {};
    const controller = await machineOf(lab, node ?? expect.fail("no controller"));
    const user = (await otherReplicas(lab, controller))[0] ?? expect.fail("no replicas");
    await user.run(["rm", "--force", EXIT_FILE]);
    const nodelist = `--nodelist=${await nodeNameOf(user.number)}`;
    const id = await submit(user, nodelist, `--wrap=until [ -e ${EXIT_FILE} ]; do sleep 0.1; done`);
    await timed("its start is saved", () => isStartSaved(controller, id));
    await timed("its start is replicated", () => isReplicated(controller, user));
    await awaitSave(controller, user);

    await user.run(["touch", EXIT_FILE]);
    await timed("the job has completed", async () => (await jobState(user, id)) === "COMPLETED");
    await controller.kill();
    let state: string | undefined;
    await timed("the next controller sees that the job has ended", async () => {
      state = await jobState(user, id);
      return state !== undefined && state !== "RUNNING";
    });
    console.log(`        (its state there is ${state})`);

    await controller.start();
    await timed("all idle", async () => (await nodeStates(user.number))?.["idle"] === nodes);
    await timed("three replicas", isFailoverReady);
    await onMachine(user.number, "scancel", "--user=root");
  });
}
