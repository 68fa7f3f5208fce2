import { readSlurmConfig, SlurmClusterSpecSchema, type SlurmClusterObject } from "@cluster-os/api";
import type { Lease } from "@cluster-os/kube";
import type { Trigger } from "@cluster-os/reconcile";
import { parsedOnce } from "../parsed.ts";

/** SLURM's objects in the API. Only a missing SlurmCluster means that SLURM is to be stopped. */
export interface SlurmObjects {
  readonly cluster?: SlurmClusterObject | undefined;
  /** The ConfigMap with the rendered configuration. */
  readonly config?: object | undefined;
  /** The Secret with the keys. */
  readonly keys?: object | undefined;
  readonly lease?: Lease | undefined;
  /** The Secret with the login for an external database. */
  readonly databaseLogin?: object | undefined;
  /** The Secret with the login for the mail relay, if it needs one. */
  readonly mailLogin?: object | undefined;
  /** True while a login that the spec needs has not been listed yet. Until then, a missing login does not mean that there is none. */
  readonly areLoginsPending?: boolean;
}

export interface Renewal {
  /** Informational only. */
  readonly wallTimeMs: number;
  /** The duration of the Lease from now on, or "release" to clear its holder. */
  readonly leaseSeconds: number | "release";
}

/** SLURM's part of the Kubernetes API. */
export interface SlurmKube {
  /** Undefined until the watches have synced. */
  seen(): SlurmObjects | undefined;
  /** Fires after each change of an object, including each renewal of the Lease. */
  readonly changed: Trigger;
  /** Renews the last observed version of the controller's Lease. Fails if another writer has changed it. */
  renewController(renewal: Renewal, signal: AbortSignal): Promise<void>;
}

export const configOf = parsedOnce((configMap: object) => readSlurmConfig(configMap));

export const specOf = parsedOnce(
  ({ spec }: SlurmClusterObject) => SlurmClusterSpecSchema.safeParse(spec ?? {}).data,
);

/** Everything that the desired state depends on, for comparison. It parses nothing, and leaves out the Lease's renewal time. */
export function inputsOf(objects: SlurmObjects | undefined): unknown {
  if (!objects) return undefined;
  const { cluster, lease, ...others } = objects;
  const { activeController, drains } = cluster?.status ?? {};
  return {
    ...others,
    cluster: cluster && [cluster.metadata.deletionTimestamp, cluster.spec, activeController, drains],
    lease: lease && [lease.metadata.annotations, { ...lease.spec, renewTime: undefined }],
  };
}
