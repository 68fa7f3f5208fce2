/** Decides whether an opened medium may be published. Messages continue a sentence that starts with the medium's name. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { filesBelow } from "../deb/files-below.ts";
import { debianComponents, type Component } from "../licenses/components.ts";
import { ReleaseError } from "./error.ts";
import type { Medium } from "./media.ts";
import type { PackageContents } from "./package.ts";

const CONFIG = "cluster-os.yaml";
const STATUS = "var/lib/dpkg/status";

/** Files that belong to one node or one cluster. They are allowed only if they are empty. */
const PRIVATE_FILES =
  /^(var\/lib\/cluster-os\/|root\/\.ssh\/|etc\/(machine-id$|munge\/|ssh\/ssh_host_|cluster-os\/(?!cluster-os\.yaml$)))/;

/**
 * Returns the medium's Debian packages, except ours. Throws unless it has exactly the config `template`, the files of
 * `packages`, and no identity.
 */
export async function inspect(
  { system, settings }: Medium,
  template: Buffer,
  packages: readonly PackageContents[],
): Promise<Component[]> {
  const files = await filesBelow(system);
  if (!files.includes(STATUS)) throw new ReleaseError("has no readable root file system.");

  if (settings !== undefined) {
    requireTemplate(await readFile(join(settings, CONFIG)), template);
    const extra = (await filesBelow(settings)).find((file) => file !== CONFIG && file !== "README.txt");
    if (extra !== undefined)
      throw new ReleaseError(`has been used: its settings partition contains ${extra}.`);
  }
  requireTemplate(await readFile(join(system, "etc/cluster-os", CONFIG)), template);
  for (const file of files.filter((one) => PRIVATE_FILES.test(one))) {
    if ((await readFile(join(system, file))).length > 0) {
      throw new ReleaseError(`contains /${file}, which belongs to one node or cluster.`);
    }
  }
  for (const one of packages) {
    const record = `var/lib/dpkg/info/${one.name}.md5sums`;
    if (!files.includes(record)) throw new ReleaseError(`is stale: it does not contain ${one.file}.`);
    requireSameFiles(await readFile(join(system, record), "utf8"), one);
  }

  const release = Number.parseInt(await readFile(join(system, "etc/debian_version"), "utf8"), 10);
  const installed = debianComponents(await readFile(join(system, STATUS), "utf8"), `debian-${release}`);
  return installed.filter(({ name }) => !packages.some((one) => one.name === name));
}

function requireTemplate(config: Buffer, template: Buffer): void {
  // Without its zero bytes, UTF-16 can be searched like the other encodings.
  if (/^[^#\n]*joinKey/m.test(config.toString("latin1").replaceAll("\0", ""))) {
    throw new ReleaseError("contains a join key. Anyone who downloads it could join that cluster.");
  }
  if (!config.equals(template)) {
    throw new ReleaseError(
      `has a ${CONFIG} that is not infra/image/${CONFIG}. It was built with CONFIG, or edited.`,
    );
  }
}

function requireSameFiles(md5sums: string, { file, digests }: PackageContents): void {
  const installed = new Map(
    [...md5sums.matchAll(/^(\w{32}) {2}(.+)$/gm)].map(([, md5, path = ""]) => [path, md5]),
  );
  const changed = [...digests.keys(), ...installed.keys()].find(
    (path) => digests.get(path) !== installed.get(path),
  );
  if (changed !== undefined) throw new ReleaseError(`is stale: its /${changed} is not that of ${file}.`);
}
