import { randomUUID } from "node:crypto";
import { realpath, stat } from "node:fs/promises";
import { isDeepStrictEqual } from "node:util";
import type { AddedDisk } from "@cluster-os/api";
import {
  describeDisk,
  examine,
  formatSize,
  listDisks,
  resetDisk,
  run,
  tryRun,
  type Disk,
  type Examination,
} from "@cluster-os/disks";
import { CommandError } from "@cluster-os/std";
import {
  awaitAgent,
  confirmErase,
  readAddedDisks,
  readDesired,
  readReport,
  writeAddedDisk,
  type StorageHost,
} from "./host.ts";

const LIST = { hint: "`cluster-os storage add-disk` lists the disks" };

export async function showDisks(host: StorageHost): Promise<void> {
  const known = await readAddedDisks(host);
  const devices = new Map<string, string>();
  const usable: string[] = [];
  const unusable: string[] = [];
  for (const disk of await listDisks(host.scope)) {
    const found = await examine(disk, known);
    if (found.kind === "added") devices.set(found.added.uuid, disk.path);
    else (found.kind === "unusable" ? unusable : usable).push(`${describeDisk(disk)} ${found.text}`);
  }
  const added: string[] = [];
  for (const { uuid, name } of known)
    added.push(`${devices.get(uuid) ?? "no device"} (${name}): ${await stateOf(host, uuid)}, ID ${uuid}`);
  const sections = { "Can be added": usable, Added: added, "Cannot be added": unusable };
  for (const [title, lines] of Object.entries(sections))
    host.context.stdout.write(`${title}:\n  ${lines.join("\n  ") || "none"}\n`);
}

/** For a disk that is already added, it calls off a removal and waits again. */
export async function addDisk(host: StorageHost, word: string): Promise<void> {
  const { stdout } = host.context;
  const { uuid, name, bytes } = await claim(host, word);
  await writeAddedDisk(host, { uuid, name, bytes });
  const desired = await readDesired(host);
  if (desired?.osd === undefined || desired.disabled === true)
    return stdout.write(
      `Added ${word}. It stays unused until this node stores data; see cluster-os status\n`,
    );
  stdout.write(`Added ${word}. Waiting for Ceph to use it\n`);
  await awaitAgent(host, `Ceph does not use ${word} yet`, async () => (await stateOf(host, uuid)) === "Up");
  stdout.write(`Shared storage now uses ${word}\n`);
}

export async function removeDisk(host: StorageHost, word: string): Promise<void> {
  const { stdout } = host.context;
  const disk = await findAdded(host, word);
  await writeAddedDisk(host, { ...disk, remove: true });
  stdout.write(`Ceph is moving the data of ${word} to other disks\n`);
  const pending = `do not disconnect ${word} yet: its data is still moving, or the other disks have no room for it`;
  await awaitAgent(
    host,
    pending,
    async () => !(await readAddedDisks(host)).some(({ uuid }) => uuid === disk.uuid),
  );
  stdout.write(`Removed ${word}. You can disconnect it\n`);
}

async function findAdded(host: StorageHost, word: string): Promise<AddedDisk> {
  const byId = (await readAddedDisks(host)).find(({ uuid }) => uuid === word);
  if (byId) return byId;
  const { found } = await find(host, word);
  if (found.kind !== "added") throw new CommandError(`cannot remove ${word}: it is not an added disk`, LIST);
  return found.added;
}

async function claim(host: StorageHost, word: string): Promise<AddedDisk> {
  const { disk, found } = await find(host, word);
  if (found.kind === "added") return found.added;
  if (found.kind === "unusable") throw new CommandError(`cannot add ${disk.path}: it ${found.text}`, LIST);
  if (found.kind === "data") {
    await confirmErase(host, `${describeDisk(disk)} ${found.text}`);
    if (!isDeepStrictEqual(await find(host, word), { disk, found }))
      throw new CommandError(`nothing was erased: ${disk.path} has changed since the question`, LIST);
  }
  const { path, bytes, model, serial } = disk;
  const uuid = randomUUID();
  await resetDisk(path, bytes, uuid);
  // A few formats keep a signature further from the ends.
  await run("wipefs", ["--all", "--force", "--quiet", path]);
  // It fails if the kernel knows no partitions of the disk.
  await tryRun("partx", ["--delete", path]);
  const details = [model, formatSize(bytes), serial && `serial ${serial}`];
  return { uuid, bytes, name: details.filter(Boolean).join(", ") };
}

async function find(host: StorageHost, word: string): Promise<{ disk: Disk; found: Examination }> {
  const path = await realpath(word).catch(() => undefined);
  const isDevice = path !== undefined && (await stat(path)).isBlockDevice();
  const [disk] = isDevice ? await listDisks({ ...host.scope, only: [path] }) : [];
  if (disk === undefined) throw new CommandError(`"${word}" is not a disk of this node`, LIST);
  return { disk, found: await examine(disk, await readAddedDisks(host)) };
}

async function stateOf(host: StorageHost, uuid: string): Promise<string> {
  return (await readReport(host))?.disks?.find((disk) => disk.uuid === uuid)?.state ?? "Unknown";
}
