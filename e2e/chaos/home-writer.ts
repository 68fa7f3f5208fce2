import type { Machine } from "@cluster-os/lab";
import { delay, waitFor } from "@cluster-os/std/drivers";
import { FLUSHED_WRITE } from "../support/flushed-write.ts";
import { MINUTE_MS } from "../support/scenario.ts";
import { describeLostFiles, LIST_FILES, lostFiles, readersOf } from "./home-files.ts";
import { Tally } from "./tally.ts";

export const HOME_USER = "chaos";
const DIRECTORY = `/home/${HOME_USER}/flushed`;
const PAUSE_MS = 5_000;
const TIMEOUT_MS = 4 * MINUTE_MS;

/**
 * Writes flushed files to one directory of /home from every machine. The host keeps the acknowledgements, because the writing machine
 * may lose its power. Each write is a process of its own, because the open files of an evicted client fail.
 */
export class HomeWriter {
  readonly tally = new Tally(performance.now());
  readonly #machines: readonly Machine[];
  /** When each machine started its latest acknowledged write. */
  readonly #startedAt = new Map<Machine, number>();

  private constructor(machines: readonly Machine[]) {
    this.#machines = machines;
  }

  /** Only this creates the directory, so a write fails wherever the shared /home is not mounted. */
  static async prepare(machines: readonly Machine[]): Promise<HomeWriter> {
    await machines[0]?.run(["sh", "-ec", 'mkdir "$1"; sync "$1/.."', "sh", DIRECTORY]);
    return new HomeWriter(machines);
  }

  async run(signal: AbortSignal): Promise<void> {
    const writing = Promise.all(this.#machines.map((machine) => this.#writeFrom(machine, signal)));
    // A write that waits for stalled storage cannot be killed.
    const aborted = new Promise((resolve) => signal.addEventListener("abort", resolve, { once: true }));
    await Promise.race([writing, aborted]);
  }

  /** Call it after recovery: every machine must be able to write, and every acknowledged file must be intact. */
  async violations(round: number): Promise<readonly string[]> {
    const blocked = await this.#blockedMachines();
    const acknowledged = this.tally.acknowledged();
    const found = blocked.map(({ name }) => `${name} cannot write to /home`);
    for (const reader of readersOf(this.#machines, round))
      found.push(...describeLostFiles(reader.name, lostFiles(acknowledged, await listFiles(reader))));
    return found;
  }

  /** A write has no timeout: one that a fault delays still counts when it is acknowledged. */
  async #writeFrom(machine: Machine, signal: AbortSignal): Promise<void> {
    for (let number = 1; !signal.aborted; number += 1) {
      const name = `${machine.name}-${number}`;
      const startedAt = performance.now();
      const command = ["sh", "-c", `${FLUSHED_WRITE}\nflushed_write "$@"`, "sh", DIRECTORY, name];
      const result = await machine.exec(command, { signal }).catch(() => undefined);
      if (result?.exitCode === 0) {
        this.tally.acknowledge(name, performance.now());
        this.#startedAt.set(machine, startedAt);
      } else this.tally.refuse();
      await delay(PAUSE_MS);
    }
  }

  async #blockedMachines(): Promise<readonly Machine[]> {
    const since = performance.now();
    const blocked = (): readonly Machine[] =>
      this.#machines.filter((machine) => (this.#startedAt.get(machine) ?? 0) < since);
    const options = { what: "a write from every machine", timeoutMs: TIMEOUT_MS, everyMs: 1_000 };
    await waitFor(() => blocked().length === 0, options).catch(() => undefined);
    return blocked();
  }
}

/** A file that cannot be read is missing from the listing. */
async function listFiles(reader: Machine): Promise<string> {
  const listing = reader.exec(["env", `--chdir=${DIRECTORY}`, ...LIST_FILES]);
  const done = new AbortController();
  const late = delay(TIMEOUT_MS, done.signal).then(() => {
    throw new Error(`${reader.name} did not read ${DIRECTORY} within ${TIMEOUT_MS / MINUTE_MS} min`);
  });
  return (await Promise.race([listing, late]).finally(() => done.abort())).stdout;
}
