/** The files through which `cluster-os storage` and storage-agent communicate. */
import { mkdir, readdir, stat } from "node:fs/promises";
import { ADDED_DISKS_DIRECTORY, AddedDisk, StorageNodeSpec, StorageNodeStatus } from "@cluster-os/api";
import type { DeviceScope } from "@cluster-os/disks";
import { CommandError } from "@cluster-os/std";
import { delay, readJsonIfValid, writeFileAtomic } from "@cluster-os/std/drivers";
import type { Context } from "../../cluster/context.ts";

const WAIT_MS = 180_000;

export interface StorageHost {
  readonly context: Pick<Context, "stdout" | "confirm" | "clock" | "pollMs">;
  /** storage-agent's state directory. */
  readonly state: string;
  readonly reportPath: string;
  readonly scope: DeviceScope;
  readonly isConfirmed: boolean;
}

export function readDesired({ state }: StorageHost): Promise<StorageNodeSpec | undefined> {
  return readJsonIfValid(`${state}/desired.json`, StorageNodeSpec);
}

/** Undefined unless storage-agent has written its report within the last minute. */
export async function readReport({
  reportPath,
  context,
}: StorageHost): Promise<StorageNodeStatus | undefined> {
  const writtenAt = (await stat(reportPath).catch(() => undefined))?.mtimeMs ?? -Infinity;
  return context.clock.wallTime() - writtenAt < 60_000
    ? readJsonIfValid(reportPath, StorageNodeStatus)
    : undefined;
}

export async function readAddedDisks({ state }: StorageHost): Promise<AddedDisk[]> {
  const directory = `${state}/${ADDED_DISKS_DIRECTORY}`;
  const names = (await readdir(directory).catch(() => [])).filter((name) => name.endsWith(".json"));
  const disks = await Promise.all(names.map((name) => readJsonIfValid(`${directory}/${name}`, AddedDisk)));
  return disks.filter((disk) => disk !== undefined);
}

export async function writeAddedDisk({ state }: StorageHost, disk: AddedDisk): Promise<void> {
  const directory = `${state}/${ADDED_DISKS_DIRECTORY}`;
  await mkdir(directory, { recursive: true, mode: 0o700 });
  await writeFileAtomic(`${directory}/${disk.uuid}.json`, JSON.stringify(disk), { mode: 0o600 });
}

export async function confirmErase({ context, isConfirmed }: StorageHost, what: string): Promise<void> {
  if (isConfirmed || (await context.confirm?.(`${what}.\nErase it? This cannot be undone.`))) return;
  throw new CommandError(`nothing was erased: ${what}`, { hint: "if you do not need the data, add --yes" });
}

/** Waits for storage-agent, which continues if this command exits. `pending` describes the unfinished work. */
export async function awaitAgent(
  host: StorageHost,
  pending: string,
  isDone: () => Promise<boolean>,
): Promise<void> {
  const { clock, pollMs } = host.context;
  const end = clock.now() + WAIT_MS;
  while (!(await isDone())) {
    if (clock.now() >= end) {
      const { message } = (await readReport(host)) ?? { message: "storage-agent is not reporting" };
      throw new CommandError(message === undefined ? pending : `${pending} (${message})`, {
        log: "journalctl -u cluster-os-storage",
        hint: "the same command, to wait longer; the work continues without it",
      });
    }
    await delay(pollMs);
  }
}
