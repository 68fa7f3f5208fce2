import { writeFileAtomic } from "@cluster-os/std/drivers";
import { readCgroupInfo } from "./drivers/cgroup-files.ts";
import { cleanLab } from "./drivers/clean.ts";
import { probeHost } from "./drivers/host.ts";
import { attachHostBridge, checkHostBridge } from "./drivers/host-bridge.ts";
import { raiseHostSettings, restoreHostSettings } from "./drivers/host-settings.ts";
import { isNamespaceDirectoryMounted, listNamespaces, unmountNamespaceDirectory } from "./drivers/ip.ts";
import { acquireLock } from "./drivers/lock.ts";
import { NspawnDriver } from "./drivers/nspawn-driver.ts";
import { LabStore, readBootId } from "./drivers/store.ts";
import { createLan } from "./drivers/lan.ts";
import { lanOf, type LanSite } from "./lan.ts";
import { Laptop } from "./laptop.ts";
import { Router } from "./router.ts";
import type { Artifacts } from "./artifacts.ts";
import { LabError } from "./lab-error.ts";
import type { MachineDriver } from "./machine-driver.ts";
import { connect, Machine } from "./machine.ts";
import { isFabric, labNames, type LabNames } from "./names.ts";
import { findProblems, LAN_PROGRAMS, PROGRAMS } from "./preflight.ts";
import { ENTER_SCRIPT, LAUNCH_SCRIPT, TOOLS_SCRIPT } from "./scripts.ts";
import type { CgroupMode, DriverName, LabState, LanSettings } from "./state.ts";
import { renderStorageSize, STORAGE_SIZE_FILE } from "./storage-sizes.ts";
import { DRIVERS } from "./table/index.ts";
import { labDirectory, type LabOptions } from "./options.ts";

/** The machines to boot, and the {@link Artifacts} to boot them from. */
export type UpOptions = Artifacts & {
  /** How many machines: m1 to mN. */
  readonly nodes: number;
  /** The content of /etc/cluster-os/cluster-os.yaml, the same on all machines. */
  readonly config: string;
  /** Adds a router and a laptop. Without it, machines have only IPv6 link-local addresses. */
  readonly lan?: LanSettings;
  /** A bridge of the host to connect the machines to. Not with `lan`, whose DHCP server would disturb that network. */
  readonly bridge?: string;
  /** The features that `debs` include. Some need much more disk space. */
  readonly features?: readonly string[];
  /** The bytes of shared storage on m1, m2 and so on. Other machines have 3 GiB. */
  readonly storageSizes?: readonly number[];
  /** Default: the version that the host supports. VMs always use version 2. */
  readonly cgroupMode?: CgroupMode;
  /** Called after each completed step. */
  readonly onStep?: (step: LabStep) => void;
};

/** The options that determine whether the host can run a lab. */
export type LabRequirements = Pick<
  UpOptions,
  "nodes" | "cgroupMode" | "lan" | "bridge" | "features" | "storageSizes"
> & {
  readonly driver: DriverName;
  readonly memoryMib?: number;
};

export interface LabStep {
  /** A human-readable description, such as "checked this host" or "started m1". */
  readonly what: string;
  readonly tookMs: number;
}

/** An upper limit for labs, which are meant to fit on a laptop. */
const MAX_NODES = 50;
const CONFIG_FILE = "/etc/cluster-os/cluster-os.yaml";

/**
 * A set of machines on this host, each a systemd with its own processes, disk and network stack, on a shared network that has no
 * uplink by default. A lab outlives the process that started it. Any process can attach to it by constructing a Lab with the same name.
 */
export class Lab {
  readonly name: string;
  readonly #store: LabStore;
  readonly #names: LabNames;

  constructor(options: LabOptions = {}) {
    this.name = options.name ?? "lab";
    this.#names = labNames(this.name);
    this.#store = new LabStore(labDirectory({ ...options, name: this.name }));
  }

  /**
   * Checks that this host can run the machines, and throws a LabError that lists every problem. `up` also does this. Call it
   * earlier to fail before a long build.
   */
  async check(requirements: LabRequirements): Promise<void> {
    // An earlier lab's machines hold space that `up` will free.
    await this.#checkHost((await this.#store.exists()) ? { ...requirements, features: [] } : requirements);
  }

  /**
   * Boots the machines of a new lab. Resolves when each one is powered on, without waiting for its units. Throws LabError
   * if the lab is already up or the host cannot run it. A failed attempt leaves only the log that the error names.
   */
  async up(options: UpOptions): Promise<readonly Machine[]> {
    if (!Number.isInteger(options.nodes) || options.nodes < 1 || options.nodes > MAX_NODES) {
      throw new LabError(`a lab has 1 to ${MAX_NODES} machines, not ${options.nodes}`);
    }
    const step = stepReporter(options.onStep);
    const cgroupMode = await this.#checkHost({ ...options, features: [] });
    step("checked this host");
    await using _lock = await this.#lock();
    await this.#requireNotUp();
    if (await this.#clean()) step("removed what an earlier attempt left");
    const { directory } = this.#store;
    const { spec, copiesImages } = await DRIVERS[options.driver].prepare(options, {
      cgroupMode,
      directory,
      step,
    });
    // Only now is the free space known: earlier machines are removed, and the packages are installed.
    await this.#checkHost(options, copiesImages);
    await this.#store.create();
    const lab: LabState = {
      version: 2,
      phase: "starting",
      bootId: await readBootId(),
      make: spec,
      ...(options.lan && { lan: options.lan }),
      groups: [],
      unplugged: [],
      madeNamespaceFolder: !(await isNamespaceDirectoryMounted()),
    };
    await this.#store.writeLab(lab);
    await this.#writeScripts();
    const numbers = Array.from({ length: options.nodes }, (_, index) => index + 1);
    await this.#boot(lab, numbers, options, step);
    await this.#store.writeLab({ ...lab, phase: "up" });
    return this.machines();
  }

  /** Boots an additional machine in a running lab. */
  async add(config: string): Promise<Machine> {
    await using _lock = await this.#lock();
    const lab = await this.#requireLab();
    const number = ((await this.#store.machineNumbers()).at(-1) ?? 0) + 1;
    await this.#boot(lab, [number], { config }, () => {});
    await this.#driver(lab).waitReachable?.(number);
    return this.machine(number);
  }

  /** Stops and removes the lab, including the leftovers of a killed `up`. Returns whether there was anything to remove. */
  async down(): Promise<boolean> {
    if (process.geteuid?.() !== 0)
      throw new LabError("stopping a lab's machines requires root", { hint: "run it with sudo" });
    await using _lock = await this.#lock();
    return this.#clean();
  }

  /** Lists the lab's machines, running or not. The list is empty if the lab is down. */
  async machines(): Promise<readonly Machine[]> {
    const numbers = await this.#store.machineNumbers();
    if (numbers.length === 0) return [];
    const driver = this.#driver(await this.#store.readLab());
    return numbers.map((number) => this.#machine(number, driver));
  }

  /** Returns machine mN. Throws LabError if it does not exist. */
  async machine(number: number): Promise<Machine> {
    const numbers = await this.#store.machineNumbers();
    if (numbers.includes(number)) return this.#machine(number, this.#driver(await this.#store.readLab()));
    throw new LabError(
      numbers.length === 0 ? `lab "${this.name}" is down` : `lab "${this.name}" has no machine m${number}`,
      {
        hint:
          numbers.length === 0
            ? "bring it up: cluster-os up"
            : `it has ${numbers.map((one) => `m${one}`).join(", ")}`,
      },
    );
  }

  /** The driver of the lab's machines, or undefined if the lab is down. */
  async driver(): Promise<DriverName | undefined> {
    return (await this.#store.readLab())?.make.driver;
  }

  /** Whether the lab is up and has a router and a laptop. */
  async hasLan(): Promise<boolean> {
    return (await this.#store.readLab())?.lan !== undefined;
  }

  /** The LAN's router. Its methods throw LabError in a lab without one. */
  router(): Router {
    return new Router(
      () => this.#lanSite(),
      () => this.machines(),
    );
  }

  /** A computer on the LAN that is not a node. Its methods throw LabError in a lab without a router. */
  laptop(): Laptop {
    return new Laptop(() => this.#lanSite());
  }

  /** Partitions the network, so that machines can reach only their own group. Machines in no group form one more group. */
  async partition(groups: readonly (readonly number[])[]): Promise<void> {
    await this.#changeNetwork((lab) => ({ ...lab, groups: groups.map((group) => [...group]) }));
  }

  /** Removes all partitions and reconnects all unplugged machines. */
  async heal(): Promise<void> {
    await this.#changeNetwork((lab) => ({ ...lab, groups: [], unplugged: [] }));
  }

  /** Sets these machines' links down until {@link heal} is called. */
  async unplug(...machines: readonly number[]): Promise<void> {
    await this.#changeNetwork((lab) => ({
      ...lab,
      unplugged: [...new Set([...lab.unplugged, ...machines])],
    }));
  }

  async #changeNetwork(change: (lab: LabState) => LabState): Promise<void> {
    await using _lock = await this.#lock();
    const lab = change(await this.#requireLab());
    await this.#store.writeLab(lab);
    await connect(this.#names, lab);
  }

  async #lanSite(): Promise<LanSite> {
    const { lan } = await this.#requireLab();
    if (lan === undefined) {
      throw new LabError("this lab has a link-local network, without a router or a laptop", {
        hint: "cluster-os down, then cluster-os up --network lan",
      });
    }
    return { ...lan, ...lanOf(lan.subnet), names: this.#names, directory: this.#store.directory };
  }

  /** Until the images are imported, the check assumes that the nodes can share them. */
  async #checkHost(
    { nodes, driver, memoryMib, cgroupMode, lan, bridge, features = [], storageSizes = [] }: LabRequirements,
    copiesImages = false,
  ): Promise<CgroupMode> {
    if (lan) lanOf(lan.subnet);
    if (lan && bridge !== undefined)
      throw new LabError("a lab on a bridge of the host cannot have its own router");
    const { needs } = DRIVERS[driver];
    const programs = [...needs.programs, ...PROGRAMS, ...(lan ? LAN_PROGRAMS : [])];
    const host = await probeHost(this.#store.directory, await readCgroupInfo(), programs, [
      "overlay",
      ...needs.modules,
    ]);
    const memory = memoryMib === undefined ? {} : { memoryBytes: memoryMib * 2 ** 20 };
    const problems = findProblems(
      host,
      { needs, machines: nodes, features, storageSizes, copiesImages, ...memory },
      this.#store.directory,
    );
    if (problems.length > 0) {
      throw new LabError(
        `this host cannot run a lab: ${problems.map(({ what, hint }) => `${what} (${hint})`).join("; ")}`,
      );
    }
    if (bridge !== undefined) await checkHostBridge({ name: bridge });
    return cgroupMode ?? host.cgroupMode ?? "v2";
  }

  async #writeScripts(): Promise<void> {
    const scripts = { launch: LAUNCH_SCRIPT, enter: ENTER_SCRIPT, tools: TOOLS_SCRIPT } as const;
    for (const name of ["launch", "enter", "tools"] as const)
      await writeFileAtomic(this.#store.script(name), scripts[name], { mode: 0o700 });
  }

  async #requireNotUp(): Promise<void> {
    const lab = await this.#store.readLab();
    if (lab?.phase !== "up" || lab.bootId !== (await readBootId())) return;
    const count = (await this.#store.machineNumbers()).length;
    throw new LabError(`lab "${this.name}" is already up, with ${count} machines`, {
      hint: "inspect it with cluster-os status, or stop it with cluster-os down",
    });
  }

  async #boot(
    lab: LabState,
    numbers: readonly number[],
    { config, bridge, storageSizes = [] }: Pick<UpOptions, "config" | "bridge" | "storageSizes">,
    step: (what: string) => void,
  ): Promise<void> {
    const driver = this.#driver(lab);
    try {
      for (const number of numbers) {
        const machine = this.#machine(number, driver);
        await machine.place(CONFIG_FILE, config, 0o600);
        const bytes = storageSizes[number - 1];
        if (bytes !== undefined) await machine.place(STORAGE_SIZE_FILE, renderStorageSize(bytes), 0o644);
      }
      await connect(this.#names, lab, ...numbers);
      if (lab.phase === "starting" && lab.lan) await createLan(await this.#lanSite());
      if (bridge !== undefined) await attachHostBridge(this.#names, { name: bridge });
      step("created the network");
      // This must follow the network setup: another lab's `down` restores the settings unless it finds a fabric.
      await raiseHostSettings();
      await Promise.all(
        numbers.map(async (number) => {
          await driver.boot(number);
          step(`started m${number}`);
        }),
      );
    } catch (error) {
      if (lab.phase === "starting") await this.#clean();
      throw error;
    }
  }

  async #clean(): Promise<boolean> {
    const lab = await this.#store.readLab().catch(() => undefined);
    const found = await cleanLab({ names: this.#names, store: this.#store });
    await restoreHostSettings(async () => (await listNamespaces()).some(isFabric));
    if (lab?.madeNamespaceFolder === true) await unmountNamespaceDirectory();
    return found;
  }

  async #requireLab(): Promise<LabState> {
    const lab = await this.#store.readLab();
    if (lab === undefined)
      throw new LabError(`lab "${this.name}" is down`, { hint: "bring it up: cluster-os up" });
    return lab;
  }

  #machine(number: number, driver: MachineDriver): Machine {
    return new Machine(number, this.#store, this.#names, driver);
  }

  /** Selects the driver. If the lab's record is missing, none of its machines can be running, so the default is enough. */
  #driver(lab: LabState | undefined): MachineDriver {
    if (lab === undefined) return new NspawnDriver(this.#names, this.#store);
    return DRIVERS[lab.make.driver].open(this.#names, this.#store, lab.make);
  }

  #lock(): Promise<AsyncDisposable> {
    return acquireLock(`lab ${this.name}`, {
      what: `lab "${this.name}"`,
      timeoutMs: 2_000,
    });
  }
}

/** Returns a function that reports each step with the time since the previous one. */
function stepReporter(onStep: ((step: LabStep) => void) | undefined): (what: string) => void {
  let last = performance.now();
  return (what) => {
    const now = performance.now();
    onStep?.({ what, tookMs: Math.round(now - last) });
    last = now;
  };
}
