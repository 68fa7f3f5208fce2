import { directoryChanged, fileChanged, systemUnits } from "@cluster-os/host";
import { anyOf } from "@cluster-os/reconcile";
import { EnvironmentFiles } from "../../environments/files.ts";
import { SLURM_UNITS } from "../plan.ts";
import type { SlurmEvents } from "../role.ts";
import { DATABASE_UNIT, READY_FILE } from "./database.ts";
import { SLURM_PATHS } from "./files.ts";
import { CONTROLLER_UNIT } from "./programs.ts";
import { REST_UNIT } from "./rest.ts";

/** slurmd creates a socket here for each job step. */
const SLURMD_SPOOL = "/var/lib/slurm/slurmd";
/** slurmctld logs some changes that it does not save at once, such as a node that stops responding. */
const SLURMCTLD_LOG = "/var/log/slurm/slurmctld.log";

/** The files that are not listed here are checked at each resynchronization. */
export function slurmEvents(): SlurmEvents {
  const { hosts, key, jwks, environment, controllerKey, controller, state } = SLURM_PATHS;
  return {
    host: anyOf(
      systemUnits.changed(...SLURM_UNITS, CONTROLLER_UNIT, REST_UNIT, DATABASE_UNIT),
      ...[hosts, key, jwks, environment, controllerKey, READY_FILE].map(fileChanged),
      directoryChanged(controller),
    ),
    slurmd: anyOf(directoryChanged(SLURMD_SPOOL), systemUnits.changed("slurmd.service")),
    slurmctld: anyOf(
      directoryChanged(state, (name) => name === "job_state" || name === "node_state"),
      fileChanged(SLURMCTLD_LOG),
      new EnvironmentFiles().desiredChanged,
    ),
  };
}
