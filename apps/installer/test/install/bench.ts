/** A host made of loop devices. The installer sees only the devices that were added here. */
import { execFileSync } from "node:child_process";
import { createHash, randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { BootMode } from "../../src/install/choice.ts";
import type { BootLoader } from "../../src/install/drivers/boot-loader.ts";
import { runInstaller, type InstallerOptions } from "../../src/install/installer.ts";

export const GB = 1e9;
export const KEY = Buffer.alloc(32, 7).toString("base64");
export const BUILD_TIME = 1_790_000_000;

export function sh(program: string, args: readonly string[], input = ""): string {
  return execFileSync(program, args, { input, encoding: "utf8", stdio: "pipe" }).trim();
}

export interface Loop {
  readonly path: string;
  readonly file: string;
}

export interface RunOptions {
  readonly task?: InstallerOptions["task"];
  /** The node that the host was started from. */
  readonly server?: string;
  /** Default: uefi. */
  readonly mode?: BootMode;
  readonly hiddenNvmeDisks?: number;
  /** Answers to the prompts, in order. `undefined` lets a countdown pass. Afterwards the answer is "off". */
  readonly answers?: readonly (string | undefined | (() => string))[];
  readonly onLine?: (line: string) => void;
  readonly bootLoader?: BootLoader;
}

export class Bench {
  readonly directory = fs.mkdtempSync(join(tmpdir(), "cluster-os-install-"));
  readonly medium = join(this.directory, "medium");
  readonly idDirectory = join(this.directory, "by-id");
  readonly #created: Loop[] = [];
  #visible: Loop[] = [];

  /** Adds a blank disk, or one with the contents of `copyOf`. */
  disk(bytes: number, options: { sectorBytes?: number; copyOf?: string; id?: string } = {}): Loop {
    const file = join(this.directory, `disk-${randomBytes(4).toString("hex")}`);
    if (options.copyOf) fs.renameSync(options.copyOf, file);
    else sh("truncate", ["--size", String(bytes), file]);
    const sector = String(options.sectorBytes ?? 512);
    const loop = {
      file,
      path: sh("losetup", ["--find", "--show", "--partscan", "--sector-size", sector, file]),
    };
    this.#created.push(loop);
    this.#visible.push(loop);
    if (options.id) {
      fs.mkdirSync(this.idDirectory, { recursive: true });
      fs.symlinkSync(loop.path, join(this.idDirectory, options.id));
    }
    return loop;
  }

  unplug(loop: Loop): void {
    this.#visible = this.#visible.filter((one) => one !== loop);
  }

  /** Adds a large stick. It uses ext4, because not every kernel that runs the tests can mount FAT. */
  stick(settings: string | Uint8Array | undefined): Loop {
    const stick = this.disk(64 * GB, { id: "usb-Stick" });
    partition(stick, "label: dos\nsize=8MiB, type=c\nsize=8MiB, type=ef\n");
    this.#format(
      `${stick.path}p1`,
      "CLUSTER-OS",
      settings === undefined ? {} : { "cluster-os.yaml": settings },
    );
    this.#format(`${stick.path}p2`, "COS-BOOT", liveFiles());
    fs.mkdirSync(this.medium);
    sh("mount", [`${stick.path}p2`, this.medium]);
    return stick;
  }

  /** Adds a read-only medium with the files of the ISO. */
  iso(settings: string): Loop {
    const iso = this.disk(8e6);
    this.#format(iso.path, "INSTALLER", { ...liveFiles(), "cluster-os.yaml": settings });
    fs.mkdirSync(this.medium);
    sh("mount", ["--read-only", iso.path, this.medium]);
    return iso;
  }

  /** Adds the files that a network boot downloads before the installer starts. */
  download(): void {
    writeTree(this.medium, liveFiles());
  }

  /** Adds a disk with one file system that holds a file. */
  dataDisk(bytes: number, id?: string): Loop {
    const disk = this.disk(bytes, id === undefined ? {} : { id });
    partition(disk, "label: gpt\nsize=16MiB\n");
    this.#format(`${disk.path}p1`, "photos", { "holiday.jpg": randomBytes(100_000) });
    return disk;
  }

  /** Mounts a device for the duration of `work`. */
  within<T>(device: string, work: (directory: string) => T): T {
    const directory = fs.mkdtempSync(join(this.directory, "mount-"));
    sh("mount", [device, directory]);
    try {
      return work(directory);
    } finally {
      sh("umount", [directory]);
    }
  }

  async run(options: RunOptions = {}) {
    const { task = "install", answers = [], onLine, bootLoader } = options;
    const [first, ...others] = this.#visible.map(({ path }) => path);
    if (first === undefined) throw new Error("the bench has no devices");
    const shown: string[] = [];
    const logged: string[] = [];
    const prompts: string[] = [];
    const pending = [...answers];
    const log = (line: string): void => {
      logged.push(line);
      onLine?.(line);
    };
    const next = await runInstaller({
      mediumDirectory: this.medium,
      workDirectory: join(this.directory, "work"),
      devices: { only: [first, ...others], idDirectory: this.idDirectory },
      sysDirectory: this.#sysfs(options),
      task,
      server: options.server,
      // The small test system has no GRUB.
      bootLoader: bootLoader ?? { install: async () => undefined, register: async () => undefined },
      screen: {
        log,
        show: (line) => {
          shown.push(line);
          log(line);
        },
        ask: async (prompt) => {
          prompts.push(prompt);
          const answer = pending.length > 0 ? pending.shift() : "off";
          return typeof answer === "function" ? answer() : answer;
        },
      },
    });
    return { next, screen: shown.join("\n"), journal: logged.join("\n"), prompts };
  }

  /** Releases every mount and loop device, also if one of them fails. */
  close(): void {
    const mounts = fs
      .readFileSync("/proc/self/mounts", "utf8")
      .split("\n")
      .map((line) => line.split(" ")[1] ?? "")
      .filter((target) => target.startsWith(`${this.directory}/`));
    const commands = [
      ...mounts.reverse().map((target) => ["umount", "--lazy", target]),
      ...this.#created.map(({ path }) => ["losetup", "--detach", path]),
      ["rm", "-rf", "--one-file-system", this.directory],
    ];
    const errors: unknown[] = [];
    for (const [program = "", ...args] of commands) {
      try {
        sh(program, args);
      } catch (error) {
        errors.push(error);
      }
    }
    if (errors.length > 0) throw new AggregateError(errors, "the bench was not released completely");
  }

  /** The part of sysfs that describes the firmware. */
  #sysfs({ mode = "uefi", hiddenNvmeDisks = 0 }: RunOptions): string {
    const sys = fs.mkdtempSync(join(this.directory, "sys-"));
    writeTree(sys, {
      "devices/sata/remapped_nvme": `${hiddenNvmeDisks}\n`,
      "devices/usb/class": "0x0c0330\n",
    });
    if (mode === "uefi") writeTree(sys, { "firmware/efi/fw_platform_size": "64\n" });
    fs.mkdirSync(join(sys, "bus/pci/devices"), { recursive: true });
    fs.symlinkSync(join(sys, "devices/sata"), join(sys, "bus/pci/devices/0000:00:17.0"));
    fs.symlinkSync(join(sys, "devices/usb"), join(sys, "bus/pci/devices/0000:00:14.0"));
    return sys;
  }

  #format(device: string, label: string, files: Files): void {
    const tree = fs.mkdtempSync(join(this.directory, "tree-"));
    writeTree(tree, files);
    sh("mkfs.ext4", ["-q", "-L", label, "-d", tree, device]);
  }
}

type Files = Readonly<Record<string, string | Uint8Array>>;

export function writeTree(directory: string, files: Files): void {
  for (const [path, content] of Object.entries(files)) {
    fs.mkdirSync(dirname(join(directory, path)), { recursive: true });
    fs.writeFileSync(join(directory, path), content);
  }
}

let live: Files | undefined;

/** The directory /live of a stick, with a very small system. */
export function liveFiles(): Files {
  if (live) return live;
  const directory = fs.mkdtempSync(join(tmpdir(), "cluster-os-payload-"));
  try {
    const tree = join(directory, "tree");
    writeTree(tree, { "etc/machine-id": "", "boot/vmlinuz": randomBytes(200_000), "usr/lib/tool": "tool" });
    fs.chownSync(join(tree, "usr/lib/tool"), 12, 34);
    fs.chmodSync(join(tree, "usr/lib/tool"), 0o4750);
    fs.symlinkSync("usr/lib", join(tree, "lib"));
    sh("mksquashfs", [
      tree,
      join(directory, "image"),
      "-quiet",
      "-no-progress",
      "-mkfs-time",
      String(BUILD_TIME),
    ]);
    const image = fs.readFileSync(join(directory, "image"));
    const sha256 = createHash("sha256").update(image).digest("hex");
    const manifest = { version: 1, sha256, bytes: image.length, unpackedBytes: 300_000 };
    return (live = { "live/filesystem.squashfs": image, "live/filesystem.json": JSON.stringify(manifest) });
  } finally {
    fs.rmSync(directory, { recursive: true });
  }
}

export function partition({ path }: Loop, script: string): void {
  sh("flock", [path, "sfdisk", "--quiet", "--no-reread", "--no-tell-kernel", path], script);
  sh("flock", [path, "partx", "--update", path]);
}

export function writeAt({ path }: Pick<Loop, "path">, position: number, bytes: Uint8Array): void {
  const fd = fs.openSync(path, "r+");
  try {
    fs.writeSync(fd, bytes, 0, bytes.length, position);
    fs.fsyncSync(fd);
  } finally {
    fs.closeSync(fd);
  }
}

/** A hash of every byte of a disk. cp turns every zero block into a hole, and tar records holes without reading them. */
export function fingerprint({ path, file }: Loop): string {
  const script = `set -eo pipefail
    sync "$1"
    cp --reflink=never --sparse=always "$2" "$2.copy"
    tar --create --sparse --format=gnu --mtime=@0 --remove-files --absolute-names "$2.copy" | sha256sum`;
  return sh("bash", ["-c", script, "bash", path, file]);
}
