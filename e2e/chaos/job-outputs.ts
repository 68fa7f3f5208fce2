import type { Lab, Machine } from "@cluster-os/lab";
import {
  awaitCompleted,
  awaitGate,
  findDamaged,
  openGate,
  printResult,
  resultOf,
  sha256,
} from "../support/gated-job.ts";
import { MINUTE_MS, waitForValue } from "../support/scenario.ts";
import { submitOnce } from "../support/slurm.ts";
import { uniqueName } from "../support/users.ts";
import { withDeadline } from "./deadline.ts";
import { HOME_USER } from "./home-writer.ts";
import { controllersOf } from "./jobs.ts";

/** The results and logs of jobs that completed just before the faults. The jobs flush nothing themselves. */
export class JobOutputs {
  readonly #expected: Record<string, string> = {};

  /** Submits a job for each machine. The returned function lets them write, and resolves as soon as they have completed. */
  async submit(lab: Lab, machines: readonly Machine[]): Promise<() => Promise<void>> {
    const jobs = machines.map((machine) => ({ machine, name: uniqueName(`${machine.name}-`) }));
    const pathOf = (name: string): string => `/home/${HOME_USER}/${name}`;
    await Promise.all(
      jobs.map(async ({ machine, name }) => {
        const node = (await machine.run(["hostname"])).trim();
        const script = `${awaitGate(name)}; ${printResult(name)} | tee ${pathOf(name)}`;
        // A second run would hide a loss.
        const options = ["--no-requeue", "--mem=64", `--nodelist=${node}`, `--output=${pathOf(name)}.log`];
        const id = await submitOnce(machine, ...options, `--wrap=${script}`);
        await waitForValue("the job's name", () =>
          machine.run(["scontrol", "update", `JobId=${id}`, `JobName=${name}`]).then(() => true),
        );
      }),
    );
    return async () => {
      const controller = await waitForValue("the controller", async () => (await controllersOf(lab))[0]);
      await Promise.all(
        jobs.flatMap(({ machine, name }) => [awaitCompleted(controller, name), openGate(name, [machine])]),
      );
      for (const { name } of jobs)
        for (const path of [pathOf(name), `${pathOf(name)}.log`])
          this.#expected[path] = sha256(resultOf(name));
    };
  }

  async violations(reader: Machine): Promise<readonly string[]> {
    const what = `${reader.name} to read the jobs' output`;
    const damaged = await withDeadline(what, 6 * MINUTE_MS, findDamaged(reader, this.#expected));
    return damaged.map(
      (path) => `the output of a completed job is missing or damaged on ${reader.name}: ${path}`,
    );
  }
}
