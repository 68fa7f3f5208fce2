import { SLURM_CONTROLLER_ALIAS, type SlurmClusterSpec, type SlurmConfig } from "@cluster-os/api";
import { extendConfig } from "./extend.ts";
import { AUTH, fill } from "./render.ts";
import { SLURMDBD_SETTINGS } from "./templates/slurm-conf.ts";

const HEADING = "# Accounting in the managed database.";

/** MariaDB listens only on a Unix socket and identifies its client by UID, so there is no password. */
const SLURMDBD_CONF = `# Written by node-agent for the cluster <%= clusterName %>; a change here is lost.
${SLURMDBD_SETTINGS}
StorageHost=localhost
StorageLoc=slurm_acct_db
StorageUser=slurm
`;

/** Turns on accounting in the database that the cluster runs on its shared file system. */
export function withManagedDatabase(config: SlurmConfig): SlurmConfig {
  return extendConfig(config, [
    HEADING,
    "AccountingStorageType=accounting_storage/slurmdbd",
    `AccountingStorageHost=${SLURM_CONTROLLER_ALIAS}`,
  ]);
}

/** The cluster's name, if these files use the managed database. */
export function managedClusterOf(files: SlurmConfig["files"]): string | undefined {
  const slurmConf = files["slurm.conf"] ?? "";
  return slurmConf.includes(`\n${HEADING}\n`) ? /^ClusterName=(\w+)$/m.exec(slurmConf)?.[1] : undefined;
}

/** slurmdbd.conf for the managed database. */
export function renderManagedDatabaseConfig(auth: SlurmClusterSpec["auth"], clusterName: string): string {
  return fill(SLURMDBD_CONF, { auth: AUTH[auth], clusterName });
}
