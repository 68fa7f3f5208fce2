import {
  NAMESPACE,
  readDatabaseLogin,
  SLURM_CLUSTER_NAME,
  slurmDatabaseLoginName,
  type SlurmClusterSpec,
} from "@cluster-os/api";
import { ConfigurationError, renderDatabaseConfig } from "@cluster-os/slurm";
import { utf8 } from "@cluster-os/std";
import type { Signer } from "./files.ts";
import { secretDigest } from "./keys.ts";
import { isUp, type UnitState } from "./unit-state.ts";

/** What slurmdbd is to run with, or why it cannot run. */
export type DatabaseWish = DatabaseSetting | { readonly trouble: string };

export interface DatabaseSetting {
  /** slurmdbd.conf. It has a password in it. */
  readonly conf: string;
  readonly signer: Signer;
}

export interface DatabaseObserved {
  readonly unit: UnitState;
  /** {@link databaseDigest} of what it was begun with. */
  readonly digest?: string | undefined;
}

export type DatabaseAction =
  /** Begin slurmdbd anew, with this slurmdbd.conf. */
  { readonly kind: "start-database"; readonly setting: DatabaseSetting } | { readonly kind: "stop-database" };

export function databaseWishOf(
  { auth, database }: Pick<SlurmClusterSpec, "auth" | "database">,
  secret: unknown,
): DatabaseWish | undefined {
  if (database === undefined) return undefined;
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

/** It may run before slurmctld does, which at its very first start waits for it. */
export function planDatabase(
  observed: DatabaseObserved | undefined,
  wish: DatabaseWish | undefined,
): readonly DatabaseAction[] {
  if (observed === undefined) return [];
  const runs = isUp(observed.unit);
  if (wish === undefined) return runs ? [{ kind: "stop-database" }] : [];
  if ("trouble" in wish || (runs && observed.digest === databaseDigest(wish.conf))) return [];
  return [{ kind: "start-database", setting: wish }];
}

/** Of a slurmdbd.conf, by which it can be told whether it is in place. */
export function databaseDigest(conf: string): string {
  return secretDigest("slurm-database", utf8(conf));
}
