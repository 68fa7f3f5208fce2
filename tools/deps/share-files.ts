/**
 * Frees about 2 GiB of the cache: replaces files with hard links to equal files in the lab's layers and its Debian tree.
 *
 *     node tools/deps/share-files.ts
 *
 * The lab's own files are never replaced, so its machines can be running.
 */
import {
  globSync,
  linkSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
  type Stats,
} from "node:fs";
import { join } from "node:path";
import { execaSync } from "execa";
import { CACHE } from "../deb/args.ts";
import { SERVER_TREE } from "../jupyter/debian.ts";

const HASH = "[0-9a-f]".repeat(64);
const SOURCES = [`lab-root/${HASH}`, "root-tree/base-*"];

/** The entries whose files are replaced, and which equal files they accept. A link also has the time of its source. */
const TARGETS: Readonly<Record<string, (source: File, file: File) => boolean>> = {
  [`{addons,addons-image,coredns,helm,images,kube,node,nvidia-toolkit,operators-image,traefik,jupyter/layers/*}/${HASH}`]:
    () => true,
  "{environments/libraries/*,root-tree/packages}-*": () => true,
  // These times go into the package.
  [`jupyter/environment/${HASH}`]: ({ path }) => path.includes(`${SERVER_TREE}/`),
  // Debian's Python checks its bytecode against the time of the source.
  [`jupyter/debian/${HASH}`]: (source, file) => source.stats.mtimeMs === file.stats.mtimeMs,
};

interface File {
  readonly path: string;
  readonly stats: Stats;
}

/** Smaller files are many, and take little space. */
function largeFiles(directory: string): readonly File[] {
  const { stdout } = execaSync("find", [directory, "-type", "f", "-size", "+4k", "-print0"]);
  return (stdout.match(/[^\0]+/g) ?? []).map((path) => ({ path, stats: statSync(path) }));
}

function kindOf({ stats: { dev, size, mode, uid, gid } }: File): string {
  return [dev, size, mode, uid, gid].join();
}

export function shareFiles(cache: string): void {
  const entries = (patterns: string | string[]): string[] =>
    globSync(patterns, { cwd: cache }).map((path) => join(cache, path));
  const sources = Map.groupBy(entries(SOURCES).flatMap(largeFiles), kindOf);
  const draft = join(cache, `link.${process.pid}`);
  rmSync(draft, { force: true });
  for (const [pattern, accepts] of Object.entries(TARGETS)) {
    for (const files of entries(pattern).map(largeFiles)) {
      // The links within an entry must stay as they are, because tar records them.
      const inodes = new Set(files.map(({ stats }) => stats.ino));
      for (const file of files.filter(({ stats }) => stats.nlink === 1)) {
        const source = sources
          .get(kindOf(file))
          ?.filter((one) => !inodes.has(one.stats.ino) && accepts(one, file))
          .find(({ path }) => readFileSync(path).equals(readFileSync(file.path)));
        if (source === undefined) continue;
        inodes.add(source.stats.ino);
        linkSync(source.path, draft);
        renameSync(draft, file.path);
      }
    }
  }
}

if (import.meta.main) {
  const changedAt = (name: string): number =>
    statSync(join(CACHE, name), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  // Only a new layer has new files.
  if (changedAt("lab-root") > changedAt("files-shared")) {
    shareFiles(CACHE);
    writeFileSync(join(CACHE, "files-shared"), "\n");
  }
}
