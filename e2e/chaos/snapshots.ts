import type { Machine } from "@cluster-os/lab";
import { describeError } from "@cluster-os/std";
import { waitFor } from "@cluster-os/std/drivers";
import { TAKE_SNAPSHOT, type TakenSnapshot } from "../support/file-snapshots.ts";
import { MINUTE_MS } from "../support/scenario.ts";
import { scaled, withDeadline } from "./deadline.ts";
import { describeLostFiles, lostFiles } from "./home-files.ts";
import { DIRECTORY, readFiles, writeCommand } from "./home-writer.ts";
import { log } from "./log.ts";
import { findSnapshots, sampleOf, type AcknowledgedSnapshot } from "./snapshot-invariants.ts";
import type { Tally } from "./tally.ts";

const TIMEOUT_MS = 6 * MINUTE_MS;

export interface SnapshotCheck {
  readonly snapshots: number;
  /** The files that were compared, in all snapshots together. */
  readonly files: number;
  readonly violations: readonly string[];
}

/**
 * Takes snapshots of /home and reads them back. Each has a marker file that is overwritten afterwards: the other files never change,
 * so they cannot distinguish a snapshot from the live directory.
 */
export class Snapshots {
  readonly #homeWrites: Tally;
  readonly #acknowledged: AcknowledgedSnapshot[] = [];

  constructor(homeWrites: Tally) {
    this.#homeWrites = homeWrites;
  }

  get #marker(): string {
    return `marker-${this.#acknowledged.length + 1}`;
  }

  /** Call it before each snapshot, while the cluster is healthy. */
  async writeMarker(machine: Machine): Promise<void> {
    await runOnHome(machine, writeCommand(this.#marker));
  }

  /** Tries the servers in order, and returns whether one took a snapshot. An attempt waits while storage is unavailable. */
  async take(servers: readonly Machine[]): Promise<boolean> {
    for (const server of servers) {
      const files = [...this.#homeWrites.acknowledged(), this.#marker];
      try {
        const { name, directory } = JSON.parse(await server.run(TAKE_SNAPSHOT)) as TakenSnapshot;
        this.#acknowledged.push({ name, directory, files });
        log(`${server.name} took ${name}`);
        return true;
      } catch (error) {
        log(`no snapshot on ${server.name}: ${describeError(error)}`);
      }
    }
    return false;
  }

  /** Overwrites the live marker of the newest snapshot. */
  async changeMarker(machine: Machine): Promise<void> {
    const path = `${DIRECTORY}/marker-${this.#acknowledged.length}`;
    await runOnHome(machine, [
      "sh",
      "-ec",
      'echo changed | dd of="$1" conv=fsync,notrunc status=none',
      "sh",
      path,
    ]);
  }

  /** Checks that every snapshot exists. Reads all files of the newest, and all or a sample of the earlier ones. */
  async check(reader: Machine, earlier: "all" | "sample"): Promise<SnapshotCheck> {
    const entries = await runOnHome(reader, ["ls", `${DIRECTORY}/.snap`]);
    const { present, lost } = findSnapshots(this.#acknowledged, entries.split("\n"));
    const violations = lost.map(({ name }) => `the snapshot ${name} is missing on ${reader.name}`);
    let files = 0;
    for (const snapshot of present) {
      const sample =
        earlier === "all" || snapshot === this.#acknowledged.at(-1) ? undefined : sampleOf(snapshot);
      const listing = await readFiles(reader, `${DIRECTORY}/${snapshot.directory}`, sample);
      const expected = sample ?? snapshot.files;
      violations.push(
        ...describeLostFiles(`${snapshot.name} on ${reader.name}`, lostFiles(expected, listing)),
      );
      files += expected.length;
    }
    return { snapshots: present.length, files, violations };
  }
}

/** Repeats a command that fails, as it does while an evicted client reconnects. */
function runOnHome(machine: Machine, command: readonly string[]): Promise<string> {
  const what = `${machine.name} to access ${DIRECTORY}`;
  const running = waitFor(() => machine.run(command), { what, timeoutMs: scaled(MINUTE_MS), everyMs: 5_000 });
  return withDeadline(what, TIMEOUT_MS, running);
}
