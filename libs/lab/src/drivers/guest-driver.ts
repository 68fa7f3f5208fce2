import { mkdir, rename, rm } from "node:fs/promises";
import { basename, join } from "node:path";
import { waitFor } from "@cluster-os/std/drivers";
import { LabError } from "../lab-error.ts";
import type { Capability, MachineDriver, MachineResource } from "../machine-driver.ts";
import type { LabNames } from "../names.ts";
import { findPanic, IMAGE_FILES, quoteForShell } from "../qemu.ts";
import type { GuestSpec, ProcessRef } from "../state.ts";
import { readJournalOfDisk } from "./disk-journal.ts";
import type { ExecOptions, ExecResult } from "./enter.ts";
import { addSeedFile, createJournalDisk, createSeed } from "./guest-disks.ts";
import { touch } from "./image.ts";
import { enterNamespace } from "./ip.ts";
import { pathExists } from "./layers.ts";
import { isAlive, readIfExists } from "./processes.ts";
import { createSshKey, forwardSocket, runBySsh, sshArguments, type SshTarget } from "./ssh.ts";
import type { LabStore, MachinePaths } from "./store.ts";
import type { Tools } from "./tools.ts";

/** What differs between the programs that run a guest's kernel. Addresses are in the guest's network namespace. */
export interface GuestRunner {
  readonly program: string;
  /** The name of the root disk in the machine's directory. */
  readonly diskFile: string;
  sshAddress(number: number): Pick<SshTarget, "host" | "port">;
  /** The address of the VNC server, if a guest has a screen. */
  screen?(number: number): string;
  /** Powers a guest on, and returns the process whose death is a power cut. */
  start(guest: Guest): Promise<ProcessRef>;
}

interface Guest {
  readonly number: number;
  /** Its name on the host, and that of its network namespace. */
  readonly name: string;
  readonly paths: MachinePaths;
  readonly disk: string;
  readonly tools: Tools;
}

interface GuestDriverOptions extends Pick<MachineDriver, "slowness" | "capabilities"> {
  readonly names: LabNames;
  readonly store: LabStore;
  readonly spec: GuestSpec;
  readonly runner: GuestRunner;
}

/** The time from power-on until SSH works, to be multiplied by the slowness. */
const SSH_TIMEOUT_MS = 180_000;

/** Runs machines with their own kernel, disk and CPUs. Commands run over SSH. */
export class GuestDriver implements MachineDriver {
  readonly slowness: number;
  readonly capabilities: readonly Capability[];
  readonly #names: LabNames;
  readonly #store: LabStore;
  readonly #spec: GuestSpec;
  readonly #runner: GuestRunner;

  constructor({ names, store, spec, runner, slowness, capabilities }: GuestDriverOptions) {
    this.#names = names;
    this.#store = store;
    this.#spec = spec;
    this.#runner = runner;
    this.slowness = slowness;
    this.capabilities = capabilities;
  }

  /** Cleanup finds an unrecorded guest through its network namespace. */
  async boot(number: number): Promise<void> {
    const [paths, name, tools] = [this.#store.machine(number), this.#names.machine(number), this.#tools()];
    await requireImage(this.#spec);
    await mkdir(paths.directory, { recursive: true });
    await createSshKey(this.#store.sshKey);
    await createSeed(tools, this.#store, paths, name);
    await createJournalDisk(tools, paths);
    // Keep the previous boot's console log for debugging.
    if (await pathExists(paths.log)) await rename(paths.log, `${paths.log}.1`);
    for (const path of [paths.pidFile, paths.monitor, paths.control]) await rm(path, { force: true });
    const disk = join(paths.directory, this.#runner.diskFile);
    const leader = await this.#runner.start({ number, name, paths, disk, tools });
    await this.#store.writeMachine({ number, cgroups: [], joined: [], leader });
  }

  async waitReachable(number: number): Promise<void> {
    const isDown = async (): Promise<boolean> =>
      (await this.leader(number)) === undefined || (await this.fault(number)) !== undefined;
    await waitFor(async () => (await isDown()) || (await this.exec(number, ["true"], {})).exitCode === 0, {
      what: `SSH on m${number}, whose console is in ${this.#store.machine(number).log}`,
      timeoutMs: SSH_TIMEOUT_MS * this.slowness,
      everyMs: 1000,
    });
  }

  async leader(number: number): Promise<ProcessRef | undefined> {
    const leader = (await this.#store.readMachine(number))?.leader;
    return (await isAlive(leader)) ? leader : undefined;
  }

  async fault(number: number): Promise<string | undefined> {
    return findPanic((await readIfExists(this.#store.machine(number).log)) ?? "");
  }

  exec(number: number, argv: readonly string[], options: ExecOptions): Promise<ExecResult> {
    return runBySsh(this.#sshTarget(number), argv, options);
  }

  async requestStop(number: number): Promise<void> {
    // The connection may close before the command returns.
    await this.exec(number, ["systemctl", "poweroff"], {}).catch(() => undefined);
  }

  readJournal(number: number, args: readonly string[], options: ExecOptions): Promise<ExecResult> {
    return readJournalOfDisk(this.#tools(), this.#store.machine(number), args, options);
  }

  writeFile(number: number, inMachine: string, content: string, mode: number): Promise<void> {
    return addSeedFile(this.#store.machine(number), { path: inMachine, content, mode });
  }

  socket(number: number, inMachine: string): Promise<string> {
    const local = join(this.#store.machine(number).directory, basename(inMachine));
    return forwardSocket(this.#sshTarget(number), local, inMachine);
  }

  path(number: number, inMachine: string): Promise<string> {
    const hint = `read it there: cluster-os shell m${number} -- cat ${inMachine}`;
    return Promise.reject(
      new LabError(`m${number} has a disk of its own, which this host does not see`, { hint }),
    );
  }

  async resources(number: number): Promise<readonly MachineResource[]> {
    const { log, directory, pidFile } = this.#store.machine(number);
    const leader = await this.leader(number);
    const enter = `ip netns exec ${this.#names.machine(number)}`;
    const ssh = quoteForDisplay(["ssh", ...sshArguments(this.#sshTarget(number))]);
    const screen = this.#runner.screen?.(number);
    const file = (await pathExists(pidFile)) ? ` (${pidFile})` : "";
    return [
      {
        name: this.#runner.program,
        value: leader === undefined ? "none: it is off" : `process ${leader.pid}${file}`,
      },
      { name: "SSH", value: `${enter} ${ssh}` },
      ...(screen === undefined
        ? []
        : [{ name: "screen", value: `VNC at ${screen}: ${enter} vncviewer ${screen}` }]),
      { name: "console", value: log },
      { name: "disk", value: join(directory, this.#runner.diskFile) },
    ];
  }

  #tools(): Tools {
    return { tree: this.#spec.tools, script: this.#store.script("tools") };
  }

  #sshTarget(number: number): SshTarget {
    return {
      ...this.#runner.sshAddress(number),
      name: `m${number}`,
      enter: enterNamespace(this.#names.machine(number)),
      key: this.#store.sshKey,
      control: this.#store.machine(number).control,
    };
  }
}

async function requireImage({ image, tools }: GuestSpec): Promise<void> {
  for (const path of [join(image, IMAGE_FILES.disk), join(tools, "usr/bin")]) {
    if (await pathExists(path)) continue;
    throw new LabError(`the lab's disk image or tools directory is missing: ${path}`, {
      hint: "recreate the lab: cluster-os down, then cluster-os up",
    });
  }
  await touch(image);
}

/** Formats a command for display, quoting only the words that need it. */
function quoteForDisplay(argv: readonly string[]): string {
  return argv.map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : quoteForShell([word]))).join(" ");
}
