import type { SlurmConfig } from "@cluster-os/api";
import { parameterIn } from "./extend.ts";
import { withSubmitHooks } from "./job-submit.ts";
import { fill } from "./render.ts";
import { LOCK_HOOKS } from "./templates/job-submit.ts";

/** The UIDs of disabled and removed users, one per line. node-agent writes it on every node, so that it is there after a failover. */
export const LOCKED_USERS_PATH = "/var/lib/slurm/locked-users";

/** Part of cluster-os-slurm. After a rollback, the hook and the list stay, but a stale list must lock no user out. */
const MARKER_PATH = "/usr/lib/cluster-os/lists-locked-users";

/** Rejects new jobs of locked users. Call it last, so that this check runs first. */
export function withLockedUsers(config: SlurmConfig): SlurmConfig {
  const runsLua = parameterIn(config.files, "JobSubmitPlugins")?.split(",").includes("lua") === true;
  // Then the site has installed a script of its own, which must not be replaced.
  if (runsLua && !("job_submit.lua" in config.files)) return config;
  return withSubmitHooks(config, fill(LOCK_HOOKS, { path: LOCKED_USERS_PATH, marker: MARKER_PATH }));
}
