import { distinct } from "@cluster-os/reconcile";
import { RESYNC_MS, type LoopSpec } from "@cluster-os/reconcile/drivers";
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
  readonly host: Pick<CheckedHost, "changed" | "read" | "stopRecurringJobs">;
  readonly kube: Pick<SlurmKube, "seen" | "changed">;
}

async function readLockedUsers(host: RecurringJobsOptions["host"]): Promise<readonly string[]> {
  const [shadow = "", groups = ""] = await Promise.all([host.read(SHADOW_PATH), host.read("/etc/group")]);
  const group = groups.split("\n").find((line) => line.startsWith(`${ACCOUNTS_GROUP}:`));
  const managed = new Set(group?.split(":")[3]?.split(","));
  return shadow.match(LOCKED_NAME)?.filter((name) => managed.has(name)) ?? [];
}

/** On the controller, stops the scrontab entries of disabled and removed users, which SLURM would keep running. */
export function recurringJobsLoop({ host, kube, self }: RecurringJobsOptions): LoopSpec {
  let stopped: readonly string[] = [];
  return {
    name: "slurm recurring jobs",
    everyMs: RETRY_MS,
    triggers: [host.changed(SHADOW_PATH), distinct(kube.changed, () => inputsOf(kube.seen()))],
    round: async (signal: AbortSignal): Promise<number> => {
      const locked = await readLockedUsers(host);
      stopped = stopped.filter((name) => locked.includes(name));
      if (stopped.length === locked.length) return RESYNC_MS;
      const objects = kube.seen();
      const desired = objects && desiredSlurm(objects, await self(signal));
      // A node outside SLURM also locks the accounts of enabled users.
      if (desired === NOT_A_MEMBER || !desired?.controller) return RESYNC_MS;
      await host.stopRecurringJobs(locked, signal);
      stopped = locked;
      return RESYNC_MS;
    },
  };
}
