import { existsSync } from "node:fs";
import { rename, stat, truncate } from "node:fs/promises";
import { join } from "node:path";
import { parseConfigFile, type ClusterConfigFile } from "@cluster-os/config";
import { built, type Site } from "./site.ts";

const STICK_BYTES = 8 * 2 ** 30;

/** The `timeoutScale` of emulated PCs. */
export const TIMEOUT_SCALE = 10;

/** The name by which mtools opens a partition of a disk image, counted from 1. */
export async function partitionOf(site: Site, image: string, number: number): Promise<string> {
  const { partitiontable } = JSON.parse(await site.tool(["sfdisk", "--json", image])) as {
    readonly partitiontable: { readonly partitions: readonly { readonly start: number }[] };
  };
  return `${image}@@${(partitiontable.partitions[number - 1]?.start ?? Number.NaN) * 512}`;
}

/** A USB stick to which dist/cluster-os-usb.img was written. */
export class Stick {
  readonly image: string;
  readonly #site: Site;
  readonly #added: Readonly<Record<string, number>>;

  /** `added` are settings that the stick gets in addition to the site's SSH key. */
  constructor(site: Site, added: Readonly<Record<string, number>> = { timeoutScale: TIMEOUT_SCALE }) {
    this.#site = site;
    this.#added = added;
    this.image = join(site.directory, "stick.img");
  }

  /** Writes the stick and adds to its settings. A kept stick is rewritten only for a newer build, with its settings. */
  async prepare(): Promise<void> {
    const source = built("cluster-os-usb.img", "usb");
    const isKept = existsSync(this.image);
    if (isKept && (await stat(this.image)).birthtimeMs > (await stat(source)).mtimeMs) return;
    const text = isKept
      ? await this.#read(this.image)
      : [
          await this.#read(source),
          `sshKeys: ["${await this.#site.publicKey()}"]`,
          ...Object.entries(this.#added).map(([name, value]) => `${name}: ${value}`),
        ].join("\n");
    const draft = `${this.image}.new`;
    await this.#site.tool(["cp", "--sparse=always", "--remove-destination", source, draft]);
    await truncate(draft, STICK_BYTES);
    await this.#write(draft, text);
    await rename(draft, this.image);
  }

  /** Writes a compressed image to the stick, as it is. */
  async unpack(compressed: string): Promise<void> {
    await this.#site.tool([
      "sh",
      "-c",
      'pigz --decompress --stdout "$1" >"$2"',
      "sh",
      compressed,
      this.image,
    ]);
    await truncate(this.image, STICK_BYTES);
  }

  /** Replaces the settings with these and the site's SSH key, in a file with Windows line ends. */
  async configure(settings: ClusterConfigFile): Promise<void> {
    const fields = Object.entries({ sshKeys: [await this.#site.publicKey()], ...this.#added, ...settings });
    await this.#write(
      this.image,
      fields.map(([name, value]) => `${name}: ${JSON.stringify(value)}\r`).join("\n"),
    );
  }

  async settings(): Promise<ClusterConfigFile> {
    return parseConfigFile(await this.#read(this.image));
  }

  async #write(image: string, text: string): Promise<void> {
    const partition = await partitionOf(this.#site, image, 1);
    await this.#site.tool(["mcopy", "-o", "-i", partition, "-", "::cluster-os.yaml"], `${text}\n`);
  }

  async #read(image: string): Promise<string> {
    return this.#site.tool(["mtype", "-i", await partitionOf(this.#site, image, 1), "::cluster-os.yaml"]);
  }
}
