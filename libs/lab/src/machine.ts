import { waitFor } from "@cluster-os/std/drivers";
import { cleanMachine } from "./drivers/clean.ts";
import { requireSuccess, type ExecOptions, type ExecResult } from "./drivers/enter.ts";
import { changeFabric, readFabric } from "./drivers/ip.ts";
import { acquireLock, lockNetwork } from "./drivers/lock.ts";
import { isAlive, signalProcess } from "./drivers/processes.ts";
import type { LabStore } from "./drivers/store.ts";
import { planFabric } from "./fabric.ts";
import { LabError } from "./lab-error.ts";
import type { Capability, MachineDriver, MachineResource } from "./machine-driver.ts";
import type { LabNames } from "./names.ts";
import type { LabState } from "./state.ts";

export interface MachineStatus {
  readonly isRunning: boolean;
  /** The host PID of the machine's main process: its PID 1, or its QEMU. */
  readonly leader: number | undefined;
  /** The kernel's panic message, if the machine is powered on but has crashed. */
  readonly fault?: string;
}

export interface LogOptions {
  /** Only this unit's lines. */
  readonly unit?: string;
  /** The number of lines from the end. Default: all. */
  readonly lines?: number;
  /** Streams new lines until the signal is aborted or the machine stops. */
  readonly follow?: boolean;
  /** Whether the lines are printed to standard output or returned in the result. Default "inherit". */
  readonly stdout?: "inherit" | "capture";
  readonly signal?: AbortSignal;
}

/** The timeouts for booting, and for shutting down before the power is cut. Both are multiplied by the driver's slowness. */
const BOOT_TIMEOUT_MS = 60_000;
const STOP_TIMEOUT_MS = 15_000;
/** With its own kernel, a machine stops its pods gracefully and has systemd's default timeouts. */
const GUEST_STOP_TIMEOUT_MS = 60_000;

/** One machine of a lab: a Debian system with its own processes, network and disk. */
export class Machine {
  readonly number: number;
  /** The display name, such as "m1". It is not visible inside the machine. */
  readonly name: string;
  readonly #store: LabStore;
  readonly #names: LabNames;
  readonly #driver: MachineDriver;

  constructor(number: number, store: LabStore, names: LabNames, driver: MachineDriver) {
    this.number = number;
    this.name = `m${number}`;
    this.#store = store;
    this.#names = names;
    this.#driver = driver;
  }

  /** The slowdown factor relative to the host, for scaling timeouts. */
  get slowness(): number {
    return this.#driver.slowness;
  }

  has(capability: Capability): boolean {
    return this.#driver.capabilities.includes(capability);
  }

  async status(): Promise<MachineStatus> {
    const leader = await this.#driver.leader(this.number);
    const fault = leader === undefined ? undefined : await this.#driver.fault(this.number);
    const isRunning = leader !== undefined && fault === undefined;
    return { isRunning, leader: leader?.pid, ...(fault === undefined ? {} : { fault }) };
  }

  /** Runs a command and waits for it. Throws only if it cannot be started. A failure is reported in the exit code. */
  async exec(argv: readonly string[], options: ExecOptions = {}): Promise<ExecResult> {
    await this.#requireRunning();
    return this.#driver.exec(this.number, argv, options);
  }

  /** Runs a command and returns its standard output. Throws if it fails. */
  async run(argv: readonly string[], options: ExecOptions = {}): Promise<string> {
    return requireSuccess(this.name, argv, await this.exec(argv, options));
  }

  /** Returns the machine's IPv4 address on the LAN, or undefined if it has no lease or the lab has no router. */
  async lanAddress(): Promise<string | undefined> {
    const { lan } = await this.#lab();
    if (lan === undefined) return undefined;
    const addresses = await this.run(["ip", "-oneline", "-4", "address", "show", "to", lan.subnet]);
    // The mesh may be configured with an overlapping range. Only a DHCP address is marked dynamic.
    return /inet ([0-9.]+)\/.* dynamic /.exec(addresses)?.[1];
  }

  /** Runs a login shell, or `argv`, on this process's terminal. Returns the exit code. */
  async shell(argv: readonly string[] = ["/bin/bash", "--login"]): Promise<number> {
    const { exitCode } = await this.exec(argv, {
      stdin: "inherit",
      stdout: "inherit",
      stderr: "inherit",
      isInteractive: true,
    });
    return exitCode;
  }

  /** Reads the machine's journal, from its disk if it is not running. */
  async logs(options: LogOptions = {}): Promise<ExecResult> {
    const args = [
      "--no-pager",
      "--output=short-iso-precise",
      ...(options.unit === undefined ? [] : [`--unit=${options.unit}`]),
      ...(options.lines === undefined ? [] : [`--lines=${options.lines}`]),
    ];
    const execOptions: ExecOptions = {
      stdout: options.stdout ?? "inherit",
      ...(options.signal === undefined ? {} : { signal: options.signal }),
    };
    if (!(await this.status()).isRunning) return this.#driver.readJournal(this.number, args, execOptions);
    return this.exec(["journalctl", ...args, ...(options.follow === true ? ["--follow"] : [])], execOptions);
  }

  /** Waits until systemd has finished booting. Returns "running", or "degraded" if a unit failed. */
  async waitBooted(
    options: { timeoutMs?: number; signal?: AbortSignal } = {},
  ): Promise<"running" | "degraded"> {
    const outcome = await waitFor(
      async () => {
        // Stop waiting as soon as the kernel has panicked.
        if ((await this.status()).fault !== undefined) return "fault";
        const { stdout } = await this.exec(["systemctl", "is-system-running"]);
        const state = stdout.trim();
        return state === "running" || state === "degraded" ? state : undefined;
      },
      {
        what: `${this.name} to finish booting`,
        timeoutMs: options.timeoutMs ?? BOOT_TIMEOUT_MS * this.#driver.slowness,
        // Each poll takes CPU time from a slow machine's boot.
        everyMs: this.#driver.slowness > 1 ? 3000 : 50,
        ...(options.signal === undefined ? {} : { signal: options.signal }),
      },
    );
    if (outcome === "fault") await this.#requireRunning();
    return outcome === "degraded" ? "degraded" : "running";
  }

  /** Returns the host path of the machine's local API (bootstrap's socket). The path can change at every start. */
  async localApi(): Promise<string> {
    await this.#requireRunning();
    // The client looks for the root-only socket beside the other.
    await this.#driver.socket(this.number, "/run/cluster-os/root.sock");
    return this.#driver.socket(this.number, "/run/cluster-os/bootstrap.sock");
  }

  /** Returns the host path of a file in the running machine. Throws LabError for a VM, whose disk the host cannot access. */
  async path(inMachine: string): Promise<string> {
    await this.#requireRunning();
    return this.#driver.path(this.number, inMachine);
  }

  /** Lists the machine's resources on the host, and how to access them manually. */
  places(): Promise<readonly MachineResource[]> {
    return this.#driver.resources(this.number);
  }

  /** Boots the machine with its existing disk unless it is running, and waits until it accepts commands. */
  async start(): Promise<void> {
    await this.#powerOn();
    // The lock is free again, so that the power can be cut during the boot.
    await this.#driver.waitReachable?.(this.number);
  }

  async #powerOn(): Promise<void> {
    await using _lock = await this.#lock();
    if ((await this.#driver.leader(this.number)) !== undefined) return;
    await cleanMachine({ names: this.#names, store: this.#store }, this.number);
    const lab = await this.#lab();
    await connect(this.#names, lab, this.number);
    await this.#driver.boot(this.number);
  }

  /** Cuts the power: kills every process at once, flushes nothing, and removes the link. Does nothing if the machine is off. */
  async kill(): Promise<void> {
    // Kill before taking the lock, so that machines that are killed together lose power at the same moment.
    const leader = await this.#driver.leader(this.number);
    if (leader !== undefined) signalProcess(leader.pid, "SIGKILL");
    await using _lock = await this.#lock();
    await cleanMachine({ names: this.#names, store: this.#store }, this.number);
  }

  /** Shuts the machine down cleanly, and cuts its power if that takes too long. */
  async stop(): Promise<void> {
    await using _lock = await this.#lock();
    const state = await this.#store.readMachine(this.number);
    // Wait for the supervisor, which exits last and could otherwise boot the machine again.
    const last = state?.supervisor ?? state?.leader;
    if (last !== undefined && (await isAlive(last))) {
      await this.#driver.requestStop(this.number);
      await waitFor(async () => !(await isAlive(last)), {
        what: `${this.name} to shut down`,
        timeoutMs: (this.has("own-kernel") ? GUEST_STOP_TIMEOUT_MS : STOP_TIMEOUT_MS) * this.#driver.slowness,
      }).catch(() => undefined);
    }
    await cleanMachine({ names: this.#names, store: this.#store }, this.number);
  }

  /** Writes a file to the disk of a powered-off machine, before its first boot. */
  async place(inMachine: string, content: string, mode: number): Promise<void> {
    if ((await this.#driver.leader(this.number)) !== undefined)
      throw new LabError(`${this.name} is running: its disk cannot be changed from outside`);
    await this.#driver.writeFile(this.number, inMachine, content, mode);
  }

  #lock(): Promise<AsyncDisposable> {
    return acquireLock(`machine ${this.#names.machine(this.number)}`, { what: this.name, timeoutMs: 60_000 });
  }

  async #lab(): Promise<LabState> {
    const lab = await this.#store.readLab();
    if (lab === undefined) throw new LabError("the lab is down", { hint: "bring it up: cluster-os up" });
    return lab;
  }

  async #requireRunning(): Promise<void> {
    const { leader, fault } = await this.status();
    if (leader === undefined)
      throw new LabError(`${this.name} is not running`, { hint: `start it: cluster-os start ${this.name}` });
    if (fault !== undefined) {
      throw new LabError(`${this.name}'s kernel stopped: ${fault}`, {
        log: this.#store.machine(this.number).log,
        hint: `cut its power and start it again: cluster-os kill ${this.name}, cluster-os start ${this.name}`,
      });
    }
  }
}

/** Reconciles the network with the lab's state. The machines in `also` are connected even if they are still off. */
export async function connect(names: LabNames, lab: LabState, ...also: readonly number[]): Promise<void> {
  await using _lock = await lockNetwork(names.fabric);
  const observed = await readFabric(names);
  const present = observed.namespaces.flatMap((name) => names.numberOf(name) ?? []);
  const machines = [...new Set([...present, ...also])].sort((left, right) => left - right);
  const desired = { machines, groups: lab.groups, unplugged: lab.unplugged };
  await changeFabric(names, planFabric(names, observed, desired));
}
