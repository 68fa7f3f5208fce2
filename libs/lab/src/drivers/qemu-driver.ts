import { basename, join } from "node:path";
import { LabError } from "../lab-error.ts";
import type { MachineDriver, MachineResource } from "../machine-driver.ts";
import type { LabNames } from "../names.ts";
import { quoteForShell, findPanic, vncPort } from "../qemu.ts";
import type { LabState, ProcessRef, QemuSpec } from "../state.ts";
import { readJournalOfDisk } from "./disk-journal.ts";
import type { ExecOptions, ExecResult } from "./enter.ts";
import { addSeedFile, emulateMachine } from "./qemu-boot.ts";
import { isAlive, readIfExists } from "./processes.ts";
import { forwardSocket, runBySsh, sshArguments, type SshTarget } from "./ssh.ts";
import type { LabStore } from "./store.ts";
import type { Tools } from "./tools.ts";

/** Runs machines as QEMU VMs, each with its own kernel, disk and CPUs. Commands run over SSH. */
export class QemuDriver implements MachineDriver {
  readonly slowness: number;
  readonly #names: LabNames;
  readonly #store: LabStore;
  readonly #spec: QemuSpec;

  constructor(names: LabNames, store: LabStore, spec: QemuSpec) {
    this.#names = names;
    this.#store = store;
    this.#spec = spec;
    this.slowness = spec.accelerator === "kvm" ? 2 : 8;
  }

  async boot(number: number, _lab: LabState): Promise<void> {
    await emulateMachine({ names: this.#names, store: this.#store, spec: this.#spec, number });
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
    const { log, image, pidFile } = this.#store.machine(number);
    const qemu = await this.leader(number);
    const enter = `ip netns exec ${this.#names.machine(number)}`;
    const ssh = quoteForDisplay(["ssh", ...sshArguments({ number, key: this.#store.sshKey })]);
    return [
      { name: "QEMU", value: qemu === undefined ? "none: it is off" : `process ${qemu.pid} (${pidFile})` },
      { name: "SSH", value: `${enter} ${ssh}` },
      {
        name: "screen",
        value: `VNC at 127.0.0.1:${vncPort(number)}: ${enter} vncviewer 127.0.0.1:${vncPort(number)}`,
      },
      { name: "console", value: log },
      { name: "disk", value: image },
    ];
  }

  #tools(): Tools {
    return { tree: this.#spec.tools, script: this.#store.script("tools") };
  }

  #sshTarget(number: number): SshTarget {
    return {
      number,
      name: this.#names.machine(number),
      tools: this.#tools(),
      key: this.#store.sshKey,
      control: this.#store.machine(number).control,
    };
  }
}

/** Formats a command for display, quoting only the words that need it. */
function quoteForDisplay(argv: readonly string[]): string {
  return argv.map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : quoteForShell([word]))).join(" ");
}
