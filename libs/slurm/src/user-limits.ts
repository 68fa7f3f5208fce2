import type { SlurmClusterSpec, SlurmConfig } from "@cluster-os/api";
import { parameterIn, withListItems } from "./extend.ts";
import { gresCount } from "./gpus.ts";
import { withSubmitHooks } from "./job-submit.ts";
import { fill } from "./render.ts";
import { LIMIT_HOOKS } from "./templates/job-submit.ts";

const PREFIX = "user-limit.";
/** When root sets a job's licenses to this, job_submit.lua replaces it with those that the job needs. */
export const RECOUNT = `${PREFIX}recount`;
const KINDS = ["cpus", "gpus", "jobs"] as const;

/** Enforces users' limits as licenses such as user-limit.ada.cpus, which need no database (docs/adr/0064). */
export function withUserLimits(
  config: SlurmConfig,
  {
    userLimits = [],
    resources,
  }: Pick<SlurmClusterSpec, "userLimits"> & Partial<Pick<SlurmClusterSpec, "resources">>,
): SlurmConfig {
  // Licenses are whole numbers, so those for GPUs count shards.
  const shards = resources?.shardsPerGpu ?? 1;
  const limits = userLimits.map((user) => ({ ...user, ...(user.gpus && { gpus: user.gpus * shards }) }));
  const licenses = limits.flatMap((user) =>
    KINDS.flatMap((kind) =>
      user[kind] === undefined ? [] : [`${PREFIX}${user.name}.${kind}:${user[kind]}`],
    ),
  );
  if (licenses.length === 0) return config;
  const nodes = Object.values(config.nodes);
  const largest = {
    cpus: Math.max(1, ...nodes.map(({ cpus }) => cpus)),
    gpus: Math.max(0, ...nodes.map(({ gres = "" }) => gresCount(gres, "gpu"))),
    sockets: Math.max(1, ...nodes.map(({ cores }) => cores?.sockets ?? 1)),
  };
  const hooks = fill(LIMIT_HOOKS, { limits, largest, shards, prefix: PREFIX, recount: RECOUNT });
  return withSubmitHooks(withListItems(config, "Licenses", licenses), hooks);
}

/** Returns the users who have a limit in these files. */
export function limitedUsers(files: SlurmConfig["files"]): ReadonlySet<string> {
  const licenses = (parameterIn(files, "Licenses") ?? "").split(",").filter((one) => one.startsWith(PREFIX));
  return new Set(licenses.map((license) => license.slice(PREFIX.length, license.lastIndexOf("."))));
}

/** squeue's arguments for {@link recountArguments}. */
export const JOB_OWNERS_ARGUMENTS: readonly string[] = [
  "--all",
  "--noheader",
  "--states=PD,R",
  "--format=%F %u",
];

/** Returns scontrol's arguments that count these users' existing jobs against their limits; undefined if they have none. */
export function recountArguments(users: ReadonlySet<string>, owners: string): readonly string[] | undefined {
  const ids = owners.split("\n").flatMap((line) => {
    const [id = "", user = ""] = line.split(" ");
    return users.has(user) ? [id] : [];
  });
  return ids.length === 0
    ? undefined
    : ["update", `JobId=${[...new Set(ids)].join()}`, `Licenses=${RECOUNT}`];
}
