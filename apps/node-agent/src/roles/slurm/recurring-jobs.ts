import { distinct } from "@cluster-os/reconcile";
import { RESYNC_MS, type LoopSpec } from "@cluster-os/reconcile/drivers";
import { LOCKED_USERS_PATH } from "@cluster-os/slurm";
import { ACCOUNTS_GROUP } from "../accounts/plan.ts";
import type { RoleContext } from "../role.ts";
import type { CheckedHost } from "./checks/host.ts";
import { desiredSlurm, NOT_A_MEMBER } from "./desired.ts";
import { inputsOf, type SlurmKube } from "./objects.ts";

const SHADOW_PATH = "/etc/shadow";
/** The accounts role locks an account by setting its expiry date to 1. */
const LOCKED_NAME = /^[^:\n]+(?=(?::[^:\n]*){6}:1:)/gm;
const RETRY_MS = 10_000;

export interface RecurringJobsOptions extends Pick<RoleContext, "self"> {
  readonly host: Pick<CheckedHost, "changed" | "read" | "write" | "stopRecurringJobs">;
  readonly kube: Pick<SlurmKube, "seen" | "changed">;
}

async function readLockedUsers(host: RecurringJobsOptions["host"]): Promise<readonly string[]> {
  const [shadow = "", groups = ""] = await Promise.all([host.read(SHADOW_PATH), host.read("/etc/group")]);
  const group = groups.split("\n").find((line) => line.startsWith(`${ACCOUNTS_GROUP}:`));
  const managed = new Set(group?.split(":")[3]?.split(","));
  return shadow.match(LOCKED_NAME)?.filter((name) => managed.has(name)) ?? [];
}

async function listUids(host: RecurringJobsOptions["host"], names: readonly string[]): Promise<string> {
  const entries = ((await host.read("/etc/passwd")) ?? "").split("\n").map((line) => line.split(":"));
  return entries.flatMap(([name = "", , uid]) => (names.includes(name) ? `${uid}\n` : [])).join("");
}

/**
 * Lists disabled and removed users for job_submit.lua. On the controller, it also stops their scrontab entries and requeues, which
 * need no submission. It repeats that, because a user can requeue a job that had already ended.
 */
export function recurringJobsLoop({ host, kube, self }: RecurringJobsOptions): LoopSpec {
  return {
    name: "slurm recurring jobs",
    everyMs: RETRY_MS,
    triggers: [host.changed(SHADOW_PATH), distinct(kube.changed, () => inputsOf(kube.seen()))],
    round: async (signal: AbortSignal): Promise<number> => {
      const locked = await readLockedUsers(host);
      await host.write(LOCKED_USERS_PATH, await listUids(host, locked));
      if (locked.length === 0) return RESYNC_MS;
      const objects = kube.seen();
      const desired = objects && desiredSlurm(objects, await self(signal));
      // A node outside SLURM also locks the accounts of enabled users.
      if (desired === NOT_A_MEMBER || !desired?.controller) return RESYNC_MS;
      await host.stopRecurringJobs(locked, signal);
      return RESYNC_MS;
    },
  };
}
