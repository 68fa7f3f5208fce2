import {
  NAMESPACE,
  readSlurmLease,
  RECOVER_EPOCH_ANNOTATION,
  SLURM_CLUSTER_NAME,
  slurmLeaseName,
  slurmLeaseObject,
} from "@cluster-os/api";
import { microTime, RESOURCES, when, type KubeError, type Lease } from "@cluster-os/kube";
import { CONTROLLER_LEASE, recordEvent, type Observed, type SlurmReconcilerOptions } from "./context.ts";
import { planController, type ControllerAction, type ControllerObserved } from "./plan/controller.ts";

/** Retry delay after a conflicting write to the Lease. */
const AFTER_CONFLICT_MS = 200;
const NOT_EXPIRED: Pick<ControllerObserved, "isExpired" | "isLongExpired"> = {
  isExpired: false,
  isLongExpired: false,
};

interface LeaseObserved extends Observed {
  /** Nodes that lacked the newest key in the last reconcile pass. */
  readonly behind: readonly string[];
}

/**
 * Updates the controller's Lease if needed. Returns a retry delay in milliseconds after a write conflict, which is expected
 * because the holder renews the Lease frequently.
 */
export async function reconcileController(
  options: SlurmReconcilerOptions,
  observed: LeaseObserved,
  signal: AbortSignal,
): Promise<number | undefined> {
  const { client, leases, leaseMonitor, clock } = options;
  const cached = leases.get(CONTROLLER_LEASE);
  const now = clock.now();
  const expiry: typeof NOT_EXPIRED = {
    isExpired: leaseMonitor.isExpired(now),
    isLongExpired: leaseMonitor.isLongExpired(now),
  };
  if (planLease(options, observed, cached, expiry) === undefined) return undefined;
  // The cache lags behind renewals, so plan again from the live object before writing.
  const ref = { name: slurmLeaseName(SLURM_CLUSTER_NAME), namespace: NAMESPACE };
  const present = await client.find(RESOURCES.lease, ref, { signal });
  const isSame = present?.metadata.resourceVersion === cached?.metadata.resourceVersion;
  const action = planLease(options, observed, present, isSame ? expiry : NOT_EXPIRED);
  if (action === undefined) return undefined;
  const isWritten = await writeLease(options, observed, present, action, signal);
  return isWritten ? undefined : AFTER_CONFLICT_MS;
}

function planLease(
  options: SlurmReconcilerOptions,
  { cluster, spec, nodeInfos, nowMs, behind }: LeaseObserved,
  present: Lease | undefined,
  expiry: typeof NOT_EXPIRED,
): ControllerAction | undefined {
  const lease = readSlurmLease(present);
  if (!present || lease) {
    // Treat nodes with a stale key as cordoned, because the other nodes could not authenticate such a controller.
    const eligible = nodeInfos.map((info) =>
      behind.includes(info.name) ? { ...info, isCordoned: true } : info,
    );
    const recoverEpoch = Number(cluster.metadata.annotations?.[RECOVER_EPOCH_ANNOTATION] ?? 0);
    return planController({
      policy: spec.controller,
      nodeInfos: eligible,
      lease,
      ...expiry,
      recoverEpoch,
      nowMs,
    });
  }
  options.logger.warn("cannot parse the controller's Lease, so no controller is chosen", {});
  return undefined;
}

async function writeLease(
  options: SlurmReconcilerOptions,
  { cluster, nowMs }: Observed,
  present: Lease | undefined,
  { lease, reason }: ControllerAction,
  signal: AbortSignal,
): Promise<boolean> {
  const { client, logger } = options;
  const isNew = lease.epoch !== readSlurmLease(present)?.epoch;
  const desired = isNew ? { ...lease, renewTime: microTime(nowMs) } : lease;
  const object = slurmLeaseObject(SLURM_CLUSTER_NAME, desired, present?.metadata.resourceVersion);
  const written = present
    ? client.replace(RESOURCES.lease, object, { signal })
    : client.create(RESOURCES.lease, object, { signal });
  const isTaken = ({ isConflict, reason: why }: KubeError): boolean => isConflict || why === "AlreadyExists";
  if ((await written.catch(when(isTaken, undefined))) === undefined) return false;
  const { holder, epoch } = desired;
  logger.info("updated the controller's Lease", { holder, epoch, reason });
  const event = isNew
    ? { reason: "ControllerNominated", note: `${holder} is controller in epoch ${epoch}: ${reason}` }
    : { reason: "ControllerTold", note: `${holder}: ${reason}` };
  recordEvent(options, cluster, event.reason, event.note);
  return true;
}
