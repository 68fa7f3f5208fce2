import type { ExecOptions, ExecResult } from "./drivers/enter.ts";
import type { ProcessRef } from "./state.ts";

/**
 * What only some drivers offer:
 * - own-kernel: kernel WireGuard, the kernel's Ceph client, cgroup v2, and a page cache that a power cut destroys.
 * - shipped-kernel: the stick's kernel, on virtual hardware.
 * - host-files: the host sees a machine's files and processes, and can share a directory with it.
 * - k3s: machines can run k3s instead of kubeadm.
 */
export type Capability = "own-kernel" | "shipped-kernel" | "host-files" | "k3s";

/** The operations that differ between containers and VMs: booting, running commands and reading status. */
export interface MachineDriver {
  /** The slowdown factor relative to running natively on the host. */
  readonly slowness: number;
  readonly capabilities: readonly Capability[];
  /** Boots a machine whose network exists, and resolves when it runs. Resources are recorded before they are created. */
  boot(number: number): Promise<void>;
  /** Waits until a booted machine accepts commands, or has stopped. A container accepts them at once. */
  waitReachable?(number: number): Promise<void>;
  /** Returns the machine's main process (its PID 1, or QEMU), or undefined if it is powered off. */
  leader(number: number): Promise<ProcessRef | undefined>;
  /** Returns the kernel's panic message if the machine is powered on but has crashed. */
  fault(number: number): Promise<string | undefined>;
  /** Runs a command in a running machine. */
  exec(number: number, argv: readonly string[], options: ExecOptions): Promise<ExecResult>;
  /** Requests a clean shutdown. The machine is off once {@link leader} returns undefined. */
  requestStop(number: number): Promise<void>;
  /** Reads the journal from the disk of a powered-off machine. `args` are passed to journalctl. */
  readJournal(number: number, args: readonly string[], options: ExecOptions): Promise<ExecResult>;
  /** Writes a file into a machine before its first boot. */
  writeFile(number: number, inMachine: string, content: string, mode: number): Promise<void>;
  /** Returns a host path that connects to the given socket in a running machine. */
  socket(number: number, inMachine: string): Promise<string>;
  /** Returns the host path of a file in a running machine. Throws if the host cannot access the machine's files. */
  path(number: number, inMachine: string): Promise<string>;
  /** Lists human-readable details for inspecting a machine from the host. */
  resources(number: number): Promise<readonly MachineResource[]>;
}

/** A machine's resource on the host, such as "console" with the path of its log. */
export interface MachineResource {
  readonly name: string;
  readonly value: string;
}
