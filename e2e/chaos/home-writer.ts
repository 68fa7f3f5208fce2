import type { Machine } from "@cluster-os/lab";
import { delay, waitFor } from "@cluster-os/std/drivers";
import { FLUSHED_WRITE } from "../support/flushed-write.ts";
import { MINUTE_MS } from "../support/scenario.ts";
import { scaled, withDeadline } from "./deadline.ts";
import { describeLostFiles, listCommand, lostFiles, readersOf } from "./home-files.ts";
import { log } from "./log.ts";
import { Tally } from "./tally.ts";

export const HOME_USER = "chaos";
export const DIRECTORY = `/home/${HOME_USER}/flushed`;
const PAUSE_MS = 10_000;
const TIMEOUT_MS = 6 * MINUTE_MS;

/**
 * Writes flushed files to one directory of /home from every machine. The host stores the acknowledgements, because the writing machine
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
    for (const reader of readersOf(this.#machines, round)) {
      const lost = lostFiles(acknowledged, await readFiles(reader, DIRECTORY));
      found.push(...describeLostFiles(`/home on ${reader.name}`, lost));
    }
    return found;
  }

  /** A write has no timeout: one that a fault delays still counts when it is acknowledged. */
  async #writeFrom(machine: Machine, signal: AbortSignal): Promise<void> {
    for (let number = 1; !signal.aborted; number += 1) {
      const name = `${machine.name}-${number}`;
      const startedAt = performance.now();
      const result = await machine.exec(writeCommand(name), { signal }).catch(() => undefined);
      if (result?.exitCode === 0) {
        this.tally.acknowledge(name, performance.now());
        this.#startedAt.set(machine, startedAt);
      } else this.tally.fail();
      await delay(PAUSE_MS);
    }
  }

  async #blockedMachines(): Promise<readonly Machine[]> {
    const since = performance.now();
    const blocked = (): readonly Machine[] =>
      this.#machines.filter((machine) => (this.#startedAt.get(machine) ?? 0) < since);
    const options = { what: "a write from every machine", timeoutMs: scaled(TIMEOUT_MS), everyMs: 1_000 };
    await waitFor(() => blocked().length === 0, options).catch(() => undefined);
    return blocked();
  }
}

/** A command that writes and flushes a file that contains its own name. */
export function writeCommand(name: string): readonly string[] {
  return ["sh", "-c", `${FLUSHED_WRITE}\nflushed_write "$@"`, "sh", DIRECTORY, name];
}

/** Returns the output of {@link listCommand}. A file that cannot be read is missing from it. */
export async function readFiles(
  reader: Machine,
  directory: string,
  names?: readonly string[],
): Promise<string> {
  const what = `${reader.name} to read ${directory}`;
  const { stdout, stderr } = await withDeadline(what, TIMEOUT_MS, reader.exec(listCommand(directory, names)));
  if (stderr !== "") log(`${reader.name}, in ${directory}: ${stderr.split("\n", 1).join()}`);
  return stdout;
}
