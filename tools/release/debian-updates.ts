import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { execa } from "execa";
import { debianComponents, type Component } from "../licenses/components.ts";
import { IMAGE_SOURCES, privateApt } from "./apt.ts";
import { ReleaseError } from "./error.ts";

export interface DebianUpdates {
  readonly debs: readonly string[];
  readonly components: readonly Component[];
}

/** Downloads the current versions of an image's Debian packages, with all their dependencies, from the image's own apt sources. */
export async function downloadDebianUpdates(
  repository: string,
  architecture: string,
  image: readonly Component[],
  scratch: string,
): Promise<DebianUpdates> {
  // The metapackage brings the current kernel. The image's own may have left the archive.
  const names = image.map(({ name }) => name).filter((name) => !/^(cluster-os|linux-[a-z-]+-\d)/.test(name));
  const options = await privateApt(
    await readFile(join(repository, IMAGE_SOURCES), "utf8"),
    scratch,
    architecture,
  );
  for (const args of [
    ["update", "--error-on=any"],
    ["install", "--download-only", "--yes", ...names],
  ]) {
    const { failed, stderr } = await execa("apt-get", [...options, ...args], { reject: false });
    if (failed)
      throw new ReleaseError(
        `Could not download Debian's updates. Check the network, or leave out DEBIAN=1.\n${stderr}`,
      );
  }
  const debs = (await readdir(join(scratch, "archives")))
    .filter((name) => name.endsWith(".deb"))
    .map((name) => join(scratch, "archives", name));
  const components = [];
  for (const deb of debs) {
    const { stdout } = await execa`dpkg-deb --field ${deb}`;
    components.push(...debianComponents(`Status: install ok installed\n${stdout}`, "debian-13"));
  }
  return { debs, components };
}
