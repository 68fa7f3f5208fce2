import { BACKUP_DISK_LABEL, type AddedDisk } from "@cluster-os/api";
import { describeError } from "@cluster-os/std";
import { classify, type Findings } from "../contents.ts";
import { describeContents, type Disk } from "../disk.ts";
import { PARTITION_NAMES } from "../layout.ts";
import { withParents } from "./block-devices.ts";
import { readDisk } from "./inspect.ts";
import { isInUse, storageDiskUuid } from "./storage-label.ts";

const MIN_BYTES = 2 * 2 ** 30;

export type Examination =
  | { readonly kind: "added"; readonly added: AddedDisk }
  /** `text` continues a sentence that starts with the disk. */
  | { readonly kind: "blank" | "data" | "unusable"; readonly text: string };

/** Finds out whether shared storage may use a disk. It writes nothing. */
export async function examine(disk: Disk, known: readonly AddedDisk[]): Promise<Examination> {
  const unusable = (text: string): Examination => ({ kind: "unusable", text });
  try {
    const uuid = await storageDiskUuid(disk.path);
    const added = known.find((candidate) => candidate.uuid === uuid);
    if (added) return { kind: "added", added };
    if ((await withParents(disk.path)).length > 1) return unusable("is not a whole disk");
    if (await isInUse(disk.path)) return unusable("is in use: mounted, swap, or part of an array or volume");
    const findings = await readDisk(disk);
    const obstacle = obstacleOf(disk, findings);
    if (obstacle !== undefined) return unusable(obstacle);
    const contents = classify(findings);
    // A label must not be able to rewrite the question on the terminal.
    const text = describeContents({ ...disk, contents }).replace(/\p{Cc}/gu, "?");
    return { kind: contents.kind === "blank" ? "blank" : "data", text };
  } catch (error) {
    return unusable(`cannot be read (${describeError(error)})`);
  }
}

function obstacleOf(disk: Disk, { signatures, partitions }: Findings): string | undefined {
  const names = [
    ...signatures.map(({ label }) => label),
    ...partitions.flatMap(({ name, signature }) => [name, signature?.label ?? ""]),
  ];
  if (names.includes(BACKUP_DISK_LABEL)) return "is a backup disk";
  if (names.includes(PARTITION_NAMES.root) || names.includes(PARTITION_NAMES.data))
    return "is a Cluster-OS system disk (if it is an old one, clear it with wipefs)";
  if (disk.readOnly) return "is write-protected";
  return disk.bytes < MIN_BYTES ? "is smaller than 2 GiB" : undefined;
}
