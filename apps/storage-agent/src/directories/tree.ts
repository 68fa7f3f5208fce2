/**
 * Reads and changes the directories of the shared file system. Only root can write to home/ and volumes/, so their
 * entries are safe to name. Below those only find and rm work, which follow no symbolic link.
 */
import { join } from "node:path";
import type { DirectoryAction, Entries, Entry } from "./plan.ts";
import { run } from "./run.ts";

export interface TreeOptions {
  /** The root of the file system. */
  readonly root: string;
  readonly skeleton: string;
  /** What the names of Ceph's extended attributes start with. */
  readonly attributePrefix: string;
  readonly nodeName: string;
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
export async function createLayout({ root, signal }: TreeOptions): Promise<void> {
  for (const [path, mode] of LAYOUT) await run("mkdir", ["-p", "-m", mode, join(root, path)], { signal });
  // The hub keeps its database there, and runs without root.
  await run("chown", ["65532:65532", join(root, "system/jupyterhub")], { signal });
}

/** Lists homes and volumes with three processes, however many there are. */
export async function readEntries(options: TreeOptions): Promise<Entries> {
  const { root, signal } = options;
  const parents = [join(root, "home"), join(root, "volumes")];
  const format = ["-mindepth", "1", "-maxdepth", "1", "-printf", "%y %U %p\\0"];
  const { stdout } = await run("find", [...parents, ...format], { signal });
  const found = [...stdout.matchAll(/(.) (\d+) ([^\0]*)\0/g)].map(([, type, uid, path = ""]) => ({
    path,
    isDirectory: type === "d",
    uid: Number(uid),
  }));
  const directories = found.filter(({ isDirectory }) => isDirectory).map(({ path }) => path);
  const used = await readAttribute(options, "dir.rbytes", directories);
  const quotas = await readAttribute(options, "quota.max_bytes", directories);
  return new Map<string, Entry>(
    found.map(({ path, ...entry }) => [
      path.slice(root.length + 1),
      { ...entry, usedBytes: used.get(path) ?? 0, quotaBytes: quotas.get(path) ?? 0 },
    ]),
  );
}

async function readAttribute(
  { attributePrefix, signal }: TreeOptions,
  name: string,
  paths: readonly string[],
): Promise<ReadonlyMap<string, number>> {
  if (paths.length === 0) return new Map();
  const args = ["--no-dereference", "--absolute-names", "-e", "text", "-n", attributePrefix + name, ...paths];
  // getfattr exits with 1 if any directory lacks the attribute.
  const { stdout } = await run("getfattr", args, { signal, allowedCodes: [1] });
  const values = [...stdout.matchAll(/^# file: (.*)\n.*="(\d+)/gm)];
  return new Map(
    values.map(([, path = "", value]) => [path, Math.min(Number(value), Number.MAX_SAFE_INTEGER)]),
  );
}

/** Whether there is anything but directories and unchanged skeleton files. Stops at the first file. */
export async function hasUserFiles({ root, signal }: TreeOptions): Promise<boolean> {
  const tops = ["shared", "volumes", "home"].map((name) => join(root, name));
  const isChanged = [
    "(",
    "-newermt",
    `@${SKELETON_TIME}`,
    "-o",
    "!",
    "-newermt",
    `@${SKELETON_TIME - 1}`,
    ")",
  ];
  const args = [
    ...tops,
    "-ignore_readdir_race",
    "!",
    "-type",
    "d",
    ...isChanged,
    "-printf",
    "found",
    "-quit",
  ];
  // What cannot be searched counts as files: a cluster without files may be dissolved in a merge.
  return run("find", args, { signal }).then(
    ({ stdout }) => stdout !== "",
    () => true,
  );
}

export async function applyAction(options: TreeOptions, action: DirectoryAction): Promise<unknown> {
  const { root, attributePrefix, signal } = options;
  const path = join(root, action.path);
  switch (action.kind) {
    case "create-home":
      return createHome(options, path, action.uid);
    case "create-volume":
      // Kubernetes does not apply fsGroup to a hostPath. The mode of volumes/ keeps the node's users out.
      return run("mkdir", ["-p", "-m", "0777", path], { signal });
    case "set-quota": {
      const attribute = ["-n", `${attributePrefix}quota.max_bytes`, "-v", String(action.bytes)];
      return run("setfattr", ["--no-dereference", ...attribute, path], { signal });
    }
    case "remove-volume":
      // A large volume takes several rounds, so that it does not hold up new homes.
      return run("rm", ["-rf", "--one-file-system", path], { signal, timeoutMs: 15_000 });
    default:
      return action satisfies never;
  }
}

/** Builds the home where only root can reach it, then renames it, so that it appears complete or not at all. */
async function createHome(
  { root, skeleton, nodeName, signal }: TreeOptions,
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
  for (const [program, ...args] of steps) await run(program, args, { signal });
}
