import {
  hasRestApi,
  readSlurmConfig,
  readSlurmKeys,
  readSlurmLease,
  SlurmClusterSpecSchema,
  type SlurmClusterObject,
  type SlurmClusterSpec,
  type SlurmConfig,
  type SlurmKeys,
  type SlurmLease,
  type SlurmNodeSettings,
} from "@cluster-os/api";
import { signerOf } from "@cluster-os/slurm";
import type { Self } from "../role.ts";
import { databaseWishOf, type DatabaseWish } from "./database.ts";
import { mailSettingsOf } from "./mail.ts";

/** What the API has of SLURM, as far as a node-agent looks at it. Nothing that is missing is known to be wished away. */
export interface SlurmSeen {
  readonly cluster?: SlurmClusterObject | undefined;
  /** ConfigMap, Secret and Lease, as they came. */
  readonly config?: unknown;
  readonly keys?: unknown;
  readonly lease?: unknown;
  /** Secret with the login of SLURM's database; a site without one has none. */
  readonly databaseLogin?: unknown;
  /** Secret with the login for the mail relay, if it needs one. */
  readonly mailLogin?: unknown;
}

/** What this machine is to be in SLURM. */
export interface SlurmWish {
  readonly nodeName: string;
  readonly auth: SlurmClusterSpec["auth"];
  readonly keys: SlurmKeys;
  readonly settings: SlurmNodeSettings;
  /** Mesh address of the machine that runs the controller; absent while one is being chosen. */
  readonly controllerAddress?: string;
  /** Grows with every election of a controller; absent before the first. */
  readonly controllerEpoch?: number;
  readonly meshNetwork?: string;
  /** Whether the CRDs have the accounting fields. An older one would refuse a status that contains them. */
  readonly reportsAccounting?: true;
  /** Only where this machine may run the controller. */
  readonly controller?: ControllerWish;
}

export interface ControllerWish {
  readonly config: SlurmConfig;
  readonly lease: SlurmLease;
  /** For how long a renewal is to hold, in seconds; the Lease may still last longer. */
  readonly leaseSeconds: number;
  /** Nodes to be drained, and why. */
  readonly drains: readonly { readonly node: string; readonly reason: string }[];
  /** Signs the tokens of SLURM's REST API. */
  readonly tokenKey: Uint8Array;
  /** Mesh address on which slurmrestd is to listen; absent where there is to be none. */
  readonly restAddress?: string;
  /** Absent where jobs are not accounted for in a database. */
  readonly database?: DatabaseWish;
  /** The settings of the mail relay, which may contain a password. */
  readonly mail?: string;
}

/** This machine takes no part in SLURM, by the API's own word. */
export const NO_PART = "no part";

/**
 * What the API wants of this machine; undefined where it does not say: something is missing, or cannot be read. That is no reason
 * to stop anything.
 */
export function wishOf(seen: SlurmSeen, self: Self): SlurmWish | typeof NO_PART | undefined {
  if (!seen.cluster || seen.cluster.metadata.deletionTimestamp !== undefined) return NO_PART;
  const config = readSlurmConfig(seen.config);
  const keys = readSlurmKeys(seen.keys);
  const spec = SlurmClusterSpecSchema.safeParse(seen.cluster.spec ?? {}).data;
  if (!config || !keys || !spec) return undefined;
  // The configuration of a SlurmCluster that was deleted: that of the one after it is yet to be rendered.
  if (signerOf(config.files) !== spec.auth) return undefined;
  const settings = config.nodes[self.name];
  if (!settings) return NO_PART;
  const lease = readSlurmLease(seen.lease);
  const { activeController, drains = [] } = seen.cluster.status ?? {};
  const hasRest = spec.rest.enabled || hasRestApi(config);
  const isHolder = lease?.holder === self.name;
  // The Lease decides; the status only has the address of whom it names, and may be a moment behind.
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
    ...(address !== undefined && { controllerAddress: address }),
    ...(lease && { controllerEpoch: lease.epoch }),
    ...(self.meshNetwork !== undefined && { meshNetwork: self.meshNetwork }),
    ...("accounting" in Object(seen.cluster.spec) && { reportsAccounting: true }),
    ...(isHolder && {
      controller: {
        config,
        lease,
        leaseSeconds: spec.controller.leaseSeconds,
        drains,
        tokenKey: keys.jwt,
        ...(hasRest && self.address !== undefined && { restAddress: self.address }),
        ...servicesOf(seen, spec, config),
      },
    }),
  };
}

function servicesOf(
  seen: SlurmSeen,
  spec: SlurmClusterSpec,
  config: SlurmConfig,
): Pick<ControllerWish, "database" | "mail"> {
  const database = databaseWishOf(spec, seen.databaseLogin, config.files);
  const mail = mailSettingsOf(spec, seen.mailLogin);
  return { ...(database && { database }), ...(mail !== undefined && { mail }) };
}

function isSameHolder(lease: SlurmLease | undefined, node: string | undefined): boolean {
  return lease?.holder !== undefined && lease.holder === node;
}
