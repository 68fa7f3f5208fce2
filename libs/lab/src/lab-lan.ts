import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { cleanMachine } from "./drivers/clean.ts";
import { createTap, listNamespaces } from "./drivers/ip.ts";
import { LabStore, removeDirectory } from "./drivers/store.ts";
import { IsolatedLan } from "./isolated-lan.ts";
import type { LanPort } from "./qemu-hardware.ts";
import { LabError } from "./lab-error.ts";
import { connect } from "./machine.ts";
import { labNames, type LabNames } from "./names.ts";
import { labDirectory, type LabOptions } from "./options.ts";

/** Port 1 is connected like a machine m101, which no lab has. The lab therefore keeps it, and its `down` removes it. */
const FIRST_NUMBER = 100;

/** Additional ports on the LAN of a running lab, for emulators that the caller starts. */
export class LabLan extends IsolatedLan {
  /** A directory for the caller's files. It is removed with the ports, or with the lab. */
  readonly directory: string;
  readonly #names: LabNames;
  readonly #store: LabStore;

  constructor(options: LabOptions & { readonly name: string }) {
    super(options.name, labDirectory(options));
    this.#names = labNames(options.name);
    this.#store = new LabStore(labDirectory(options));
    this.directory = join(this.#store.directory, "ports");
  }

  override async isUp(): Promise<boolean> {
    return (await this.#numbers()).length > 0;
  }

  /** Adds ports numbered from 1. */
  override async up(ports: number): Promise<void> {
    const lab = await this.#store.readLab();
    if (lab?.phase !== "up" || lab.lan === undefined)
      throw new LabError("ports need a running lab with a router", { hint: "bring one up: cluster-os up" });
    const numbers = Array.from({ length: ports }, (_, index) => FIRST_NUMBER + index + 1);
    await mkdir(this.directory, { recursive: true });
    await connect(this.#names, lab, ...numbers);
    for (const number of numbers) await createTap(this.#names.machine(number));
  }

  /** Kills the processes at the ports, and removes the ports and the directory. The lab keeps running. */
  override async down(): Promise<void> {
    for (const number of await this.#numbers())
      await cleanMachine({ names: this.#names, store: this.#store }, number);
    await removeDirectory(this.directory);
  }

  override port(number: number): LanPort {
    return super.port(FIRST_NUMBER + number);
  }

  override clearPort(number: number): Promise<void> {
    return super.clearPort(FIRST_NUMBER + number);
  }

  async #numbers(): Promise<readonly number[]> {
    const numbers = (await listNamespaces()).flatMap((name) => this.#names.numberOf(name) ?? []);
    return numbers.filter((number) => number > FIRST_NUMBER);
  }
}
