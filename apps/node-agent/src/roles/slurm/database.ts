import {
  NAMESPACE,
  readDatabaseLogin,
  SLURM_CLUSTER_NAME,
  slurmDatabaseLoginName,
  type SlurmClusterSpec,
  type SlurmConfig,
} from "@cluster-os/api";
import type { UnitState } from "@cluster-os/host";
import {
  ConfigurationError,
  managedClusterId,
  managedClusterOf,
  renderDatabaseConfig,
  renderManagedDatabaseConfig,
} from "@cluster-os/slurm";
import { utf8, type Timeouts } from "@cluster-os/std";
import type { Signer } from "./files.ts";
import { secretDigest } from "./keys.ts";
import { isUp } from "./unit-state.ts";

/** The desired settings of slurmdbd, or the reason why it cannot run. */
export type DesiredDatabase = DatabaseSetting | { readonly trouble: string };

export interface DatabaseSetting {
  /** slurmdbd.conf, which contains a password. */
  readonly conf: string;
  readonly signer: Signer;
  /** The name of the cluster, if the database is the managed one. */
  readonly managedCluster?: string;
}

export interface DatabaseObserved {
  readonly unit: UnitState;
  /** The {@link databaseDigest} of the configuration that slurmdbd was started with. */
  readonly digest?: string | undefined;
  /** Whether slurmdbd serves the managed database. */
  readonly isServing?: boolean;
}

export type DatabaseAction =
  /** Restart slurmdbd with this slurmdbd.conf. */
  { readonly kind: "start-database"; readonly setting: DatabaseSetting } | { readonly kind: "stop-database" };

export function desiredDatabase(
  { auth, database }: Pick<SlurmClusterSpec, "auth" | "database">,
  secret: unknown,
  files: SlurmConfig["files"] = {},
): DesiredDatabase | undefined {
  if (database === undefined) {
    const managedCluster = managedClusterOf(files);
    if (managedCluster === undefined) return undefined;
    return { conf: renderManagedDatabaseConfig(auth, managedCluster), signer: auth, managedCluster };
  }
  const login = readDatabaseLogin(secret);
  if (!login)
    return {
      trouble: `no login: Secret ${slurmDatabaseLoginName(SLURM_CLUSTER_NAME)} in namespace ${NAMESPACE} must contain username and password`,
    };
  try {
    return { conf: renderDatabaseConfig(auth, database, login), signer: auth };
  } catch (error) {
    if (error instanceof ConfigurationError) return { trouble: error.message };
    throw error;
  }
}

/** It may run before slurmctld does, which waits for an external database at its very first start. */
export function planDatabase(
  observed: DatabaseObserved | undefined,
  desired: DesiredDatabase | undefined,
): readonly DatabaseAction[] {
  if (observed === undefined) return [];
  const runs = isUp(observed.unit);
  if (desired === undefined) return runs ? [{ kind: "stop-database" }] : [];
  if ("trouble" in desired || (runs && observed.digest === databaseDigest(desired.conf))) return [];
  return [{ kind: "start-database", setting: desired }];
}

/** The environment file of the scripts that run the managed database. */
export function managedEnvironment(cluster: string, timeouts: Timeouts): string {
  return `MANAGED_CLUSTER=${cluster}\nMANAGED_CLUSTER_ID=${managedClusterId(cluster)}\nTIMEOUT_SCALE=${timeouts.seconds(1)}\n`;
}

/** Identifies a slurmdbd.conf without revealing its password. */
export function databaseDigest(conf: string): string {
  return secretDigest("slurm-database", utf8(conf));
}
