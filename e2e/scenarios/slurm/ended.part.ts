import type { Lab } from "@cluster-os/lab";
import { expect } from "chai";
import { machineOf } from "../../support/machines.ts";
import { nodeNameOf } from "../../support/nodes.ts";
import { timed } from "../../support/scenario.ts";
import {
  awaitSave,
  copiesBeside,
  isFailoverReady,
  isReplicated,
  isStartSaved,
} from "../../support/slurm-state.ts";
import { jobState, nodeStates, onMachine, slurmCluster, submit } from "../../support/slurm.ts";

/** The job ends once this is there. */
const MAY_END = "/tmp/slurm-ended.may-end";

/** The next controller has it from its copy that the job runs. SLURM by itself asks the job's machine after seven minutes. */
export function describeEnded(lab: Lab, nodes: number): void {
  it("the controller's machine is lost before it saved that a job has ended: the job's node is free soon", async () => {
    const { node } = (await slurmCluster()).status?.activeController ?? {};
    const controller = await machineOf(lab, node ?? expect.fail("no controller"));
    const user = (await copiesBeside(lab, controller))[0] ?? expect.fail("no copies");
    await user.run(["rm", "--force", MAY_END]);
    const place = `--nodelist=${await nodeNameOf(user.number)}`;
    const id = await submit(user, place, `--wrap=until [ -e ${MAY_END} ]; do sleep 0.1; done`);
    await timed("its start is saved", () => isStartSaved(controller, id));
    await timed("its machine has that, too", () => isReplicated(controller, user));
    await awaitSave(controller, user);

    await user.run(["touch", MAY_END]);
    await timed("it has ended", async () => (await jobState(user, id)) === "COMPLETED");
    await controller.kill();
    let state: string | undefined;
    await timed("the next one knows it, too", async () => {
      state = await jobState(user, id);
      return state !== undefined && state !== "RUNNING";
    });
    console.log(`        (to it the job is ${state})`);

    await controller.start();
    await timed("all idle", async () => (await nodeStates(user.number))?.["idle"] === nodes);
    await timed("three copies", isFailoverReady);
    await onMachine(user.number, "scancel", "--user=root");
  });
}
