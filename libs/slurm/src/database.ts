import type { DatabaseLogin, SlurmClusterSpec, SlurmConfig, SlurmDatabase } from "@cluster-os/api";
import { AUTH, ConfigurationError, fill } from "./render.ts";
import { SLURMDBD_CONF } from "./templates/slurm-conf.ts";

/** A valid value in slurmdbd.conf. A space or # would terminate it, and quotes and backslashes have special meanings. */
const VALUE = /^[A-Za-z0-9%$&!{}=,;.:/+@()[\]*_~^|<>?-]{1,128}$/;

/** Renders slurmdbd.conf. Throws a {@link ConfigurationError}, without the password, if the login cannot be represented. */
export function renderDatabaseConfig(
  auth: SlurmClusterSpec["auth"],
  database: SlurmDatabase,
  login: DatabaseLogin,
): string {
  const { user, password } = login;
  for (const [what, value] of Object.entries({ user, password }))
    if (!VALUE.test(value))
      throw new ConfigurationError(
        `the database ${what} contains characters that slurmdbd.conf cannot hold, or has the wrong length: use 1 to 128 letters, digits and %$&!{}=,;.:/+@()[]*_~^|<>?-`,
      );
  return fill(SLURMDBD_CONF, { auth: AUTH[auth], database, login });
}

/** Returns whether this configuration uses slurmdbd for accounting. */
export function hasDatabase(files: SlurmConfig["files"]): boolean {
  return /^AccountingStorageType=accounting_storage\/slurmdbd$/m.test(files["slurm.conf"] ?? "");
}
