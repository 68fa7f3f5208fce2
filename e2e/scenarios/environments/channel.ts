/** A conda channel in the layout of Open-CE's, with one tiny package, so that a build takes seconds. */
import { createHash } from "node:crypto";
import { mkdir, mkdtempDisposable, readFile, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { execa } from "execa";

/** A version of the package `greeter`, whose program `greet` prints "CHANNEL VERSION". */
export interface Release {
  readonly version: number;
  readonly postLink?: string;
  /** What the index claims instead of the truth. */
  readonly claimed?: { readonly sha256?: string; readonly size?: number };
}

export async function writeChannel(directory: string, name: string, release: Release): Promise<void> {
  await mkdir(join(directory, "linux-64"), { recursive: true });
  const file = `greeter-${release.version}.0-0.tar.bz2`;
  const entry = await writePackage(join(directory, "linux-64", file), name, release);
  await writeFiles(directory, {
    "linux-64/repodata.json": repodata("linux-64", { [file]: entry }),
    "noarch/repodata.json": repodata("noarch", {}),
  });
}

function repodata(subdir: string, packages: object): string {
  return JSON.stringify({ info: { subdir }, packages, "packages.conda": {} });
}

/** Returns the package's entry in the index. */
async function writePackage(archive: string, channel: string, release: Release): Promise<object> {
  const { version, postLink, claimed } = release;
  const index = {
    name: "greeter",
    version: `${version}.0`,
    build: "0",
    build_number: 0,
    depends: [],
    subdir: "linux-64",
  };
  const files = {
    "bin/greet": `#!/bin/sh\necho ${channel} ${version}\n`,
    ...(postLink !== undefined && { "bin/.greeter-post-link.sh": postLink }),
  };
  await using tree = await mkdtempDisposable(join(tmpdir(), "cluster-os-package-"));
  const info = { "info/index.json": JSON.stringify(index), "info/files": Object.keys(files).join("\n") };
  await writeFiles(tree.path, { ...files, ...info });
  await execa("python3", ["-m", "tarfile", "--create", archive, "info", "bin"], { cwd: tree.path });
  const bytes = await readFile(archive);
  return {
    ...index,
    size: bytes.length,
    sha256: createHash("sha256").update(bytes).digest("hex"),
    ...claimed,
  };
}

async function writeFiles(root: string, files: Readonly<Record<string, string>>): Promise<void> {
  for (const [path, content] of Object.entries(files)) {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), content, { mode: path.startsWith("bin/") ? 0o755 : 0o644 });
  }
}
