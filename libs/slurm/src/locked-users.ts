import type { SlurmConfig } from "@cluster-os/api";
import { hasSiteScript, withSubmitHooks } from "./job-submit.ts";
import { fill } from "./render.ts";
import { LOCK_HOOKS } from "./templates/job-submit.ts";

/** The UIDs of disabled and removed users, one per line. node-agent writes it on every node, so that it is there after a failover. */
export const LOCKED_USERS_PATH = "/var/lib/slurm/locked-users";

/** Part of cluster-os-slurm. After a rollback, the hook and the list stay, but a stale list must lock no user out. */
const MARKER_PATH = "/usr/lib/cluster-os/lists-locked-users";

/** Rejects new jobs of locked users. Call it last, so that this check runs first. */
export function withLockedUsers(config: SlurmConfig): SlurmConfig {
  if (hasSiteScript(config)) return config;
  return withSubmitHooks(config, fill(LOCK_HOOKS, { path: LOCKED_USERS_PATH, marker: MARKER_PATH }));
}
