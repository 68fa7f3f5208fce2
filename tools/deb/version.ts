/**
 * The versions of the Debian packages. package.json names the next release, and Git determines this build's position:
 *
 *     0.2.0~dev.20260314093000.612   before the release: the time of the last change, and the number of commits
 *     0.2.0                          the commit with the tag v0.2.0
 *     0.2.0+dev.20260402110000.630   after that tag, until package.json is raised
 *
 * Only sources of the packages count, so a commit that changes tests or documents leaves every package as it was.
 */
import { existsSync, lstatSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { execa } from "execa";
import type { PackageName } from "./packages.ts";

const NOT_SHIPPED = [
  "**/*.md",
  "**/*.test.ts",
  "*/*/test/**",
  "infra/uml/**",
  "libs/lab*/**",
  ...[
    "conformance",
    "generate",
    "packer",
    "prereqs",
    "release",
    "repository",
    "run-tests",
    "test",
    "uml",
  ].map((name) => `tools/${name}/**`),
];
const BUILD_SOURCES = ["infra", "tools", "package.json", "LICENSE"];
const CODE = ["apps", "libs", "package-lock.json"];
const CLUSTER_OBJECTS = ["infra/charts/**", "infra/crds/**", "infra/monitoring/**"];

/** These depend on no other package of ours and seldom change. With their own version, upgrades and the lab's layers can skip them. */
const INDEPENDENT: readonly PackageName[] = ["cluster-os-kubernetes", "cluster-os-k3s"];

export interface Versions {
  /** From package.json. It is in the packages' file names, the chart and the image tags. */
  readonly release: string;
  /** The Version field of a package. */
  readonly of: (name: PackageName) => string;
}

export async function readVersions(repository: string): Promise<Versions> {
  const manifest = await readFile(join(repository, "package.json"), "utf8");
  const { version: release } = JSON.parse(manifest) as { readonly version: string };
  // The files of a source archive have the time of its commit.
  const ofArchive = `${release}~dev.${timestamp(changedAt(join(repository, "package.json")))}.0`;
  if (!existsSync(join(repository, ".git"))) return { release, of: () => ofArchive };
  const [independent, others] = await Promise.all([
    versionOf(repository, release, [...BUILD_SOURCES, ...excluding(...NOT_SHIPPED, ...CLUSTER_OBJECTS)]),
    versionOf(repository, release, [...BUILD_SOURCES, ...CODE, ...excluding(...NOT_SHIPPED)]),
  ]).catch((error: unknown) => {
    console.error(
      `Git failed, so the version ${ofArchive} may not sort after earlier builds. ${String(error)}`,
    );
    return [ofArchive, ofArchive] as const;
  });
  return { release, of: (name) => (INDEPENDENT.includes(name) ? independent : others) };
}

function excluding(...patterns: readonly string[]): readonly string[] {
  return patterns.map((pattern) => `:(exclude,glob)${pattern}`);
}

async function versionOf(repository: string, release: string, sources: readonly string[]): Promise<string> {
  const git = async (...args: readonly string[]): Promise<readonly string[]> => {
    const options = ["--no-optional-locks", "-c", "log.showSignature=false"];
    const { stdout } = await execa("git", [...options, ...args], { cwd: repository });
    return stdout.split(/[\0\n]/).filter((line) => line !== "");
  };
  const commitTimes = async (range: string): Promise<readonly number[]> =>
    (await git("log", "--full-history", "--format=%ct", range, "--", ...sources)).map(Number);

  const tag = `v${release}`;
  const isTagged = (await git("tag", "--merged=HEAD", "--list", tag)).length > 0;
  const isEdited = (await git("status", "--porcelain", "--untracked-files=all", "--", ...sources)).length > 0;
  if (isTagged && !isEdited && (await commitTimes(`${tag}..HEAD`)).length === 0) return release;

  // The latest time of all commits and their number never decrease along a branch, even if a committer's clock was wrong.
  const commits = await commitTimes("HEAD");
  const files = isEdited
    ? await git("ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", ...sources)
    : [];
  const times = [...commits, ...files.map((file) => changedAt(join(repository, file)))];
  const latest = times.reduce((left, right) => Math.max(left, right), 0);
  return `${release}${isTagged ? "+" : "~"}dev.${timestamp(latest)}.${commits.length}${isEdited ? ".1" : ""}`;
}

/** In seconds. For a deleted file, it is the time of the directory that it was in. */
function changedAt(path: string): number {
  const stats = lstatSync(path, { throwIfNoEntry: false });
  return stats ? Math.floor(stats.mtimeMs / 1000) : changedAt(dirname(path));
}

function timestamp(seconds: number): string {
  return new Date(seconds * 1000).toISOString().replaceAll(/\D/g, "").slice(0, 14);
}
