import { readFile } from "node:fs/promises";
import { basename, join, matchesGlob } from "node:path";
import { REPOSITORY } from "./args.ts";
import { filesBelow } from "./files-below.ts";
import { ALL_PACKAGES, entryOf, type PackageName } from "./packages.ts";

export interface Units {
  /** Paths in infra/systemd: unit files, and drop-ins (UNIT.d/NAME.conf). */
  readonly entries: readonly string[];
  /** Units that systemd starts at boot. */
  readonly enabled: readonly string[];
  /** Units that are restarted when the package is upgraded. */
  readonly restarted: readonly string[];
  /** Programs that only units call. */
  readonly libexec: readonly string[];
}

export const UNIT_DIRECTORY = join(REPOSITORY, "infra/systemd");

/** The package of a path in infra/systemd. A drop-in that is named after a package belongs to that package. */
export function ownerOf(path: string): PackageName {
  const [first = "", second = ""] = path.split("/");
  const named = ALL_PACKAGES.find((name) => name !== "cluster-os" && second === `${name}.conf`);
  const entry = first === "libexec" ? second : first;
  const matches = (name: PackageName): boolean =>
    (entryOf(name).units ?? []).some((pattern) => matchesGlob(entry, pattern));
  return named ?? ALL_PACKAGES.find(matches) ?? "cluster-os";
}

export function isDropIn(entry: string): boolean {
  return entry.includes(".d/");
}

export async function unitsOf(packageName: PackageName): Promise<Units> {
  const paths = (await filesBelow(UNIT_DIRECTORY)).filter((path) => ownerOf(path) === packageName);
  const units = paths.filter((path) => /^[^/]+\.(service|socket|target|path|timer|slice|mount)$/.test(path));
  const enabled: string[] = [];
  for (const name of units) {
    if (/^\[Install\]$/m.test(await readFile(join(UNIT_DIRECTORY, name), "utf8"))) enabled.push(name);
  }
  return {
    entries: [...units, ...paths.filter(isDropIn)],
    enabled,
    restarted: entryOf(packageName).restarted ?? [],
    libexec: paths.filter((path) => path.startsWith("libexec/")).map((path) => basename(path)),
  };
}

/** Programs below /usr/lib/cluster-os that a unit calls: each of them has to be in the packages. */
export function programsCalled(unit: string): string[] {
  return unit
    .split("\n")
    .filter((line) => /^Exec[A-Za-z]+=/.test(line))
    .flatMap(
      (line) =>
        line.match(
          /\/usr\/lib\/cluster-os\/[^\s;"']+\.js|\/usr\/lib\/cluster-os\/(?:bin|libexec)\/[^\s;"']+/g,
        ) ?? [],
    )
    .filter((path, index, all) => all.indexOf(path) === index && basename(path) !== "");
}
