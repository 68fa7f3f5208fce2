/** The build outputs that make up a release, and whether they are up to date. */
import { existsSync } from "node:fs";
import { stat } from "node:fs/promises";
import { join } from "node:path";
import { ARCHITECTURES, type Architecture } from "../architecture/index.ts";
import { filesBelow } from "../deb/files-below.ts";
import { ALL_PACKAGES, entryOf, type PackageName } from "../deb/packages.ts";
import { ReleaseError } from "./error.ts";

export interface Input {
  /** Its name in dist/ and in the release. */
  readonly file: string;
  /** The command that builds it. */
  readonly command: string;
}

export interface PackageInput extends Input {
  readonly name: string;
}

/** The outputs for one architecture. */
export interface Variant {
  /** Debian's name. */
  readonly architecture: string;
  readonly debs: readonly PackageInput[];
  readonly qcow2: Input;
  readonly raw: Input;
}

export const USB_IMAGE: Input = { file: "cluster-os-usb.img.gz", command: "make usb" };
export const ISO: Input = { file: "cluster-os-installer.iso", command: "make usb" };

/** Built only if the k3s binary is provided, and not installed in the images. */
export const OPTIONAL_PACKAGE = "cluster-os-k3s";

/** The directories that images are built from, in addition to the packages. */
const RECIPES = ["infra/image", "tools/disk-image"];

/** The default architecture, which also has the installer, and then each other one that has any output in `dist`. */
export function variantsIn(dist: string, version: string): Variant[] {
  return ARCHITECTURES.map((architecture) => variantOf(dist, version, architecture)).filter(
    ({ debs, qcow2, raw }, index) =>
      index === 0 || [...debs, qcow2, raw].some(({ file }) => existsSync(join(dist, file))),
  );
}

function variantOf(dist: string, version: string, { debian, suffix }: Architecture): Variant {
  const make = (target: string): string => `make ${target}${suffix && ` ARCH=${debian}`}`;
  const commandFor = (name: PackageName): string => {
    const { kind } = entryOf(name);
    if (kind === "optional")
      return `${suffix && `CLUSTER_OS_ARCH=${debian} `}node tools/deb/build.ts ${name}`;
    return make(kind === "image" ? "image" : "node");
  };
  return {
    architecture: debian,
    debs: ALL_PACKAGES.map((name) => ({
      name,
      command: commandFor(name),
      file: `${name}_${version}_${debian}.deb`,
    })).filter(({ name, file }) => name !== OPTIONAL_PACKAGE || existsSync(join(dist, file))),
    qcow2: { file: `cluster-os-node${suffix}.qcow2`, command: make("image") },
    raw: { file: `cluster-os-node${suffix}.raw.gz`, command: make("image") },
  };
}

export function requirePresent(dist: string, inputs: readonly Input[]): void {
  const missing = inputs.filter(({ file }) => !existsSync(join(dist, file)));
  if (missing.length === 0) return;
  throw new ReleaseError(
    missing.map(({ file, command }) => `dist/${file} is missing. Build it with: ${command}`).join("\n"),
  );
}

/** Every build writes its images again, so an image that is older than its recipe is stale. */
export async function requireNewerThanRecipes(repository: string, media: readonly Input[]): Promise<void> {
  for (const directory of RECIPES) {
    for (const name of await filesBelow(join(repository, directory))) {
      if (/\.(md|test\.ts)$/.test(name)) continue;
      const changed = (await stat(join(repository, directory, name))).mtimeMs;
      for (const { file, command } of media) {
        if ((await stat(join(repository, "dist", file))).mtimeMs >= changed) continue;
        throw new ReleaseError(
          `dist/${file} is stale: ${directory}/${name} is newer. Rebuild it with: ${command}`,
        );
      }
    }
  }
}
