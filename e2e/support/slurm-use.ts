import type { Lab, Machine } from "@cluster-os/lab";
import { delay } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { machineOf } from "./machines.ts";
import { timed } from "./scenario.ts";
import { jobState, slurmCluster, slurmctld, submit } from "./slurm.ts";

const EVERY_MS = 3000;

/** A user who keeps submitting jobs during a fault. */
export class SlurmUse {
  readonly #controller: Machine;
  readonly #user: Machine;
  /** slurmctld's PID and start time before the fault. */
  readonly #process: string;
  readonly #epoch: number | undefined;

  private constructor(controller: Machine, user: Machine, process: string, epoch: number | undefined) {
    this.#controller = controller;
    this.#user = user;
    this.#process = process;
    this.#epoch = epoch;
  }

  static async start(lab: Lab): Promise<SlurmUse> {
    const { node, epoch } = (await slurmCluster()).status?.activeController ?? {};
    const controller = await machineOf(lab, node ?? expect.fail("no controller"));
    const others = (await lab.machines()).filter(({ number }) => number !== controller.number);
    const statuses = await Promise.all(others.map((machine) => machine.status()));
    const user = others.find((_, index) => statuses[index]?.isRunning);
    return new SlurmUse(
      controller,
      user ?? expect.fail("one machine only"),
      await slurmctld(controller.number),
      epoch,
    );
  }

  /** Submits a job every few seconds for `ms`. Each must be accepted and complete. */
  async submitFor(ms: number): Promise<void> {
    await this.expectCompleted(await this.queueFor(ms));
  }

  /** Like {@link submitFor}, but returns the jobs without waiting for them. */
  async queueFor(ms: number): Promise<readonly string[]> {
    const jobs: string[] = [];
    let longestMs = 0;
    for (const end = performance.now() + ms; performance.now() < end; await delay(EVERY_MS)) {
      const started = performance.now();
      jobs.push(await submit(this.#user, "--wrap=true"));
      longestMs = Math.max(longestMs, performance.now() - started);
    }
    console.log(`        (${jobs.length} jobs submitted, the slowest in ${(longestMs / 1000).toFixed(1)} s)`);
    return jobs;
  }

  async expectCompleted(jobs: readonly string[]): Promise<void> {
    for (const job of jobs)
      await timed(`job ${job} has run`, async () => (await jobState(this.#user, job)) === "COMPLETED");
  }

  /** Fails if slurmctld has restarted or the controller epoch has changed. */
  async expectSameController(): Promise<void> {
    expect(await slurmctld(this.#controller.number)).to.equal(this.#process);
    expect((await slurmCluster()).status?.activeController?.epoch).to.equal(this.#epoch);
  }
}
