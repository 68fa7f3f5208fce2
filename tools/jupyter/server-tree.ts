/** The server tree: a virtual environment with JupyterHub and JupyterLab, which the hub, pods and SLURM jobs share. */
import { existsSync } from "node:fs";
import { cp, glob, mkdir, readdir, rm } from "node:fs/promises";
import { basename, join } from "node:path";
import { execa } from "execa";
import { HOST, IS_CROSS_BUILD } from "../architecture/index.ts";
import { REPOSITORY } from "../deb/args.ts";
import { cachedBuild, keyOf, keyOfFiles } from "../deb/cache.ts";
import { cacheOf, debianRoot, debianRootKey, PLATFORM, PYTHON, runPython, SERVER_TREE } from "./debian.ts";
import { installPrograms, PROGRAMS } from "./programs.ts";

const SOURCES = join(REPOSITORY, "apps/jupyter-hub-config/python");
const REQUIREMENTS = join(SOURCES, "requirements.txt");
const INSTALLER = join(import.meta.dirname, "install-wheels.sh");
const MODULE = "cluster_os_hub";
const SITE_PACKAGES = `lib/${PYTHON}/site-packages`;
/** debugpy's portable wheel has this x86-64 library, which attaches to a running process. Notebooks are debugged without it. */
const X86_ATTACH_LIBRARY = "debugpy/_vendored/pydevd/pydevd_attach_to_process/attach_linux_amd64.so";

export async function environmentKey(): Promise<string> {
  return keyOf(await debianRootKey(), JSON.stringify(PROGRAMS), await keyOfFiles(REQUIREMENTS, INSTALLER));
}

/** The requirements, installed and compiled. Needs root, the host's package index and conda-forge, unless it is cached. */
export async function environment(): Promise<string> {
  const directory = await cachedBuild(cacheOf("environment"), await environmentKey(), async (draft) => {
    const root = await debianRoot(HOST);
    const wheels = join(draft, "wheels");
    const options = ["--require-hashes", "--only-binary=:all:", "--no-deps", "--quiet"];
    await runPython([await pipOf(root), "download", ...options, "-r", REQUIREMENTS, "--dest", wheels]);
    await mkdir(join(draft, "tree"));
    await execa(INSTALLER, [root, wheels, join(draft, "tree"), SERVER_TREE, PLATFORM], {
      stdout: process.stderr,
      stderr: "inherit",
    });
    await rm(wheels, { recursive: true });
    await installPrograms(join(draft, "tree"));
  });
  return join(directory, "tree");
}

async function pipOf(root: string): Promise<string> {
  const directory = join(root, "usr/share/python-wheels");
  const wheel = (await readdir(directory)).find((name) => name.startsWith("pip-"));
  if (wheel === undefined) throw new Error(`${directory} has no wheel of pip`);
  return join(directory, wheel, "pip");
}

/** Copies this repository's part of the tree to the new directory `out`: the hub's module and the example notebooks. */
export async function collectOwnFiles(out: string): Promise<void> {
  const options = { recursive: true, filter: (path: string) => basename(path) !== "__pycache__" };
  await cp(join(SOURCES, MODULE), join(out, SITE_PACKAGES, MODULE), options);
  if (existsSync(join(SOURCES, "root"))) await cp(join(SOURCES, "root"), out, options);
  for await (const notebook of glob(join(REPOSITORY, "docs/examples/*.ipynb")))
    await cp(notebook, join(out, "share/examples", basename(notebook)));
  // The modes in a checkout depend on the umask of the user who cloned it.
  await execa("chmod", ["--recursive", "u=rwX,go=rX", out]);
}

/** Lays out the whole tree below the package's `root`. `own` comes from {@link collectOwnFiles}. */
export async function stageServerTree(root: string, own: string): Promise<void> {
  const tree = join(root, SERVER_TREE);
  const source = `${await environment()}/.`;
  await mkdir(tree, { recursive: true });
  // Hard links work only within one file system.
  const { failed } = await execa("cp", ["--archive", "--link", source, tree], { reject: false });
  if (failed) await execa("cp", ["--archive", "--remove-destination", source, tree]);
  if (IS_CROSS_BUILD) await rm(join(tree, SITE_PACKAGES, X86_ATTACH_LIBRARY), { force: true });
  // Writing through a hard link would change the cache.
  await execa("cp", ["--recursive", "--remove-destination", `${own}/.`, tree]);
  const compile = ["-m", "compileall", "-q", "--invalidation-mode=checked-hash", "-s", root, "-p", "/"];
  await runPython([...compile, join(tree, SITE_PACKAGES, MODULE)]);
}
