import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { readFileIfExists, writeFileAtomic } from "@cluster-os/std/drivers";
import { chooseCgroupMode } from "./cgroups.ts";
import { readCgroupInfo } from "./drivers/cgroup-files.ts";
import { cleanLab, emptyNamespace } from "./drivers/clean.ts";
import { raiseHostSettings, restoreHostSettings } from "./drivers/host-settings.ts";
import {
  changeFabric,
  createTap,
  listNamespaces,
  NAMESPACES,
  readFabric,
  unmountNamespaceDirectory,
} from "./drivers/ip.ts";
import { createLan } from "./drivers/lan.ts";
import { NspawnDriver } from "./drivers/nspawn-driver.ts";
import { LabStore, readBootId, removeDirectory } from "./drivers/store.ts";
import { planFabric } from "./fabric.ts";
import { DEFAULT_LAN, LAN } from "./lan.ts";
import { Machine } from "./machine.ts";
import { isFabric, labNames, type LabNames } from "./names.ts";
import { nicAddress, TAP } from "./qemu.ts";
import { ENTER_SCRIPT, LAUNCH_SCRIPT } from "./scripts.ts";
import type { NspawnSpec } from "./state.ts";

/** Where an emulator connects to the LAN. */
export interface LanPort {
  /** A command prefix that enters the port's network namespace. */
  readonly enter: readonly string[];
  readonly tap: string;
  readonly mac: string;
}

/** A lab's LAN without its machines: a switch, the router and the laptop, with no uplink. It outlives this process. */
export class IsolatedLan {
  readonly #names: LabNames;
  readonly #directory: string;

  /** `name` must not be that of a lab. `directory` belongs to the LAN, and is removed with it. */
  constructor(name: string, directory: string) {
    this.#names = labNames(name);
    this.#directory = directory;
  }

  async isUp(): Promise<boolean> {
    return (await listNamespaces()).includes(this.#names.router);
  }

  /** Creates the LAN with ports numbered from 1, and starts the router. */
  async up(ports: number): Promise<void> {
    const names = this.#names;
    const machines = Array.from({ length: ports }, (_, index) => index + 1);
    await mkdir(this.#directory, { recursive: true, mode: 0o700 });
    await changeFabric(
      names,
      planFabric(names, await readFabric(names), { machines, groups: [], unplugged: [] }),
    );
    for (const number of machines) await createTap(names.machine(number));
    await createLan({ ...LAN, ...DEFAULT_LAN, names, folder: this.#directory });
  }

  /** Kills every process on the LAN, and removes the LAN and its directory. */
  async down(): Promise<void> {
    if (await cleanLab({ names: this.#names, store: new LabStore(this.#directory) }))
      await unmountNamespaceDirectory();
    await restoreHostSettings(async () => (await listNamespaces()).some(isFabric));
  }

  /** The container at a port that no emulator uses. It is off until {@link bootContainer} boots it. */
  container(number: number): Machine {
    const store = new LabStore(this.#directory);
    return new Machine(number, store, this.#names, new NspawnDriver(this.#names, store));
  }

  /** Boots a container from a root file system. An earlier container at that port is removed, with everything that it wrote. */
  async bootContainer(number: number, root: Pick<NspawnSpec, "layers" | "images">): Promise<void> {
    const store = new LabStore(this.#directory);
    const container = this.container(number);
    await container.kill();
    await removeDirectory(store.machine(number).directory);
    const { hierarchies, unifiedControllers } = await readCgroupInfo();
    await store.writeLab({
      version: 2,
      phase: "up",
      bootId: await readBootId(),
      make: {
        driver: "nspawn",
        ...root,
        cgroupMode: chooseCgroupMode(hierarchies, unifiedControllers) ?? "v2",
      },
      lan: DEFAULT_LAN,
      groups: [],
      unplugged: [],
      madeNamespaceFolder: false,
    });
    await writeFileAtomic(store.script("launch"), LAUNCH_SCRIPT, { mode: 0o700 });
    await writeFileAtomic(store.script("enter"), ENTER_SCRIPT, { mode: 0o700 });
    await raiseHostSettings();
    await container.start();
  }

  port(number: number): LanPort {
    const namespace = this.#names.machine(number);
    return { enter: enter(namespace), tap: TAP, mac: nicAddress(namespace) };
  }

  /** Kills the processes that run at a port. */
  async clearPort(number: number): Promise<void> {
    await emptyNamespace(this.#names.machine(number));
  }

  /** A command prefix that enters the laptop's network namespace. */
  get laptop(): readonly string[] {
    return enter(this.#names.laptop);
  }

  /** The address that the router has leased to a port. */
  async leaseOf(number: number): Promise<string | undefined> {
    const leases = (await readFileIfExists(join(this.#directory, "router/leases")))?.toString() ?? "";
    const { mac } = this.port(number);
    return leases
      .split("\n")
      .map((line) => line.split(" "))
      .findLast((fields) => fields[1] === mac)?.[2];
  }
}

function enter(namespace: string): readonly string[] {
  return ["nsenter", `--net=${NAMESPACES}/${namespace}`];
}
