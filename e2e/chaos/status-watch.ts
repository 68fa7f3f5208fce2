import type { Machine } from "@cluster-os/lab";
import { delay } from "@cluster-os/std/drivers";
import { HUB_PROBE, readStatus } from "../support/status.ts";
import { scaled } from "./deadline.ts";
import { HOME_USER } from "./home-writer.ts";
import { hiddenOutages, OUTAGE_MS, type StatusSample } from "./status-invariant.ts";

const PAUSE_MS = 30_000;
const JOB = ["timeout", "60", "srun", "--time=1", "--mem=32", "--chdir=/", "--job-name=probe", "true"];
const WRITE = ["sh", "-c", `date | dd of="/home/${HOME_USER}/probe-$(hostname)" conv=fsync status=none`];

/** Uses the cluster from every machine, and runs `status` there while something keeps failing. */
export class StatusWatch {
  readonly #machines: readonly Machine[];
  readonly #probes: Readonly<Record<string, readonly string[]>>;
  readonly #samples: StatusSample[] = [];

  constructor(machines: readonly Machine[], { hasHub }: { readonly hasHub: boolean }) {
    this.#machines = machines;
    this.#probes = {
      "a job": JOB,
      "a write to /home": WRITE,
      ...(hasHub && { "the hub's page": HUB_PROBE }),
    };
  }

  /** Nothing waits for the loops, because a write to stalled storage cannot be killed. */
  start(signal: AbortSignal): void {
    for (const machine of this.#machines) {
      const failingSince = new Map<string, number>();
      for (const [probe, argv] of Object.entries(this.#probes))
        void repeat(signal, async () => {
          failingSince.set(probe, failingSince.get(probe) ?? performance.now());
          const result = await machine.exec(argv, { signal }).catch(() => undefined);
          if (result?.exitCode === 0 || !(await machine.status()).isRunning) failingSince.delete(probe);
        });
      void repeat(signal, () => this.#sample(machine, failingSince));
    }
  }

  /** The violations since the last call. */
  takeViolations(): readonly string[] {
    return hiddenOutages(this.#samples.splice(0), scaled(OUTAGE_MS));
  }

  async #sample(machine: Machine, failingSince: ReadonlyMap<string, number>): Promise<void> {
    const atMs = performance.now();
    const failing = [...failingSince].filter(([, since]) => atMs - since >= scaled(OUTAGE_MS));
    if (failing.length === 0) return;
    const namesProblem = await readStatus(machine).then(
      ({ problems = [] }) => problems.length > 0,
      () => true,
    );
    for (const [probe, failingSinceMs] of failing)
      if (failingSince.get(probe) === failingSinceMs)
        this.#samples.push({ machine: machine.name, probe, failingSinceMs, atMs, namesProblem });
  }
}

async function repeat(signal: AbortSignal, step: () => Promise<void>): Promise<void> {
  while (!signal.aborted) {
    await step().catch(() => undefined);
    await delay(PAUSE_MS, signal).catch(() => undefined);
  }
}
