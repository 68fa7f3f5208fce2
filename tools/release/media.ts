/** Copies files out of disk images, USB images and ISOs. Nothing is mounted, so this needs no root. */
import { createReadStream } from "node:fs";
import { mkdir, readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGunzip } from "node:zlib";
import { execa } from "execa";
import { ReleaseError } from "./error.ts";
import { digestOf } from "./files.ts";

/** Directories with the extracted parts of a medium. */
export interface Medium {
  /** The paths in `SYSTEM_PATHS`, from the node's root file system. */
  readonly system: string;
  /** The directory with the installer's cluster-os.yaml. A disk image has none. */
  readonly settings?: string;
}

const SYSTEM_PATHS = [
  "etc/cluster-os",
  "etc/debian_version",
  "etc/machine-id",
  "etc/munge",
  "etc/ssh",
  "root/.ssh",
  "var/lib/cluster-os",
  "var/lib/dpkg",
];

const ROOT_PARTITION_NAME = "cluster-os-root";

// Debian keeps sfdisk and debugfs out of a normal user's PATH.
const run = execa({ env: { PATH: `${process.env["PATH"]}:/usr/sbin:/sbin`, MTOOLS_SKIP_CHECK: "1" } });

/** Opens a compressed raw disk image. `qcow2` must have the same contents. */
export async function openDisk(compressed: string, qcow2: string, scratch: string): Promise<Medium> {
  const raw = await decompress(compressed, scratch);
  const compared = await run({ reject: false })`qemu-img compare -f raw -F qcow2 ${raw} ${qcow2}`;
  if (compared.exitCode === 1) {
    throw new ReleaseError(
      "differs from the qcow2 image. One of them was booted, changed or built at another time.",
    );
  }
  if (compared instanceof Error) throw compared;

  const root = (await partitionsOf(raw)).find(({ name }) => name === ROOT_PARTITION_NAME);
  if (root === undefined) throw new ReleaseError("has no root partition.");
  const system = join(scratch, "system");
  for (const path of SYSTEM_PATHS) await mkdir(join(system, dirname(path)), { recursive: true });
  // debugfs exits with 0 after errors. The caller notices that files are missing.
  const input = SYSTEM_PATHS.map((path) => `rdump /${path} system/${dirname(path)}\n`).join("");
  await run({ cwd: scratch, input })`debugfs -f - ${`disk.raw?offset=${root.offset}`}`;
  return { system };
}

export async function openUsbImage(compressed: string, scratch: string): Promise<Medium> {
  const [first, second] = await partitionsOf(await decompress(compressed, scratch));
  if (first === undefined || second === undefined) throw new ReleaseError("does not have two partitions.");
  const settings = join(scratch, "settings");
  await mkdir(settings);
  await run({ cwd: scratch })`mcopy -s -n -i disk.raw@@${first.offset} ::/ settings`;
  await run({ cwd: scratch })`mcopy -s -n -i disk.raw@@${second.offset} ::/live .`;
  return { system: await openLive(scratch), settings };
}

export async function openIso(iso: string, scratch: string): Promise<Medium> {
  const extract = ["-extract", "/live", "live", "-extract", "/cluster-os.yaml", "settings/cluster-os.yaml"];
  await run({ cwd: scratch })`xorriso -osirrox on -indev stdio:${iso} ${extract}`;
  await run`chmod -R u+w ${scratch}`;
  return { system: await openLive(scratch), settings: join(scratch, "settings") };
}

async function openLive(scratch: string): Promise<string> {
  const squashfs = join(scratch, "live/filesystem.squashfs");
  const { sha256 } = JSON.parse(await readFile(join(scratch, "live/filesystem.json"), "utf8")) as {
    readonly sha256?: string;
  };
  if (sha256 !== (await digestOf(squashfs)))
    throw new ReleaseError("has a system that does not match its checksum.");
  const system = join(scratch, "system");
  await run`unsquashfs -quiet -no-progress -no-xattrs -dest ${system} ${squashfs} ${SYSTEM_PATHS}`;
  return system;
}

async function decompress(compressed: string, scratch: string): Promise<string> {
  const raw = join(scratch, "disk.raw");
  const writer = run`dd of=${raw} bs=1M iflag=fullblock conv=sparse status=none`;
  // Node's zlib is faster than gzip.
  const [reader, gunzip] = [
    createReadStream(compressed, { highWaterMark: 1 << 20 }),
    createGunzip({ chunkSize: 1 << 20 }),
  ];
  const results = await Promise.allSettled([writer, pipeline(reader, gunzip, writer.stdin)]);
  for (const result of results) if (result.status === "rejected") throw result.reason;
  return raw;
}

async function partitionsOf(raw: string): Promise<{ readonly offset: number; readonly name: string }[]> {
  const { partitiontable } = JSON.parse((await run`sfdisk --json ${raw}`).stdout) as {
    readonly partitiontable: {
      readonly partitions?: readonly { readonly start: number; readonly name?: string }[];
    };
  };
  return (partitiontable.partitions ?? []).map(({ start, name = "" }) => ({ offset: start * 512, name }));
}
