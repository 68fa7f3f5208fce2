/**
 * Reads and changes the directories of the shared file system. Only root can write to home/ and volumes/, so their
 * entries are safe to name. Below those only the probe, find and rm work, which follow no symbolic link. In shared/,
 * the sticky bit makes only root's entries safe.
 */
import { join } from "node:path";
import type { Timeouts } from "@cluster-os/std";
import type { Probe } from "../host.ts";
import { createGroupFolder } from "./group-folder.ts";
import type { DirectoryAction, Entries, Entry } from "./plan.ts";
import { bounded, run } from "./run.ts";

export interface TreeOptions {
  /** The root of the file system. */
  readonly root: string;
  readonly skeleton: string;
  /** What the names of Ceph's extended attributes start with. */
  readonly attributePrefix: string;
  readonly nodeName: string;
  readonly probe: Probe;
  readonly timeouts: Timeouts;
  readonly signal: AbortSignal;
}

const LAYOUT = [
  ["home", "0755"],
  ["shared", "1777"],
  ["volumes", "0700"],
  ["system", "0711"],
  ["system/drafts", "0700"],
  ["system/jupyterhub", "0700"],
] as const;

/** The modification time, in Unix seconds, of the skeleton files in a new home. Any write changes it. */
const SKELETON_TIME = 981_173_106;

/** Creates the missing top-level directories. */
export async function createLayout({ root, timeouts, signal }: TreeOptions): Promise<void> {
  for (const [path, mode] of LAYOUT)
    await run("mkdir", ["-p", "-m", mode, join(root, path)], { timeouts, signal });
  // The hub keeps its database there, and runs without root.
  await run("chown", ["65532:65532", join(root, "system/jupyterhub")], { timeouts, signal });
}

/** Lists homes, volumes, and whatever has the name of one of the groups in shared/. */
export async function readEntries(
  { root, attributePrefix, probe, timeouts, signal }: TreeOptions,
  groups: readonly string[],
): Promise<Entries> {
  const names = ["dir.rbytes", "quota.max_bytes"].map((name) => attributePrefix + name);
  const entries = new Map<string, Entry>();
  for (const parent of ["home", "volumes", "shared"]) {
    const only = parent === "shared" ? groups : undefined;
    if (only?.length === 0) continue;
    const path = join(root, parent);
    const found = await bounded(`listing ${path}`, () => probe.list(path, names, only), { timeouts, signal });
    for (const { name, isDirectory, uid, gid, attributes } of found) {
      const [usedBytes = 0, quotaBytes = 0] = attributes.map((bytes) =>
        Math.min(bytes, Number.MAX_SAFE_INTEGER),
      );
      entries.set(`${parent}/${name}`, { isDirectory, uid, gid, usedBytes, quotaBytes });
    }
  }
  return entries;
}

/** Whether there is anything but directories and unchanged skeleton files. Stops at the first file. */
export function hasUserFiles({ root, skeleton, probe, timeouts, signal }: TreeOptions): Promise<boolean> {
  const tops = ["shared", "volumes", "home"].map((name) => join(root, name));
  // What cannot be searched counts as files: a cluster without files may be dissolved in a merge.
  return bounded("the search for files", () => probe.hasFiles(tops, skeleton, SKELETON_TIME), {
    timeouts,
    signal,
  }).catch(() => true);
}

export async function applyAction(options: TreeOptions, action: DirectoryAction): Promise<unknown> {
  const { root, attributePrefix, timeouts, signal } = options;
  const path = join(root, action.path);
  switch (action.kind) {
    case "create-home":
      return createHome(options, path, action.uid);
    case "create-group-folder":
      return createGroupFolder(options, path, action.gid);
    case "create-volume":
      // Kubernetes does not apply fsGroup to a hostPath. The mode of volumes/ keeps the node's users out.
      return run("mkdir", ["-p", "-m", "0777", path], { timeouts, signal });
    case "set-quota": {
      const attribute = ["-n", `${attributePrefix}quota.max_bytes`, "-v", String(action.bytes)];
      return run("setfattr", ["--no-dereference", ...attribute, path], { timeouts, signal });
    }
    case "remove-volume":
      // A large volume takes several passes, so that it does not hold up new homes.
      return run("rm", ["-rf", "--one-file-system", path], { timeouts, signal, timeoutMs: 15_000 });
    default:
      return action satisfies never;
  }
}

/** Builds the home where only root can reach it, then renames it, so that it appears complete or not at all. */
async function createHome(
  { root, skeleton, nodeName, timeouts, signal }: TreeOptions,
  home: string,
  uid: number,
): Promise<void> {
  const draft = join(root, "system/drafts", `home-${nodeName}`);
  const steps: readonly (readonly [string, ...string[]])[] = [
    ["rm", "-rf", draft],
    ["mkdir", "-p", draft],
    ["cp", "-RP", "--preserve=mode", `${skeleton}/.`, draft],
    ["chmod", "0700", draft],
    ["chown", "-R", "--no-dereference", `+${uid}:+${uid}`, draft],
    [
      "find",
      draft,
      "!",
      "-type",
      "d",
      "-exec",
      "touch",
      "--no-dereference",
      "-d",
      `@${SKELETON_TIME}`,
      "{}",
      "+",
    ],
    ["find", draft, "-type", "f,d", "-exec", "sync", "{}", "+"],
    ["mv", "--no-clobber", "-T", draft, home],
  ];
  for (const [program, ...args] of steps) await run(program, args, { timeouts, signal });
}
