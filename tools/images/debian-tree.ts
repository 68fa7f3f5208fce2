import { existsSync } from "node:fs";
import { readdir, realpath } from "node:fs/promises";
import { basename, dirname, join, relative, resolve } from "node:path";
import { execa } from "execa";
import { TARGET } from "../architecture/index.ts";
import { withDebianRecords } from "./debian-records.ts";
import type { ImageEntry } from "./image.ts";

/** Debian's library directory on this architecture. The tree has a merged /usr, so /lib is usr/lib. */
const LIBRARY_DIRECTORY = `usr/lib/${TARGET.triplet}`;
const LOADER = `${LIBRARY_DIRECTORY}/${basename(TARGET.loader)}`;

/** The links of Debian's merged /usr, and the path at which programs expect their loader. */
const LOADER_LINKS: readonly ImageEntry[] = [
  ...[...new Set(["lib", dirname(TARGET.loader).slice(1)])].map(
    (name) => ({ kind: "link", destination: name, target: `usr/${name}` }) as const,
  ),
  {
    kind: "link",
    destination: `usr${TARGET.loader}`,
    target: relative(dirname(`usr${TARGET.loader}`), LOADER),
  },
];

/**
 * Returns everything from a Debian tree that iptables needs in an image: the binary, its plugins, and the libraries of both. The
 * plugins are loaded at run time, so the binary's own libraries are not enough. For example, libxt_statistic needs libm. Without
 * that plugin no Service can have more than one endpoint, and no health check shows it.
 */
export async function iptablesEntries(tree: string): Promise<readonly ImageEntry[]> {
  const program = "usr/sbin/xtables-nft-multi";
  const pluginDirectory = `${LIBRARY_DIRECTORY}/xtables`;
  const plugins = (await readdir(join(tree, pluginDirectory)))
    .filter((name) => name.endsWith(".so"))
    .sort()
    .map((name) => `${pluginDirectory}/${name}`);
  const libraries = await librariesOf(tree, [program, ...plugins]);
  const names = ["iptables", "iptables-save", "iptables-restore"].flatMap((name) => [
    name,
    name.replace("ip", "ip6"),
  ]);
  return withDebianRecords(tree, [
    ...[program, ...plugins].map((path) => file(tree, path, path)),
    ...libraries.map((name) => file(tree, `${LIBRARY_DIRECTORY}/${name}`, `${LIBRARY_DIRECTORY}/${name}`)),
    file(tree, LOADER, LOADER),
    ...LOADER_LINKS,
    ...names.map(
      (name) => ({ kind: "link", destination: `usr/sbin/${name}`, target: "xtables-nft-multi" }) as const,
    ),
  ]);
}

/**
 * Returns the libraries and the loader from a Debian tree that an external binary needs in an image. The binary must not have
 * been built for a newer Debian.
 */
export async function runtimeEntries(tree: string, program: string): Promise<readonly ImageEntry[]> {
  const libraries = await librariesOf(tree, [program]);
  return withDebianRecords(tree, [
    ...libraries.map((name) => file(tree, `${LIBRARY_DIRECTORY}/${name}`, `${LIBRARY_DIRECTORY}/${name}`)),
    file(tree, LOADER, LOADER),
    ...LOADER_LINKS,
  ]);
}

/**
 * Returns the file names of the shared libraries that `paths` need, directly or through other libraries, without the loader.
 * Paths are below the tree, or absolute. It only reads the files, so it works for every architecture. Throws if one is missing.
 */
async function librariesOf(tree: string, paths: readonly string[]): Promise<readonly string[]> {
  const directory = resolve(tree, LIBRARY_DIRECTORY);
  const found = new Set<string>();
  for (let unread = paths.map((path) => resolve(tree, path)); unread.length > 0;) {
    const { stdout } = await execa("readelf", ["--dynamic", "--wide", ...unread], { env: { LC_ALL: "C" } });
    const needed = new Set(stdout.match(/(?<=\(NEEDED\) +Shared library: \[)[^\]]+/g));
    const added = [...needed].filter((name) => !found.has(name) && name !== basename(LOADER));
    for (const name of added) {
      if (!existsSync(join(directory, name)))
        throw new Error(
          `${paths[0]} needs ${name}, which is not in ${directory}. Add its package to that tree.`,
        );
      found.add(name);
    }
    unread = added.map((name) => join(directory, name));
  }
  return [...found].sort();
}

function file(tree: string, path: string, destination: string): ImageEntry {
  return { kind: "file", source: join(tree, path), destination, mode: 0o755 };
}

/** Throws, naming the missing path, unless the tree has Debian's layout and iptables. */
export async function assertDebianTree(tree: string): Promise<void> {
  for (const path of [LOADER, "usr/sbin/xtables-nft-multi", `${LIBRARY_DIRECTORY}/xtables`]) {
    await realpath(join(tree, path)).catch((cause: unknown) => {
      throw new Error(
        `${tree} is not a Debian tree with iptables: ${relative(tree, join(tree, path))} is missing`,
        { cause },
      );
    });
  }
}
