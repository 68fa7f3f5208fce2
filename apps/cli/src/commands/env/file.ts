/** Loads an environment's file with the local files that it names, before the cluster is contacted. */
import { realpath, stat } from "node:fs/promises";
import { basename, dirname, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { decodeConfigFile, MAX_CONFIG_FILE_BYTES } from "@cluster-os/config";
import { readEnvironmentFile, type EnvironmentRequest, type MissingFile } from "@cluster-os/environments";
import { imageArchitecture } from "@cluster-os/environments/node";
import { CommandError, UsageError } from "@cluster-os/std";
import type { Context } from "../../cluster/context.ts";
import type { Spec } from "./api.ts";
import { findLocalPackage, type LocalPackage } from "./local-package.ts";

const MAX_LISTED = 20;

export interface EnvironmentFile {
  readonly spec: Spec;
  readonly packages: readonly LocalPackage[];
  readonly request: EnvironmentRequest;
  readonly notes: readonly string[];
}

export async function loadEnvironmentFile(
  path: string | undefined,
  context: Pick<Context, "readFile" | "stderr">,
): Promise<EnvironmentFile> {
  if (path === undefined)
    throw new UsageError("-f FILE is missing: name an environment.yml or a requirements.txt");
  const readText = async (from: string): Promise<string> =>
    decodeConfigFile(await context.readFile(from, MAX_CONFIG_FILE_BYTES + 1)).replaceAll(/\r+\n/g, "\n");
  const file = await readText(path);
  const directory = resolve(dirname(path));
  const includes: NonNullable<Spec["includes"]> = [];
  const packages: LocalPackage[] = [];
  const tried: MissingFile[] = [];
  const architecture = imageArchitecture();
  let reading = readEnvironmentFile(file, { architecture });
  // Standard input has no directory.
  while (path !== "-") {
    const next = reading.missing.find((one) => !tried.some((other) => isDeepStrictEqual(one, other)));
    if (next === undefined) break;
    tried.push(next);
    if (next.kind === "package") {
      const found = await findLocalPackage(next.path, directory, packages);
      if (found) packages.push(found);
    } else if (await isRequirementsFile(resolve(directory, next.path)))
      includes.push({ path: next.path, text: await readText(resolve(directory, next.path)) });
    reading = readEnvironmentFile(file, { includes, uploads: packages, architecture });
  }
  if (!reading.ok)
    throw new CommandError(
      `${path === "-" ? "the input" : path} cannot be used:\n${reading.message.replaceAll(/^/gm, "  ")}`,
    );
  for (const one of includes) context.stderr.write(`Including ${resolve(directory, one.path)}\n`);
  for (const one of packages) context.stderr.write(describePackage(one));
  const uploads = packages.map((one) => ({ path: one.path, sha256: one.sha256, fileName: one.fileName }));
  // The API of an earlier release rejects these fields, even if they are empty.
  const spec = {
    file,
    includes: unlessEmpty(includes),
    uploads: unlessEmpty(uploads),
    image: undefined,
    arm64Image: undefined,
  };
  return { spec, packages, request: reading.request, notes: reading.notes };
}

export function hasSameFiles(a: Spec, b: Spec): boolean {
  return isDeepStrictEqual([a.file, a.includes, a.uploads], [b.file, b.includes, b.uploads]);
}

/** Adding or removing `nodefaults` starts no build on its own. */
export function changesOnlyChannels(before: Spec, after: Spec): boolean {
  const a = readEnvironmentFile(before.file ?? "", before);
  const b = readEnvironmentFile(after.file ?? "", after);
  return (
    a.ok &&
    b.ok &&
    isDeepStrictEqual(a.written, b.written) &&
    !isDeepStrictEqual(a.request.channels, b.request.channels)
  );
}

/** The command runs as root, and the content of a key file can look like a package's name. */
async function isRequirementsFile(path: string): Promise<boolean> {
  if (!(await stat(path).catch(() => undefined))?.isFile()) return false;
  const real = await realpath(path);
  if (/\.(txt|in|pip)$|requirements|constraints/i.test(basename(real))) return true;
  throw new CommandError(`${real} is not read, because it is not named like a requirements file`, {
    hint: "if it is one, end its name with .txt",
  });
}

function describePackage({ source, sizeBytes, leftOut }: LocalPackage): string {
  const names = leftOut.slice(0, MAX_LISTED).map((name) => JSON.stringify(name));
  if (leftOut.length > MAX_LISTED) names.push(`and ${leftOut.length - MAX_LISTED} more`);
  return `Including ${source} (${Math.ceil(sizeBytes / 1024)} KiB)${names.length > 0 ? ", without " : ""}${names.join(", ")}\n`;
}

function unlessEmpty<T>(list: T[]): T[] | undefined {
  return list.length > 0 ? list : undefined;
}
