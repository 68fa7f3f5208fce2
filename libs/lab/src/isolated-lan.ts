import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { readFileIfExists } from "@cluster-os/std/drivers";
import { cleanLab, emptyNamespace } from "./drivers/clean.ts";
import {
  changeFabric,
  createTap,
  listNamespaces,
  enterNamespace,
  readFabric,
  unmountNamespaceDirectory,
} from "./drivers/ip.ts";
import { createLan } from "./drivers/lan.ts";
import { LabStore } from "./drivers/store.ts";
import { planFabric } from "./fabric.ts";
import { DEFAULT_LAN, LAN, type LanSite } from "./lan.ts";
import { labNames, type LabNames } from "./names.ts";
import type { LanPort } from "./qemu-hardware.ts";
import { nicAddress, TAP } from "./qemu.ts";
import { Router } from "./router.ts";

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
    await createLan(this.#site());
  }

  /** Kills every process on the LAN, and removes the LAN and its directory. */
  async down(): Promise<void> {
    if (await cleanLab({ names: this.#names, store: new LabStore(this.#directory) }))
      await unmountNamespaceDirectory();
  }

  port(number: number): LanPort {
    const namespace = this.#names.machine(number);
    return { enter: enterNamespace(namespace), tap: TAP, mac: nicAddress(namespace) };
  }

  /** Kills the processes that run at a port. */
  async clearPort(number: number): Promise<void> {
    await emptyNamespace(this.#names.machine(number));
  }

  /** A command prefix that enters the laptop's network namespace. */
  get laptop(): readonly string[] {
    return enterNamespace(this.#names.laptop);
  }

  /** Has the router serve a copy of the host's `directory` as /`name`, in place of what was there, and returns its URL. */
  serve(name: string, directory: string): Promise<string> {
    return new Router(
      async () => this.#site(),
      async () => [],
    ).serve(name, directory);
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

  #site(): LanSite {
    return { ...LAN, ...DEFAULT_LAN, names: this.#names, directory: this.#directory };
  }
}
