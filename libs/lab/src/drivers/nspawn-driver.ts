import { mkdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { writeFileAtomic } from "@cluster-os/std/drivers";
import { LabError } from "../lab-error.ts";
import type { Capability, MachineDriver, MachineResource } from "../machine-driver.ts";
import type { LabNames } from "../names.ts";
import type { NspawnSpec, ProcessRef } from "../state.ts";
import { bootMachine } from "./boot.ts";
import { runInMachine, type ExecOptions, type ExecResult } from "./enter.ts";
import { readJournalOf } from "./journal.ts";
import { findLeader, findNspawn, isAlive, signalProcess } from "./processes.ts";
import type { LabStore } from "./store.ts";

export const NSPAWN_CAPABILITIES: readonly Capability[] = ["host-files", "k3s"];

/** Runs machines as systemd-nspawn containers on the host's kernel. */
export class NspawnDriver implements MachineDriver {
  readonly slowness = 1;
  readonly capabilities = NSPAWN_CAPABILITIES;
  readonly #names: LabNames;
  readonly #store: LabStore;
  readonly #spec: NspawnSpec | undefined;

  /** Without `spec`, it can only inspect machines. */
  constructor(names: LabNames, store: LabStore, spec?: NspawnSpec) {
    this.#names = names;
    this.#store = store;
    this.#spec = spec;
  }

  async boot(number: number): Promise<void> {
    if (this.#spec === undefined)
      throw new LabError("the lab is down", { hint: "bring it up: cluster-os up" });
    await bootMachine({ names: this.#names, store: this.#store, spec: this.#spec, number });
  }

  async leader(number: number): Promise<ProcessRef | undefined> {
    const state = await this.#store.readMachine(number);
    if (state?.leader !== undefined && (await isAlive(state.leader))) return state.leader;
    // A machine that rebooted itself has a new PID 1 under the same supervisor.
    if (state?.supervisor === undefined || !(await isAlive(state.supervisor))) return undefined;
    return findLeader(state.supervisor.pid);
  }

  /** A container has no kernel of its own that could panic. */
  fault(): Promise<undefined> {
    return Promise.resolve(undefined);
  }

  async exec(number: number, argv: readonly string[], options: ExecOptions): Promise<ExecResult> {
    const leader = await this.#requireLeader(number);
    const { joined } = this.#store.machine(number);
    return runInMachine(
      { leader, machine: `m${number}`, enter: this.#store.script("enter"), joined },
      argv,
      options,
    );
  }

  async requestStop(number: number): Promise<void> {
    const supervisor = (await this.#store.readMachine(number))?.supervisor;
    // systemd-nspawn turns this into the signal that makes a machine's systemd power off.
    const nspawn = supervisor === undefined ? undefined : await findNspawn(supervisor.pid);
    if (nspawn !== undefined) signalProcess(nspawn, "SIGTERM");
  }

  readJournal(number: number, args: readonly string[], options: ExecOptions): Promise<ExecResult> {
    return readJournalOf(join(this.#store.machine(number).upper, "var/log/journal"), args, options);
  }

  async writeFile(number: number, inMachine: string, content: string, mode: number): Promise<void> {
    const path = join(this.#store.machine(number).upper, inMachine);
    await mkdir(dirname(path), { recursive: true });
    await writeFileAtomic(path, content, { mode });
  }

  socket(number: number, inMachine: string): Promise<string> {
    return this.path(number, inMachine);
  }

  async path(number: number, inMachine: string): Promise<string> {
    return `/proc/${(await this.#requireLeader(number)).pid}/root${inMachine}`;
  }

  async resources(number: number): Promise<readonly MachineResource[]> {
    const { log, upper } = this.#store.machine(number);
    const leader = await this.leader(number);
    return [
      { name: "PID 1", value: leader === undefined ? "none: it is off" : String(leader.pid) },
      { name: "namespace", value: this.#names.machine(number) },
      { name: "console", value: log },
      { name: "disk", value: upper },
    ];
  }

  async #requireLeader(number: number): Promise<ProcessRef> {
    const leader = await this.leader(number);
    if (leader === undefined)
      throw new LabError(`m${number} is not running`, { hint: `start it: cluster-os start m${number}` });
    return leader;
  }
}
