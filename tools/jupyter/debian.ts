/** The small Debian 13 root of the notebook image. Its Python also builds the server tree. */
import { mkdir, readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { execa } from "execa";
import { CACHE, REPOSITORY } from "../deb/args.ts";
import { cachedBuild, keyOf, keyOfFiles } from "../deb/cache.ts";

/** Where nodes have the server tree, and where pods mount it. */
export const SERVER_TREE = "/usr/lib/cluster-os/jupyter";
export const PYTHON = "python3.13";

const BUILDER = join(REPOSITORY, "tools/root-tree/packages.sh");
const PACKAGES = [
  "ca-certificates",
  "curl",
  "git",
  "less",
  "libnss-wrapper",
  // The wheel of pyzmq expects it from the system.
  "libstdc++6",
  "nano",
  "openssh-client",
  "procps",
  `${PYTHON}-venv`,
  "rsync",
  "tini",
  "unzip",
  "vim-tiny",
  "wget",
];

/** Files that describe the build or its host. */
const HOST_FILES = [
  "etc/hostname",
  "etc/resolv.conf",
  "etc/apt/sources.list",
  "etc/apt/apt.conf.d/99mmdebstrap",
  "etc/dpkg/dpkg.cfg.d/99mmdebstrap",
];
const EMPTIED = [
  "etc/apt/sources.list.d",
  // git depends on Perl's library only for gitweb. Every node would have to unpack it before the hub starts.
  "usr/lib/x86_64-linux-gnu/perl",
  "usr/share/perl",
  "var/cache/apt",
  "var/cache/debconf",
  "var/lib/apt/lists",
  "var/log",
];

export async function debianRootKey(): Promise<string> {
  return keyOf(JSON.stringify([PACKAGES, HOST_FILES, EMPTIED, SERVER_TREE]), await keyOfFiles(BUILDER));
}

/** Needs root and the network, unless it is cached. */
export async function debianRoot(): Promise<string> {
  const directory = await cachedBuild(join(CACHE, "jupyter/debian"), await debianRootKey(), async (draft) => {
    const root = join(draft, "root");
    await execa(BUILDER, ["trixie", PACKAGES.join(","), root], { stdout: process.stderr, stderr: "inherit" });
    for (const path of HOST_FILES) await rm(join(root, path), { force: true });
    for (const path of EMPTIED) {
      for (const name of await readdir(join(root, path)))
        await rm(join(root, path, name), { recursive: true });
    }
    await writeFile(join(root, "etc/hosts"), "127.0.0.1 localhost\n::1 localhost\n");
    await mkdir(join(root, SERVER_TREE), { recursive: true });
  });
  return join(directory, "root");
}

/**
 * Runs the root's Python without a chroot. It evaluates markers and writes bytecode as a node would, and still sees this host's
 * pip configuration, resolver and certificates.
 */
export async function runPython(root: string, args: readonly string[]): Promise<void> {
  const libraries = join(root, "usr/lib/x86_64-linux-gnu");
  const python = [join(root, "usr/bin", PYTHON), "-I", "-S", "-B"];
  await execa(
    join(libraries, "ld-linux-x86-64.so.2"),
    ["--inhibit-cache", "--library-path", libraries, ...python, ...args],
    {
      stdout: process.stderr,
      stderr: "inherit",
    },
  );
}
