/** A wheel, source archive or project directory on this computer, as the file that the builder gets. */
import { createHash } from "node:crypto";
import { createReadStream, existsSync } from "node:fs";
import { realpath, stat } from "node:fs/promises";
import { basename, join, resolve } from "node:path";
import type { Readable } from "node:stream";
import { storageSizeText, type EnvironmentUpload } from "@cluster-os/api";
import { PACKAGE_FILE } from "@cluster-os/environments";
import { describeError } from "@cluster-os/std";
import { execa } from "execa";
import { CommandError } from "../../command.ts";
import { listProject } from "./project-files.ts";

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
  readonly open: () => Readable;
}

export type LocalPackage = Content &
  EnvironmentUpload & {
    /** As the environment's file names it. */
    readonly path: string;
    readonly source: string;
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
      const source = await realpath(candidate);
      const content = await contentOf(source);
      if (content === undefined) continue;
      const total = others.reduce((sum, { sizeBytes }) => sum + sizeBytes, content.sizeBytes);
      if (total > MAX_TOTAL_MIB * 2 ** 20)
        throw new Error(
          `the local packages have ${storageSizeText(total)}, and the limit is ${MAX_TOTAL_MIB} MiB`,
        );
      const hash = createHash("sha256");
      for await (const chunk of content.open()) hash.update(chunk as Buffer);
      return { ...content, path, source, sha256: hash.digest("hex") };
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
    return { fileName, sizeBytes: found.size, leftOut: [], open: () => createReadStream(source) };
  if (!["pyproject.toml", "setup.py"].some((name) => existsSync(join(source, name)))) return undefined;
  const { files, leftOut } = await listProject(source);
  const args = ["--create", "--gzip", "--file=-", ...REPRODUCIBLE, "--dereference", "--hard-dereference"];
  args.push("--transform=s,^,source/,", "--no-recursion", "--null", "--files-from=-");
  const input = [...files.keys()].join("\0");
  return {
    fileName: `${fileName.slice(0, 200)}.tar.gz`,
    sizeBytes: [...files.values()].reduce((sum, size) => sum + size, 0),
    leftOut,
    open: () => execa("tar", args, { cwd: source, input, buffer: { stdout: false } }).readable(),
  };
}
