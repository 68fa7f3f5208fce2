/**
 * The record that lets libexec/environment-check skip `sync`, and with it the start of Node.js. Each line is a fact that must
 * still be true:
 *
 *     until SECONDS             the uptime is lower
 *     file FINGERPRINT PATH     the file, link or directory is unchanged, or still "missing"
 *     mount PATH                it is a mount point
 *     used PREFIX               a process uses this version; "unused" is the opposite
 */
import { lstat, rm } from "node:fs/promises";
import { uptime } from "node:os";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import {
  ENVIRONMENT_AGENT_PATH,
  environmentPrefix,
  ENVIRONMENTS_DESIRED_PATH,
  ENVIRONMENTS_REPORT_PATH,
  ENVIRONMENTS_ROOT,
  ENVIRONMENTS_RUN_DIRECTORY,
} from "@cluster-os/api";
import {
  ASSIGNED_BUILD_PATH,
  BUILD_REPORT_PATH,
  CATALOG_DIRECTORIES,
  LATEST_DESIRED_PATH,
} from "@cluster-os/environments/node";
import { ignoreMissing, listDirectory, writeFileAtomic } from "@cluster-os/std/drivers";
import { READABLE } from "../drivers/files.ts";
import { STORE_RECORD_PATH } from "../state.ts";
import { IMAGES_DIRECTORY } from "./image.ts";
import { volumeMounts } from "./volume.ts";

export const SETTLED_PATH = `${ENVIRONMENTS_RUN_DIRECTORY}/settled`;

/** `sync` also has work that only time causes, such as the daily verification of images. */
const LIFETIME_S = 3600;

/** The files and trees that `sync` reads or writes. The program is among them, so that an upgrade takes effect. */
const WATCHED = [
  ENVIRONMENT_AGENT_PATH,
  LATEST_DESIRED_PATH,
  ENVIRONMENTS_DESIRED_PATH,
  ASSIGNED_BUILD_PATH,
  BUILD_REPORT_PATH,
  STORE_RECORD_PATH,
  ENVIRONMENTS_REPORT_PATH,
  IMAGES_DIRECTORY,
  ...CATALOG_DIRECTORIES.map((directory) => join(ENVIRONMENTS_ROOT, directory)),
];

/** The result of a run that has left no work. */
export interface Settled {
  /** The IDs of the mounted versions. */
  readonly mounted: readonly string[];
  /** Whether a process uses a version, by ID, for the versions where that matters. */
  readonly usage: ReadonlyMap<string, boolean>;
}

/**
 * Runs `sync`, and records its result if no file has changed meanwhile. A run that changes files is therefore followed by one more,
 * and no change by another program can go unnoticed.
 */
export async function recordIfSettled(sync: () => Promise<Settled | undefined>): Promise<void> {
  await rm(SETTLED_PATH, { force: true });
  const files = await describeFiles();
  const settled = await sync();
  if (!settled || !files || !isDeepStrictEqual(files, await describeFiles())) return;
  const facts = [
    `until ${Math.floor(uptime()) + LIFETIME_S}`,
    ...files,
    ...settled.mounted
      .flatMap((id) => [environmentPrefix(id), ...volumeMounts(id)])
      .map((path) => `mount ${path}`),
    ...[...settled.usage].map(([id, isUsed]) => `${isUsed ? "used" : "unused"} ${environmentPrefix(id)}`),
  ];
  await writeFileAtomic(SETTLED_PATH, facts.join("\n"), READABLE);
}

/** Undefined if the disk is damaged, which `sync` must still be able to report. */
function describeFiles(): Promise<readonly string[] | undefined> {
  return describeTrees(WATCHED).catch(() => undefined);
}

async function describeTrees(paths: readonly string[]): Promise<readonly string[]> {
  const facts: string[] = [];
  for (const path of paths) {
    const found = await lstat(path, { bigint: true }).catch(ignoreMissing);
    facts.push(`file ${found ? [found.ino, found.size, found.ctimeNs].join() : "missing"} ${path}`);
    if (found?.isDirectory())
      facts.push(...(await describeTrees((await listDirectory(path)).map((name) => join(path, name)))));
  }
  return facts;
}
