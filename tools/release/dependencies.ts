/** The Debian packages that a node of an earlier release lacks, and that an upgrade needs without a mirror. */
import { mkdir, readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { execa } from "execa";
import { IMAGE_SOURCES, privateApt } from "./apt.ts";
import { ReleaseError } from "./error.ts";

/** The names in Depends that the last release's packages do not have there. */
export const NEW_DEPENDENCIES: readonly string[] = [
  ...["cifs-utils", "nfs-common", "xauth"],
  ...["fonts-freefont-otf", "fonts-symbola", "fonts-wqy-microhei"],
  ...["libatomic1", "libegl1", "libgl1", "libglib2.0-0t64", "libgomp1"],
  ...["libice6", "libsm6", "libxext6", "libxrender1"],
];

/** The entries in Depends of one or more control files, other than those on Cluster-OS. */
export function dependenciesOf(control: string): string[] {
  const entries = control.match(/(?<=^Depends: ).+/gm)?.flatMap((line) => line.split(", ")) ?? [];
  return entries.filter((entry) => !entry.startsWith("cluster-os"));
}

export function isNew(dependency: string): boolean {
  return NEW_DEPENDENCIES.includes(dependency.replace(/ .*/, ""));
}

/**
 * Downloads what the new dependencies add to the old ones, and returns the files. It leaves out what a node already has: network
 * boot installs every update in a bundle, and would fail on a newer libc6 without its libc6-dev.
 */
export async function downloadNewDependencies(
  dependencies: readonly string[],
  architecture: string,
  scratch: string,
): Promise<string[]> {
  const sources = await readFile(join(import.meta.dirname, "../..", IMAGE_SOURCES), "utf8");
  const options = await privateApt(sources, scratch, architecture);
  const cwd = join(scratch, "debs");
  await mkdir(cwd);
  const apt = async (...args: readonly string[]): Promise<string> => {
    const { failed, stdout, stderr } = await execa("apt-get", [...options, ...args], { cwd, reject: false });
    if (!failed) return stdout;
    throw new ReleaseError(`Could not download the bundle's Debian packages. Check the network.\n${stderr}`);
  };
  const closureOf = async (entries: readonly string[]): Promise<Set<string>> =>
    new Set((await apt("satisfy", "--simulate", ...entries)).match(/(?<=^Inst )\S+/gm));
  await apt("update", "--error-on=any");
  const old = await closureOf(dependencies.filter((entry) => !isNew(entry)));
  const added = [...(await closureOf(dependencies))].filter((name) => !old.has(name));
  // libx11-xcb1 needs its own version of libx11-6, and the node's may be older.
  const { stdout } = await execa("apt-cache", [...options, "show", "--no-all-versions", ...added]);
  const exact = dependenciesOf(stdout).flatMap((entry) => /^(\S+) \(= /.exec(entry)?.[1] ?? []);
  await apt("download", ...new Set([...added, ...exact]));
  return (await readdir(cwd)).map((name) => join(cwd, name));
}
