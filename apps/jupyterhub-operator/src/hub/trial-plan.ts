import {
  findCondition,
  isEnabledUser,
  userNameOf,
  type ClusterUserObject,
  type JupyterHubObject,
  type JupyterSpawner,
} from "@cluster-os/api";
import { finding, type Finding } from "../objects.ts";

export const TRIAL_CONDITIONS: Readonly<Record<JupyterSpawner, string>> = {
  kubernetes: "KubeSpawnerReady",
  slurm: "SlurmSpawnerReady",
};

export type TrialStep =
  | { readonly kind: "keep"; readonly retryInMs?: number }
  | { readonly kind: "report"; readonly finding: Finding }
  | {
      readonly kind: "try";
      readonly user: string;
      readonly profile: string;
      readonly revision: number;
      /** Earlier failures with this revision. */
      readonly failures: number;
    };

/** Each spawner is tried once for each release, and again with a delay while it fails. */
export function planTrial(
  { metadata, spec, status }: JupyterHubObject,
  spawner: JupyterSpawner,
  users: readonly ClusterUserObject[],
  nowMs: number,
): TrialStep {
  const unknown = (reason: string, message: string): TrialStep => ({
    kind: "report",
    finding: finding(TRIAL_CONDITIONS[spawner], "Unknown", reason, message),
  });
  const revision = status?.release?.revision;
  // After a rollback, the last result still describes what runs.
  if (status?.release?.failures !== undefined) return { kind: "keep" };
  if (revision === undefined) return unknown("NotReleased", "The trial follows the release.");
  if (status?.observedGeneration !== metadata.generation) return { kind: "keep" };

  // A GPU may be busy for days.
  const profiles = (spec?.profiles ?? []).filter((profile) => profile.spawner === spawner);
  const profile = profiles.find(({ gpus, gpuShards }) => !gpus && !gpuShards) ?? profiles[0];
  if (!profile) return unknown("NoProfile", "No profile uses this spawner.");

  const record = status?.trials?.find((one) => one.spawner === spawner && one.revision === revision);
  if (record && record.retryAt === undefined) return { kind: "keep" };
  const retryInMs = record?.retryAt === undefined ? 0 : Date.parse(record.retryAt) - nowMs;
  if (retryInMs > 0) return { kind: "keep", retryInMs };

  const ready = findCondition(status?.conditions, "Ready");
  if (ready?.status !== "True" && ready?.reason !== "NoFrontDoor")
    return record ? { kind: "keep" } : unknown("HubNotReady", "The trial starts when the hub is ready.");
  const user = trialUser(users);
  if (user === undefined) return unknown("NoUser", "The trial starts when the first ClusterUser is ready.");
  return { kind: "try", user, profile: profile.name, revision, failures: record?.failures ?? 0 };
}

/** The first ready administrator, or else the first ready user. */
function trialUser(users: readonly ClusterUserObject[]): string | undefined {
  const ready = users
    .filter(
      (user) => isEnabledUser(user) && findCondition(user.status?.conditions, "Ready")?.status === "True",
    )
    .sort((left, right) => (left.status?.uid ?? 0) - (right.status?.uid ?? 0));
  const user = ready.find(({ spec }) => spec?.admin === true) ?? ready[0];
  return user && userNameOf(user);
}

export function trialRetryMs(failures: number): number {
  return Math.min(20_000 * 2 ** (failures - 1), 1_800_000);
}
