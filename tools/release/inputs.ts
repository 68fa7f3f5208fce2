/** The build outputs that make up a release, and whether they are up to date. */
import { existsSync } from "node:fs";
import { stat } from "node:fs/promises";
import { join } from "node:path";
import { ALL_PACKAGES, entryOf, type PackageName } from "../deb/packages.ts";
import { ReleaseError } from "./error.ts";
import { filesBelow } from "./files.ts";

export interface Input {
  /** Its name in dist/ and in the release. */
  readonly file: string;
  /** The command that builds it. */
  readonly command: string;
}

export const QCOW2: Input = { file: "cluster-os-node.qcow2", command: "make image" };
export const RAW: Input = { file: "cluster-os-node.raw.gz", command: "make image" };
export const USB_IMAGE: Input = { file: "cluster-os-usb.img.gz", command: "make usb" };
export const ISO: Input = { file: "cluster-os-installer.iso", command: "make usb" };
export const MEDIA = [QCOW2, RAW, USB_IMAGE, ISO];

/** Built only if the k3s binary is provided, and not installed in the images. */
export const OPTIONAL_PACKAGE = "cluster-os-k3s";

/** The directories that images are built from, in addition to the packages. */
const RECIPES = ["infra/image", "tools/disk-image"];

export function packageInputs(dist: string, version: string): (Input & { readonly name: string })[] {
  return ALL_PACKAGES.map((name) => ({ name, command: commandFor(name) }))
    .map((one) => ({ ...one, file: `${one.name}_${version}_amd64.deb` }))
    .filter(({ name, file }) => name !== OPTIONAL_PACKAGE || existsSync(join(dist, file)));
}

function commandFor(name: PackageName): string {
  const { kind } = entryOf(name);
  if (kind === "optional") return `node tools/deb/build.ts ${name}`;
  return kind === "image" ? "make image" : "make node";
}

export function requirePresent(dist: string, inputs: readonly Input[]): void {
  const missing = inputs.filter(({ file }) => !existsSync(join(dist, file)));
  if (missing.length === 0) return;
  throw new ReleaseError(
    missing.map(({ file, command }) => `dist/${file} is missing. Build it with: ${command}`).join("\n"),
  );
}

/** Every build writes its images again, so an image that is older than its recipe is stale. */
export async function requireNewerThanRecipes(repository: string): Promise<void> {
  for (const directory of RECIPES) {
    for (const name of await filesBelow(join(repository, directory))) {
      if (/\.(md|test\.ts)$/.test(name)) continue;
      const changed = (await stat(join(repository, directory, name))).mtimeMs;
      for (const { file, command } of MEDIA) {
        if ((await stat(join(repository, "dist", file))).mtimeMs >= changed) continue;
        throw new ReleaseError(
          `dist/${file} is stale: ${directory}/${name} is newer. Rebuild it with: ${command}`,
        );
      }
    }
  }
}
