import { isDeepStrictEqual } from "node:util";
import { readSlurmLease, type SlurmKeys } from "@cluster-os/api";
import { sharingOf, storageCachesOf } from "@cluster-os/slurm";
import {
  CONTROLLER_LEASE,
  FIELD_MANAGER,
  leaseHolder,
  recordEvent,
  SLURM_CLUSTER,
  type Observed,
  type SlurmReconcilerOptions,
} from "./context.ts";
import { planStatus } from "./plan/status.ts";
import { lostJobEvents, planLostJobs } from "./plan/submissions.ts";
import type { ConfigResult } from "./reconcile-config.ts";

/** What the earlier steps of a reconcile pass contribute to the status. */
interface StepResults extends ConfigResult {
  readonly keys: SlurmKeys | undefined;
  /** Nodes that lack the newest key. */
  readonly behind: readonly string[];
}

/** Writes the status if it has changed, and records events for lost jobs and changed conditions. */
export async function updateStatus(
  options: SlurmReconcilerOptions,
  { cluster, spec, nodeInfos, nowMs }: Observed,
  { planned, confinement, keys, behind }: StepResults,
  signal: AbortSignal,
): Promise<void> {
  const { client, leases, leaseMonitor, clock } = options;
  const { apiVersion, kind, metadata, status: before } = cluster;
  const general = planStatus({
    isMpiDirect: spec.mpiNetwork === "Direct",
    before,
    generation: metadata.generation ?? 0,
    nodeInfos,
    lease: readSlurmLease(leases.get(CONTROLLER_LEASE)),
    isExpired: leaseMonitor.isExpired(clock.now()),
    isLongExpired: leaseMonitor.isLongExpired(clock.now()),
    ...("error" in planned
      ? { config: undefined, configError: planned.error }
      : {
          ...planned,
          sharing: sharingOf(planned.config.files),
          storageCaches: storageCachesOf(planned.config.files),
          configError: undefined,
        }),
    keys,
    behind,
    confinement,
    nowIso: new Date(Math.floor(nowMs / 1000) * 1000).toISOString().replace(".000Z", "Z"),
  });
  const status = { ...general, ...planLostJobs(before, nodeInfos, leaseHolder(options), nowMs) };
  if (isDeepStrictEqual(before, status)) return;
  const { name, uid } = metadata;
  const object = { apiVersion, kind, metadata: { name, ...(uid !== undefined && { uid }) }, status };
  const applyOptions = { fieldManager: FIELD_MANAGER, force: true, subresource: "status", signal };
  await client.apply(SLURM_CLUSTER, object, applyOptions);
  for (const event of lostJobEvents(before?.lostJobs, status.lostJobs))
    options.events.record(cluster, { type: "Warning", reason: "JobsLost", ...event });
  for (const { type, status: now, reason, message } of status.conditions ?? []) {
    const was = before?.conditions?.find((condition) => condition.type === type)?.status;
    if (was === now) continue;
    recordEvent(
      options,
      cluster,
      reason,
      `${type} is ${now}: ${message}`,
      was === "True" ? "Warning" : "Normal",
    );
  }
}
