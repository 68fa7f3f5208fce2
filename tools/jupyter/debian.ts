/** The small Debian 13 root of the notebook image. Its Python also builds the server tree. */
import { mkdir, readdir, rm, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { execa } from "execa";
import { HOST, TARGET, type Architecture } from "../architecture/index.ts";
import { CACHE, REPOSITORY } from "../deb/args.ts";
import { cachedBuild, keyOf, keyOfFiles } from "../deb/cache.ts";
import { FALLBACK_LOCALES, linkFallbackLocales } from "../deb/locales.ts";

/** Where nodes have the server tree, and where pods mount it. */
export const SERVER_TREE = "/usr/lib/cluster-os/jupyter";
export const PYTHON = "python3.13";
/** The platform whose wheels pip selects and accepts. */
export const PLATFORM = `linux-${TARGET.uname}`;

/** Each architecture has its own directory, so that keys can be the same for all of them. */
export function cacheOf(part: string, { suffix }: Architecture = TARGET): string {
  return join(CACHE, `jupyter${suffix}`, part);
}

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
  "wget",
  // Everyday tools that are of use without a compiler.
  ...["bzip2", "file", "jq", "screen", "strace", "tree", "vim", "xz-utils", "zip", "zsh"],
  // Wheels from PyPI expect these from the system.
  ...["libatomic1", "libegl1", "libgl1", "libglib2.0-0t64", "libgomp1"],
  ...["libice6", "libsm6", "libxext6", "libxrender1"],
  // For the export to PDF.
  ...["fonts-freefont-otf", "fonts-symbola", "fonts-wqy-microhei"],
];
/** libgl1 and libegl1 depend on Mesa and LLVM, but load them only to draw. */
const DRIVERS = [
  ...["libegl-mesa0", "libgbm1", "libgl1-mesa-dri", "libglx-mesa0", "mesa-libgallium"],
  ...["libllvm19", "libvulkan1", "libz3-4"],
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
  "usr/lib/TRIPLET/perl",
  "usr/share/perl",
  "var/cache/apt",
  "var/cache/debconf",
  "var/lib/apt/lists",
  "var/log",
];

export async function debianRootKey(): Promise<string> {
  return keyOf(
    JSON.stringify([PACKAGES, DRIVERS, HOST_FILES, EMPTIED, FALLBACK_LOCALES, SERVER_TREE]),
    await keyOfFiles(BUILDER),
  );
}

/** Needs root and the network, unless it is cached. */
export async function debianRoot(architecture: Architecture = TARGET): Promise<string> {
  const directory = await cachedBuild(
    cacheOf("debian", architecture),
    await debianRootKey(),
    async (draft) => {
      const root = join(draft, "root");
      await execa(BUILDER, [architecture.debian, "trixie", PACKAGES.join(","), root], {
        stdout: process.stderr,
        stderr: "inherit",
      });
      await execa("chroot", [root, "dpkg", "--force-depends", "--purge", ...DRIVERS]);
      for (const path of HOST_FILES) await rm(join(root, path), { force: true });
      for (const path of EMPTIED.map((one) => one.replace("TRIPLET", architecture.triplet))) {
        for (const name of await readdir(join(root, path)))
          await rm(join(root, path, name), { recursive: true });
      }
      await writeFile(join(root, "etc/hosts"), "127.0.0.1 localhost\n::1 localhost\n");
      await linkFallbackLocales(root);
      await mkdir(join(root, SERVER_TREE), { recursive: true });
    },
  );
  return join(directory, "root");
}

/**
 * Runs the Python of the host's root without a chroot. It selects wheels and writes bytecode as a node would, and still sees this
 * host's pip configuration, resolver and certificates.
 */
export async function runPython(args: readonly string[]): Promise<void> {
  const root = await debianRoot(HOST);
  const libraries = join(root, "usr/lib", HOST.triplet);
  const python = [join(root, "usr/bin", PYTHON), "-I", "-S", "-B"];
  await execa(
    join(libraries, basename(HOST.loader)),
    ["--inhibit-cache", "--library-path", libraries, ...python, ...args],
    {
      env: { _PYTHON_HOST_PLATFORM: PLATFORM },
      stdout: process.stderr,
      stderr: "inherit",
    },
  );
}
