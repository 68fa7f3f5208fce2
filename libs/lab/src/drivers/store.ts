import { mkdir, readdir, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { execa } from "execa";
import { readFileIfExists, writeFileAtomic } from "@cluster-os/std/drivers";
import type { z } from "zod";
import { LabError } from "../lab-error.ts";
import { LabState, MachineState } from "../state.ts";

/** The host paths of one machine's files. */
export interface MachinePaths {
  readonly directory: string;
  readonly upper: string;
  readonly work: string;
  /** The mount point of its root, which is mounted only in its own mount namespace. */
  readonly root: string;
  /** The parent of its directories that are bind-mounted from the host's file system, bypassing the overlay. */
  readonly real: string;
  readonly log: string;
  readonly cgroups: string;
  readonly joined: string;
  /** Guests only: the disk for systemd's journal, and the cloud-init seed disk. */
  readonly journal: string;
  readonly seed: string;
  /** VMs only: QEMU's monitor socket and PID file, and the SSH control socket. */
  readonly monitor: string;
  readonly pidFile: string;
  readonly control: string;
}

/** A lab's state directory, which holds its records and its machines' disks. */
export class LabStore {
  readonly directory: string;

  constructor(directory: string) {
    this.directory = directory;
  }

  /** The private SSH key for VMs. The public key has the same path with .pub appended. */
  get sshKey(): string {
    return join(this.directory, "ssh-key");
  }

  script(name: "launch" | "enter" | "tools"): string {
    return join(this.directory, name);
  }

  machine(number: number): MachinePaths {
    const directory = join(this.directory, `m${number}`);
    return {
      directory,
      upper: join(directory, "upper"),
      work: join(directory, "work"),
      root: join(directory, "root"),
      real: join(directory, "disk"),
      log: join(directory, "console.log"),
      cgroups: join(directory, "cgroups"),
      joined: join(directory, "joined"),
      journal: join(directory, "journal.img"),
      seed: join(directory, "seed.img"),
      monitor: join(directory, "monitor.sock"),
      pidFile: join(directory, "qemu.pid"),
      control: join(directory, "ssh.sock"),
    };
  }

  readLab(): Promise<LabState | undefined> {
    return readRecord(join(this.directory, "lab.json"), LabState);
  }

  writeLab(state: LabState): Promise<void> {
    return writeRecord(join(this.directory, "lab.json"), state);
  }

  readMachine(number: number): Promise<MachineState | undefined> {
    return readRecord(join(this.machine(number).directory, "machine.json"), MachineState);
  }

  /** Records a machine. Also writes its cgroups as plain lists, one per line, for the scripts that join them. */
  async writeMachine(state: MachineState): Promise<void> {
    const { directory, cgroups, joined } = this.machine(state.number);
    await writeRecord(join(directory, "machine.json"), state);
    await writeFileAtomic(cgroups, lines(state.cgroups), { mode: 0o600 });
    await writeFileAtomic(joined, lines(state.joined), { mode: 0o600 });
  }

  /** Lists the numbers of the machines that have a directory, in order. */
  async machineNumbers(): Promise<number[]> {
    const entries = await readdir(this.directory).catch((error: NodeJS.ErrnoException) => {
      // An unreadable lab must not be reported as down.
      if (error.code === "EACCES")
        throw new LabError("some labs on this host are readable only by root", { hint: "run it with sudo" });
      return [];
    });
    return entries
      .flatMap((entry) => /^m([1-9][0-9]*)$/.exec(entry)?.[1] ?? [])
      .map(Number)
      .sort((left, right) => left - right);
  }

  exists(): Promise<boolean> {
    return stat(this.directory).then(
      () => true,
      () => false,
    );
  }

  async create(): Promise<void> {
    // The directory contains the machines' secrets, so only root may read it.
    await mkdir(this.directory, { recursive: true, mode: 0o700 });
  }
}

/** Removes a directory recursively, without descending into mounted file systems. */
export async function removeDirectory(path: string): Promise<void> {
  const { exitCode, stderr } = await execa("rm", ["-rf", "--one-file-system", "--", path], { reject: false });
  if (exitCode !== 0) throw new LabError(`could not remove ${path}: ${stderr.trim()}`);
}

/** Reads the host's boot ID, which changes at every reboot. */
export async function readBootId(): Promise<string> {
  return (await readFile("/proc/sys/kernel/random/boot_id", "utf8")).trim();
}

async function readRecord<T>(path: string, schema: z.ZodType<T>): Promise<T | undefined> {
  const content = await readFileIfExists(path);
  if (content === undefined) return undefined;
  try {
    return schema.parse(JSON.parse(content.toString("utf8")));
  } catch (cause) {
    throw new LabError(`${path} is not a record of this version of the lab`, {
      cause,
      hint: "stop its machines with the version that wrote it, or stop its processes and remove the directory",
    });
  }
}

async function writeRecord(path: string, record: unknown): Promise<void> {
  await writeFileAtomic(path, `${JSON.stringify(record, undefined, 2)}\n`, { mode: 0o600 });
}

function lines(items: readonly string[]): string {
  return items.map((item) => `${item}\n`).join("");
}
