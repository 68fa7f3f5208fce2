/** A wheel, source archive or project directory on this computer, as the file that the builder gets. */
import { hash } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, rm, stat, writeFile } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { Readable } from "node:stream";
import { storageSizeText, type EnvironmentUpload } from "@cluster-os/api";
import { PACKAGE_FILE } from "@cluster-os/environments";
import { describeError, CommandError } from "@cluster-os/std";
import { openFileWithoutLinks } from "@cluster-os/std/drivers";
import { execa } from "execa";
import { resolveOwnedLinks } from "../../drivers/links.ts";
import { listProject, type Project } from "./project-files.ts";

const MAX_TOTAL_MIB = 256;
/** The same files give the same checksum, and so no new build. A wheel cannot hold times before 1980. */
const REPRODUCIBLE = [
  "--format=gnu",
  "--mtime=2000-01-01Z",
  "--owner=0",
  "--group=0",
  "--numeric-owner",
  "--mode=u=rwX,go=rX",
];

interface Content {
  readonly fileName: string;
  /** Before compression. */
  readonly sizeBytes: number;
  readonly leftOut: readonly string[];
  readonly read: () => Promise<Uint8Array>;
}

export type LocalPackage = Omit<Content, "read"> &
  EnvironmentUpload & {
    /** As the environment's file names it. */
    readonly path: string;
    readonly source: string;
    readonly open: () => Readable;
  };

/** Undefined if there is no package at the path. `others` count towards the size limit. */
export async function findLocalPackage(
  path: string,
  directory: string,
  others: readonly LocalPackage[],
): Promise<LocalPackage | undefined> {
  // conda starts from the file's directory. pip starts from the current one, as for requirements/dev.txt.
  const bases = directory.startsWith(`${process.cwd()}/`) ? [directory, process.cwd()] : [directory];
  try {
    for (const candidate of bases.map((base) => resolve(base, path)).filter((one) => existsSync(one))) {
      const source = await resolveOwnedLinks(candidate);
      const content = await contentOf(source);
      if (content === undefined) continue;
      const total = others.reduce((sum, { sizeBytes }) => sum + sizeBytes, content.sizeBytes);
      if (total > MAX_TOTAL_MIB * 2 ** 20)
        throw new Error(
          `the local packages have ${storageSizeText(total)}, and the limit is ${MAX_TOTAL_MIB} MiB`,
        );
      // The files are read once, because their owner can replace them at any moment.
      const { read, ...description } = content;
      const bytes = await read();
      return {
        ...description,
        path,
        source,
        sha256: hash("sha256", bytes),
        open: () => Readable.from([bytes], { objectMode: false }),
      };
    }
    return undefined;
  } catch (cause) {
    throw new CommandError(`cannot send "${path}": ${describeError(cause)}`, {
      cause,
      hint: "list the files that the package does not need in its .gitignore, or put the package on a web server and write its URL",
    });
  }
}

async function contentOf(source: string): Promise<Content | undefined> {
  const found = await stat(source);
  const fileName = basename(source).replaceAll(/^\W|[^\w.+!-]/g, "_");
  if (found.isFile() && PACKAGE_FILE.test(source))
    return {
      fileName,
      sizeBytes: found.size,
      leftOut: [],
      read: async () => (await readListed(source, found.size)).bytes,
    };
  if (!["pyproject.toml", "setup.py"].some((name) => existsSync(join(source, name)))) return undefined;
  const { files, leftOut } = await listProject(source);
  return {
    fileName: `${fileName.slice(0, 200)}.tar.gz`,
    sizeBytes: [...files.values()].reduce((sum, { size }) => sum + size, 0),
    leftOut,
    read: () => pack(source, files),
  };
}

async function readListed(path: string, listedBytes: number): Promise<{ bytes: Buffer; mode: number }> {
  await using file = await openFileWithoutLinks(path);
  const { size, mode } = await file.stat();
  if (size !== listedBytes) throw new Error(`${path} changed while it was read`);
  return { bytes: await file.readFile(), mode };
}

/** tar gets a private copy, because it follows links in the directories of the paths that it is given. */
async function pack(root: string, files: Project["files"]): Promise<Uint8Array> {
  // /tmp is often in memory.
  const copy = await mkdtemp(resolve(process.env["TMPDIR"] || "/var/tmp", "cluster-os-project-"));
  try {
    for (const [name, { source, size }] of files) {
      const { bytes, mode } = await readListed(join(root, source), size);
      await mkdir(dirname(join(copy, name)), { recursive: true });
      await writeFile(join(copy, name), bytes, { mode: mode & 0o111 ? 0o700 : 0o600 });
    }
    const args = [
      "--create",
      "--gzip",
      "--file=-",
      ...REPRODUCIBLE,
      "--transform=s,^,source/,",
      "--no-recursion",
      "--null",
      "--files-from=-",
    ];
    const input = [...files.keys()].join("\0");
    return (
      await execa("tar", args, {
        cwd: copy,
        input,
        encoding: "buffer",
        stripFinalNewline: false,
        maxBuffer: Infinity,
      })
    ).stdout;
  } finally {
    await rm(copy, { recursive: true });
  }
}
