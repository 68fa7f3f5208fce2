import {
  hasRestApi,
  readSlurmKeys,
  readSlurmLease,
  type SlurmClusterSpec,
  type SlurmConfig,
  type SlurmKeys,
  type SlurmLease,
  type SlurmNodeSettings,
} from "@cluster-os/api";
import { sharingOf, signerOf } from "@cluster-os/slurm";
import type { Self } from "../role.ts";
import { desiredDatabase, type DesiredDatabase } from "./database.ts";
import { mailSettingsOf } from "./mail.ts";
import { configOf, specOf, type SlurmObjects } from "./objects.ts";

/** The desired state of SLURM on this node. */
export interface DesiredSlurm {
  readonly nodeName: string;
  readonly auth: SlurmClusterSpec["auth"];
  readonly keys: SlurmKeys;
  readonly settings: SlurmNodeSettings;
  /** Whether the cluster's sharing mode is Pool. */
  readonly isPooled?: true;
  /** Mesh address of the node that runs the controller; absent during an election. */
  readonly controllerAddress?: string;
  /** Increases with every controller election. Absent before the first. */
  readonly controllerEpoch?: number;
  readonly meshNetwork?: string;
  /** Whether the CRDs have the accounting fields. An older one would reject a status that contains them. */
  readonly reportsAccounting?: true;
  /** Present only if this node holds the controller's Lease. */
  readonly controller?: DesiredController;
}

export interface DesiredController {
  readonly config: SlurmConfig;
  readonly lease: SlurmLease;
  /** The duration of a renewal, in seconds. The Lease may still last longer. */
  readonly leaseSeconds: number;
  /** Nodes to be drained, and why. */
  readonly drains: readonly { readonly node: string; readonly reason: string }[];
  /** Signs the tokens of SLURM's REST API. */
  readonly tokenKey: Uint8Array;
  /** Mesh address on which slurmrestd listens; absent if it is not to run. */
  readonly restAddress?: string;
  /** Absent if there is no accounting database. */
  readonly database?: DesiredDatabase;
  /** The settings of the mail relay, which may contain a password. */
  readonly mail?: string;
}

/** The API states that this node does not participate in SLURM. */
export const NOT_A_MEMBER = "not a member";

/** Computes the desired state. Returns undefined if an object is missing or unreadable, which is no reason to stop anything. */
export function desiredSlurm(
  objects: SlurmObjects,
  self: Self,
): DesiredSlurm | typeof NOT_A_MEMBER | undefined {
  if (!objects.cluster || objects.cluster.metadata.deletionTimestamp !== undefined) return NOT_A_MEMBER;
  const config = configOf(objects.config);
  const keys = readSlurmKeys(objects.keys);
  const spec = specOf(objects.cluster);
  if (!config || !keys || !spec) return undefined;
  // The configuration is that of a deleted SlurmCluster. Its successor's has not been rendered yet.
  if (signerOf(config.files) !== spec.auth) return undefined;
  const settings = config.nodes[self.name];
  if (!settings) return NOT_A_MEMBER;
  const lease = readSlurmLease(objects.lease);
  const { activeController, drains = [] } = objects.cluster.status ?? {};
  const hasRest = spec.rest.enabled || hasRestApi(config);
  const isHolder = lease?.holder === self.name;
  // The Lease decides; the status only supplies the holder's address, and may lag.
  const address = isHolder
    ? self.address
    : isSameHolder(lease, activeController?.node)
      ? activeController?.address
      : undefined;
  return {
    nodeName: self.name,
    auth: spec.auth,
    keys,
    settings,
    ...(sharingOf(config.files) === "Pool" && { isPooled: true }),
    ...(address !== undefined && { controllerAddress: address }),
    ...(lease && { controllerEpoch: lease.epoch }),
    ...(self.meshNetwork !== undefined && { meshNetwork: self.meshNetwork }),
    ...("accounting" in Object(objects.cluster.spec) && { reportsAccounting: true }),
    ...(isHolder && {
      controller: {
        config,
        lease,
        leaseSeconds: spec.controller.leaseSeconds,
        drains,
        tokenKey: keys.jwt,
        ...(hasRest && self.address !== undefined && { restAddress: self.address }),
        ...servicesOf(objects, spec, config),
      },
    }),
  };
}

function servicesOf(
  objects: SlurmObjects,
  spec: SlurmClusterSpec,
  config: SlurmConfig,
): Pick<DesiredController, "database" | "mail"> {
  const database = desiredDatabase(spec, objects.databaseLogin, config.files);
  const mail = mailSettingsOf(spec, objects.mailLogin);
  return { ...(database && { database }), ...(mail !== undefined && { mail }) };
}

function isSameHolder(lease: SlurmLease | undefined, node: string | undefined): boolean {
  return lease?.holder !== undefined && lease.holder === node;
}
