/** Builds the Debian packages of a released commit with that commit's own build. */
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, mkdtempDisposable, readdir, rename, rm, symlink, writeFile } from "node:fs/promises";
import { homedir, tmpdir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { execa } from "execa";

/** A release from which a cluster must be upgradable. */
export interface Release {
  readonly commit: string;
  /** Its feature packages, as `cluster-os up --features` names them. */
  readonly features: readonly string[];
}

export const FIRST_RELEASE: Release = { commit: "2597a4ce92ef8485b622f04175bdb1d3a3bc18a4", features: [] };
export const SECOND_RELEASE: Release = {
  commit: "2c63ed8dcc461fdff55d581f0813eb5052778259",
  features: ["storage", "jupyter", "environments"],
};
/** 0.2.0. The two before it are both 0.1.0. */
export const LAST_RELEASE: Release = {
  commit: "f5527f7e3d4019f9399faeee4a01c4e985c2c532",
  features: SECOND_RELEASE.features,
};

/** The names of a release's packages, in the order of installation. */
export function packagesOf({ features }: Release): readonly string[] {
  const core = ["cluster-os-kubernetes", "cluster-os", "cluster-os-slurm"];
  return [...core, ...features.map((name) => `cluster-os-${name}`)];
}

const TREE_SCRIPT = "tools/root-tree/build.sh";

/** Replaces a release's script. 2c63ed8 takes ipset from the default tree, and only the checkout's small tree has it. */
const SMALL_TREE_SCRIPT = '#!/bin/sh\nexec "$0.checkout" "${@:---packages}"\n';

/** The cache of all builds, as in tools/deb/args.ts. The release's build shares it, and so reuses what has not changed. */
const CACHE =
  process.env["CLUSTER_OS_CACHE"] ??
  join(process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache"), "cluster-os");

/** The package files of a release of `repository`. They are built once, and then come from the cache. */
export async function releasedPackages(
  repository: string,
  release: Release,
  cache = CACHE,
): Promise<readonly string[]> {
  const { commit } = release;
  const releases = join(cache, "release");
  const directory = join(releases, commit);
  if (!existsSync(directory)) {
    await requireCommit(repository, commit);
    await mkdir(releases, { recursive: true });
    const draft = await mkdtemp(join(releases, "draft."));
    try {
      await rename(await build(repository, commit, draft), directory);
    } finally {
      await rm(draft, { recursive: true, force: true });
    }
  }
  const files = await readdir(directory);
  return packagesOf(release).map((name) => {
    const file = files.find((one) => one.startsWith(`${name}_`));
    if (file === undefined)
      throw new Error(`${directory} has no package ${name}; remove the directory to rebuild it`);
    return join(directory, file);
  });
}

/** Writes an unsigned bundle of `debs` with the tool of `release`, or without one with the checkout's. */
export async function writeBundleOf(
  repository: string,
  release: Release | undefined,
  out: string,
  debs: readonly string[],
): Promise<void> {
  await using scratch = await mkdtempDisposable(join(tmpdir(), "released-tool-"));
  const source = release ? join(scratch.path, "source") : repository;
  if (release) {
    await extractRelease(repository, release.commit, source);
    await symlink(resolve(repository, "node_modules"), join(source, "node_modules"));
  }
  await execa(process.execPath, [join(source, "tools/release/bundle.ts"), out, ...debs], {
    env: { SIGNING_KEY: "" },
  });
}

async function requireCommit(repository: string, commit: string): Promise<void> {
  const { failed } = await execa("git", ["cat-file", "-e", `${commit}^{commit}`], {
    cwd: repository,
    reject: false,
  });
  if (!failed) return;
  throw new Error(
    `cannot build the released packages: commit ${commit} is not in ${repository}. ` +
      "A shallow clone or a source archive lacks it. Run `git fetch --unshallow`, or use a full clone.",
  );
}

/**
 * Extracts a commit into the new directory `source`, and makes its build use the checkout's small Debian tree. The packages take only a
 * few programs from that tree. The commit's own script would build a whole lab tree, and prune the checkout's trees from the cache.
 */
export async function extractRelease(repository: string, commit: string, source: string): Promise<void> {
  const archive = `${source}.tar`;
  // File modes are part of the cache keys, so they must be those of a checkout.
  await execa("git", ["-c", "tar.umask=022", "archive", `--output=${archive}`, commit], { cwd: repository });
  await mkdir(source);
  await execa("tar", ["--extract", `--file=${archive}`, `--directory=${source}`]);
  await writeFile(join(source, TREE_SCRIPT), SMALL_TREE_SCRIPT);
  await symlink(resolve(repository, TREE_SCRIPT), join(source, `${TREE_SCRIPT}.checkout`));
}

/** Builds the packages, and returns their directory inside `draft`. */
async function build(repository: string, commit: string, draft: string): Promise<string> {
  const [source, out] = [join(draft, "source"), join(draft, "packages")];
  console.log(`    building the packages of commit ${commit.slice(0, 7)}, once`);
  await extractRelease(repository, commit, source);
  // Debian's npm finds its modules only with Debian's Node, so the workspace's Node leaves the PATH.
  const system = (process.env["PATH"] ?? "")
    .split(delimiter)
    .filter((one) => !one.endsWith("node_modules/.bin"));
  await execa("npm", ["ci", "--prefer-offline", "--no-audit", "--no-fund"], {
    cwd: source,
    env: { PATH: system.join(delimiter) },
  });
  const bin = join(source, "node_modules/.bin");
  const env = { PATH: [bin, process.env["PATH"]].join(delimiter) };
  await execa(join(bin, "node"), ["tools/deb/build.ts", "--out", out], {
    cwd: source,
    env,
    stderr: "inherit",
  });
  return out;
}
