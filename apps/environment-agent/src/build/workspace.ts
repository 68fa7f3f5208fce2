/**
 * The directories of cluster-os-environment-builder.service. Their parents belong to root, so the builder cannot replace
 * them, but it controls every entry in them.
 */
import { constants } from "node:fs";
import { lstat, mkdir, open, writeFile, type FileHandle } from "node:fs/promises";
import { dirname, join } from "node:path";
import {
  EnvironmentBuildEvent,
  ENVIRONMENTS_RUN_DIRECTORY,
  ENVIRONMENTS_STATE_DIRECTORY,
  type EnvironmentBuild,
} from "@cluster-os/api";
import { parseJson } from "@cluster-os/environments/node";
import { runProgram } from "@cluster-os/host";
import { ignoreMissing } from "@cluster-os/std/drivers";
import { removeTrees, writeJson } from "../drivers/files.ts";

export const BUILD_USER = "cluster-os-build";
export const INPUT = `${ENVIRONMENTS_RUN_DIRECTORY}/input`;
export const OUTPUT = `${ENVIRONMENTS_STATE_DIRECTORY}/build/output`;
export const PROGRESS = `${ENVIRONMENTS_RUN_DIRECTORY}/progress`;
export const UPLOADS = `${ENVIRONMENTS_STATE_DIRECTORY}/build/uploads`;
const WORK = `${ENVIRONMENTS_STATE_DIRECTORY}/build/work`;
const MAX_TEXT_BYTES = 8 << 20;

export async function prepareWorkspace(
  { request, settings }: EnvironmentBuild,
  lock: Buffer | undefined,
): Promise<void> {
  await clearWorkspace({ keepDownloads: true });
  await mkdir(dirname(WORK), { recursive: true });
  for (const path of [INPUT, OUTPUT, PROGRESS, WORK]) await mkdir(path, { recursive: true, mode: 0o750 });
  await runProgram("chown", [`root:${BUILD_USER}`, INPUT]);
  await runProgram("chown", [`${BUILD_USER}:`, OUTPUT, PROGRESS, WORK]);
  await writeJson(join(INPUT, "request.json"), request);
  await writeJson(join(INPUT, "settings.json"), settings);
  if (!lock) return;
  await writeFile(join(INPUT, "lock.json"), lock);
  await writeFile(join(INPUT, "options"), `OPTIONS=--lock ${INPUT}/lock.json\n`);
}

export function clearWorkspace({ keepDownloads }: { readonly keepDownloads: boolean }): Promise<void> {
  return removeTrees(INPUT, OUTPUT, PROGRESS, UPLOADS, ...(keepDownloads ? [] : [WORK]));
}

/** Opens a regular file that belongs to the builder. A link must not make root publish another file, nor a pipe block it. */
export async function openBuilderFile(directory: string, name: string): Promise<FileHandle> {
  const owner = (await lstat(directory)).uid;
  const file = await open(
    join(directory, name),
    constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK,
  );
  const found = await file.stat();
  if (found.isFile() && found.uid === owner) return file;
  await file.close();
  throw new Error(`${name} is not a regular file that the builder wrote`);
}

export async function readBuilderText(directory: string, name: string): Promise<string | undefined> {
  await using file = await openBuilderFile(directory, name).catch(ignoreMissing);
  if (!file) return undefined;
  const { size } = await file.stat();
  if (size > MAX_TEXT_BYTES) throw new Error(`the builder's ${name} is larger than ${MAX_TEXT_BYTES} bytes`);
  const { buffer, bytesRead } = await file.read(Buffer.alloc(size));
  return buffer.toString("utf8", 0, bytesRead);
}

export async function readLastEvent(): Promise<EnvironmentBuildEvent | undefined> {
  return parseJson(await readBuilderText(PROGRESS, "event.json"), EnvironmentBuildEvent);
}
