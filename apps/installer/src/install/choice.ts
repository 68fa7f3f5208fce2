import type { ClusterConfigFile } from "@cluster-os/config";
import {
  describeContents,
  describeDisk,
  formatSize,
  MIN_DISK_BYTES,
  type Disk,
  type InspectedDisk,
} from "@cluster-os/disks";

export type DiskRule = NonNullable<ClusterConfigFile["install"]>;

export type Choice =
  /** The disk holds nothing to lose. */
  | { readonly action: "install"; readonly disk: InspectedDisk }
  /** The settings allow erasing the disk after a countdown. */
  | { readonly action: "countdown"; readonly disk: InspectedDisk }
  /** One of these disks may be erased with consent at the keyboard. */
  | { readonly action: "ask"; readonly disks: readonly InspectedDisk[] }
  /** The host already has Cluster-OS. */
  | { readonly action: "keep"; readonly disk: InspectedDisk }
  | { readonly action: "stop"; readonly problem: string; readonly advice: string };

/** Decides where to install. `reinstall` is set by the Reinstall entry of the boot menu. */
export function chooseDisk(all: readonly InspectedDisk[], rule: DiskRule, reinstall: boolean): Choice {
  const disks = all.toSorted(byPreference);
  const installed = disks.find(
    (disk) => disk.contents.kind === "installed" && (!disk.removable || isNamed(disk, rule)),
  );
  if (installed && !reinstall) return { action: "keep", disk: installed };

  const usable = disks.filter((disk) => obstacle(disk, rule) === undefined);
  const namedDiskProblem = rule.disk === undefined ? undefined : checkNamedDisk(disks, rule);
  if (namedDiskProblem) return namedDiskProblem;
  const [first] = usable;
  if (first === undefined) return noUsableDisk(disks);

  const previous = usable.filter(
    ({ contents }) => contents.kind === "installed" || isDamagedInstallation(contents),
  );
  const replacing = reinstall && (installed !== undefined || previous.length > 0);
  const free =
    usable.find(({ contents }) => contents.kind === "unfinished") ??
    usable.find(({ contents }) => contents.kind === "blank");
  if (free && !replacing) return { action: "install", disk: free };

  if (rule.erase === "never") {
    return stop(
      "a disk would have to be erased, and install.erase is never.",
      "Add a blank disk, or set install.erase to ask in cluster-os.yaml.",
    );
  }
  // A reinstallation always needs the keyboard. Otherwise a host that keeps booting that entry would never stop.
  if (reinstall) return { action: "ask", disks: previous.length > 0 ? previous : usable };
  if (rule.erase === "always") return { action: "countdown", disk: previous[0] ?? first };
  return { action: "ask", disks: usable };
}

/** One line about a disk: what it is, and what is on it or why it cannot be used. */
export function diskLine(disk: InspectedDisk, rule: DiskRule): string {
  const reason = obstacle(disk, rule);
  return `${describeDisk(disk)} ${reason === undefined ? describeContents(disk) : `is not used: it ${reason}`}`;
}

/** Reads the answer to the consent prompt: `erase` for a single disk, or `erase 2` for the second in the list. */
export function consentedDisk<T>(answer: string, offered: readonly T[]): T | undefined {
  const match = /^erase(?:\s*(\d+))?$/i.exec(answer.trim());
  if (match === null) return undefined;
  if (match[1] === undefined) return offered.length === 1 ? offered[0] : undefined;
  return offered[Number(match[1]) - 1];
}

function obstacle(disk: InspectedDisk, rule: DiskRule): string | undefined {
  if (disk.contents.kind === "installer" || disk.contents.kind === "unreadable")
    return describeContents(disk);
  if (rule.disk !== undefined && !isNamed(disk, rule)) return "is not the disk that install.disk names";
  if (disk.readOnly) return "is write-protected";
  if (disk.bytes < MIN_DISK_BYTES) return `is too small (the minimum is ${formatSize(MIN_DISK_BYTES)})`;
  if (disk.removable && rule.disk === undefined) return "is a USB or removable disk";
  return undefined;
}

function isNamed({ serial, ids }: Disk, rule: DiskRule): boolean {
  const name = rule.disk?.trim().replace(/^\/dev\/disk\/by-id\//, "") ?? "";
  return name !== "" && (serial.toLowerCase() === name.toLowerCase() || ids.includes(name));
}

function checkNamedDisk(disks: readonly InspectedDisk[], rule: DiskRule): Choice | undefined {
  const [named, ...others] = disks.filter((disk) => isNamed(disk, rule));
  const advice =
    "Set install.disk in cluster-os.yaml to the serial number of a disk listed above, or remove it.";
  if (named === undefined)
    return stop(`install.disk names "${rule.disk}", but this machine has no such disk.`, advice);
  if (others.length > 0) {
    return stop(
      `install.disk names "${rule.disk}", which matches ${others.length + 1} disks.`,
      "Disconnect the other disks, or set install.disk to a name from /dev/disk/by-id.",
    );
  }
  const reason = obstacle(named, rule);
  return reason === undefined
    ? undefined
    : stop(`install.disk names ${named.path}, which ${reason}.`, advice);
}

function noUsableDisk(disks: readonly InspectedDisk[]): Choice {
  const minimum = formatSize(MIN_DISK_BYTES);
  const others = disks.filter(({ contents }) => contents.kind !== "installer");
  if (others.length === 0) {
    return stop(
      "no disk was found.",
      `Connect a disk of at least ${minimum}. If there is one, set the disk mode to AHCI (not RAID) in the firmware setup.`,
    );
  }
  const tooSmall = others.every(({ bytes }) => bytes < MIN_DISK_BYTES);
  return stop(
    tooSmall ? "every disk is too small." : "none of the disks can be used.",
    `Connect an internal disk of at least ${minimum}. To use a USB disk, set install.disk in cluster-os.yaml to its serial number.`,
  );
}

function isDamagedInstallation(contents: InspectedDisk["contents"]): boolean {
  return contents.kind === "data" && contents.ours;
}

/** NVMe first, then the largest. The serial number breaks ties, because device names can change between boots. */
function byPreference(left: Disk, right: Disk): number {
  return (
    Number(right.nvme) - Number(left.nvme) ||
    right.bytes - left.bytes ||
    left.serial.localeCompare(right.serial) ||
    left.path.localeCompare(right.path)
  );
}

function stop(problem: string, advice: string): Choice {
  return { action: "stop", problem, advice };
}
