import { bootTimeMs } from "@cluster-os/fencer";
import { systemUnits, tryProgram } from "@cluster-os/host";
import type { Logger, Timeouts } from "@cluster-os/std";
import { readFileIfExists, writeFileIfChanged } from "@cluster-os/std/drivers";
import { rm, stat } from "node:fs/promises";
import { cpus } from "node:os";
import { controllerAddressIn, withSlurmNames } from "../files.ts";
import { SLURM_UNITS, type SlurmAction, type SlurmObserved } from "../plan.ts";
import type { SlurmDriver } from "../role.ts";
import { applyConfig, recordConfig, installAndReload } from "./configuration.ts";
import { manage, observeController, observeFencing, useTokenKey, viewOf } from "./controller.ts";
import { localKubelet, observeReservation, release, reserve } from "../../../drivers/kubelet-reservation.ts";
import { DATABASE_UNIT, seedAccountingState, startDatabase } from "./database.ts";
import { slurmEvents } from "./events.ts";
import { readSecret, readTexts, SLURM_PATHS, writeSecret } from "./files.ts";
import { publishGpus } from "./job-gpus.ts";
import { loadJwks, observeJwks, writeJwks } from "./jwks.ts";
import { observeLimits, setLimits } from "./limits.ts";
import { writeMailSettings } from "./mail.ts";
import { pauseMessages } from "./pause.ts";
import { CONTROLLER_UNIT, fencer, UNIT_TIMEOUT_MS } from "./programs.ts";
import { RegisteredNodes } from "./registered.ts";
import { REST_UNIT, startRest } from "./rest.ts";
import { invalidateRedirect, observeRedirect, removeRedirect, writeRedirect } from "./redirect.ts";

/** A file of the package cluster-os-slurm, without which a node does not participate in SLURM. */
const FENCER_PROGRAM = "/usr/lib/cluster-os/bin/fencer";

export async function hasSlurm(): Promise<boolean> {
  return stat(FENCER_PROGRAM).then(
    () => true,
    () => false,
  );
}

/** The driver for SLURM's files and units on this node. */
export function slurmDriver(logger: Logger, timeouts: Timeouts): SlurmDriver {
  const registered = new RegisteredNodes(logger, timeouts);
  return {
    events: slurmEvents(),
    observe: (signal) => observe(timeouts, signal),
    invalidate: invalidateRedirect,
    execute: (action, signal) => execute(action, timeouts, signal),
    observeController: (signal) => observeController(timeouts, signal),
    observeFencing: (signal) => observeFencing(timeouts, signal),
    pauseMessages,
    publishGpus,
    storeRegisteredEpoch: async (epoch) => {
      await writeFileIfChanged(SLURM_PATHS.registeredEpoch, String(epoch), { mode: 0o644 });
    },
    staysUp: (signal) => staysUp(timeouts, signal),
    applyControllerAction: async (action, signal) => {
      switch (action.kind) {
        case "apply-config":
          return applyConfig(action.config, timeouts, signal);
        case "restore-config":
          await installAndReload(action.config, timeouts, signal);
          return undefined;
        case "note-config":
          await recordConfig(action.refused, timeouts, signal);
          return undefined;
        case "write-mail":
          await writeMailSettings(action.settings);
          return undefined;
        case "start-controller":
          await seedAccountingState();
          await systemUnits.command("start", CONTROLLER_UNIT, {
            signal,
            timeoutMs: timeouts.ms(UNIT_TIMEOUT_MS),
          });
          return undefined;
        case "stop-controller":
          await systemUnits.command("stop", CONTROLLER_UNIT, { signal, wait: false });
          return undefined;
        case "use-token-key":
          await useTokenKey(action.key, timeouts, signal);
          return undefined;
        case "start-database":
          await startDatabase(action.setting, timeouts, signal);
          return undefined;
        case "stop-database":
          await systemUnits.command("stop", DATABASE_UNIT, { signal, wait: false });
          return undefined;
        case "start-rest":
          await startRest(action.address, signal);
          return undefined;
        case "stop-rest":
          await systemUnits.command("stop", REST_UNIT, { signal, wait: false });
          return undefined;
        default:
          return action satisfies never;
      }
    },
    extend: (epoch, deadlineMs, signal) => fencer(timeouts).extend(epoch, deadlineMs, signal),
    bootTimeMs,
    view: (node, signal) => viewOf(node, timeouts, signal),
    manage: (desired, signal) => manage(desired, registered, logger, timeouts, signal),
  };
}

async function observe(timeouts: Timeouts, signal: AbortSignal): Promise<SlurmObserved> {
  const [current, next, hosts, environment, epoch] = await Promise.all([
    readSecret(SLURM_PATHS.key, "munge"),
    ...[SLURM_PATHS.nextKey, SLURM_PATHS.hosts, SLURM_PATHS.environment, SLURM_PATHS.registeredEpoch].map(
      readFileIfExists,
    ),
  ]);
  return {
    keyFiles: { current, next },
    jwks: await observeJwks(),
    hosts: hosts?.toString("utf8") ?? "",
    environment: environment?.toString("utf8"),
    registeredEpoch: epoch && Number(epoch.toString("utf8")),
    cachedConfig: await readTexts(SLURM_PATHS.cachedConfig),
    units: await systemUnits.states(SLURM_UNITS, signal),
    limits: await observeLimits(signal),
    reservation: await observeReservation(await localKubelet()),
    cpuCount: cpus().length,
    ...(await observeRedirect(timeouts)),
  };
}

async function execute(action: SlurmAction, timeouts: Timeouts, signal: AbortSignal): Promise<void> {
  switch (action.kind) {
    case "stage-key":
      return writeSecret(SLURM_PATHS.nextKey, action.key.secret, "munge");
    case "use-key":
      return writeSecret(SLURM_PATHS.key, action.key.secret, "munge");
    case "write-jwks":
      return writeJwks(action.text);
    case "load-jwks":
      return loadJwks(action.loaded, timeouts, signal);
    case "drop-staged-key":
      return rm(SLURM_PATHS.nextKey, { force: true });
    case "write-hosts":
      return writeHosts(controllerAddressIn(action.text));
    case "write-environment":
      await writeFileIfChanged(SLURM_PATHS.environment, action.text, { mode: 0o644 });
      return;
    case "limit-jobs":
      return setLimits(action.limits, signal);
    case "reserve":
      return reserve(await localKubelet(), action.text, signal);
    case "release":
      return release(await localKubelet(), signal);
    case "write-redirect":
      return writeRedirect(action.ruleset, timeouts);
    case "remove-redirect":
      return removeRedirect(timeouts);
    case "start-unit":
      // munged or sackd must run before anything is signed. slurmd's start may block until the controller runs.
      return systemUnits.command("start", action.unit, {
        signal,
        wait: action.unit !== "slurmd.service",
        timeoutMs: timeouts.ms(UNIT_TIMEOUT_MS),
      });
    case "restart-unit":
      return systemUnits.command("restart", action.unit, {
        signal,
        wait: action.unit !== "slurmd.service",
        timeoutMs: timeouts.ms(UNIT_TIMEOUT_MS),
      });
    case "reload-unit":
      return systemUnits.command("reload", action.unit, { signal, wait: false });
    case "stop-unit":
      return systemUnits.command("stop", action.unit, { signal, wait: false });
    default:
      return action satisfies never;
  }
}

/** The results of `systemctl is-system-running` on a node that is not shutting down. */
const RUNNING_STATES = ["initializing", "starting", "running", "degraded", "maintenance"];

function staysUp(timeouts: Timeouts, signal: AbortSignal): Promise<boolean> {
  return tryProgram("systemctl", ["is-system-running"], { signal, timeoutMs: timeouts.ms(2000) }).then(
    ({ stdout }) => RUNNING_STATES.includes(stdout.trim()),
    () => false,
  );
}

/** Reads the file again first, to keep what bootstrap wrote since the plan was computed. */
async function writeHosts(controllerAddress: string | undefined): Promise<void> {
  const hosts = (await readFileIfExists(SLURM_PATHS.hosts))?.toString("utf8") ?? "";
  await writeFileIfChanged(SLURM_PATHS.hosts, withSlurmNames(hosts, controllerAddress), {
    mode: 0o644,
    writer: "node-agent",
  });
}
