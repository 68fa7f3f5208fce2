/** The command `sync`. It uses only the node's own disk, so it works without the API and while shared storage stalls. */
import { existsSync } from "node:fs";
import { uptime } from "node:os";
import { isDeepStrictEqual } from "node:util";
import {
  environmentPrefix,
  ENVIRONMENTS_REPORT_PATH,
  type EnvironmentImageReport,
  type EnvironmentManifest,
  type EnvironmentsDesired,
  type EnvironmentsNodeStatus,
} from "@cluster-os/api";
import { renderCatalog, variablesOf } from "@cluster-os/environments/node";
import { describeError, type Logger } from "@cluster-os/std";
import { writeJson } from "../drivers/files.ts";
import { versionsInUse } from "../drivers/processes.ts";
import type { Units } from "../drivers/units.ts";
import { readDesired, readOpenBuild, readStoreRecord, storeRemovalsOf, type StoreRecord } from "../state.ts";
import { applyCatalog, readDefaults } from "./catalog.ts";
import { discardLocal, localDirectory, localIds, mountLocal, removeLocal, verifyLocal } from "./image.ts";
import { recordIfSettled, type Settled } from "./settled.ts";
import { provideVolume } from "./volume.ts";

const MAX_MESSAGE_LENGTH = 1024;

interface SyncPass {
  readonly desired: EnvironmentsDesired;
  readonly store: StoreRecord;
  readonly used: ReadonlySet<string>;
  readonly logger: Logger;
}

interface Outcome {
  readonly report?: EnvironmentImageReport;
  readonly mounted?: EnvironmentManifest;
  readonly needsFetch?: boolean;
}

export function sync(units: Pick<Units, "start">, logger: Logger): Promise<void> {
  return recordIfSettled(() => reconcile(units, logger));
}

/** Resolves to undefined if work is left that the next run must continue or retry. */
async function reconcile(units: Pick<Units, "start">, logger: Logger): Promise<Settled | undefined> {
  const desired = await readDesired();
  if (!desired) return undefined;
  const store = await readStoreRecord();
  const retired = desired.remove.filter(({ id }) => existsSync(environmentPrefix(id)));
  const ids = [...new Set([...[...retired, ...desired.images].map(({ id }) => id), ...(await localIds())])];
  const superseded = ids.filter((id) => !isDefault(desired, id));
  const pass = { desired, store, logger, used: await versionsInUse(superseded) };

  const outcomes: Outcome[] = [];
  for (const id of ids) {
    outcomes.push(
      await syncImage(id, pass).catch((error: unknown) => {
        logger.error("cannot provide an image", { id, error: describeError(error) });
        return { report: failed(id, describeError(error)) };
      }),
    );
  }
  const report = await offerToUsers(outcomes, pass);
  await writeJson(ENVIRONMENTS_REPORT_PATH, report);

  const needsStore =
    outcomes.some(({ needsFetch }) => needsFetch) ||
    !isDeepStrictEqual(storeRemovalsOf(desired), store.removed);
  if (needsStore) await units.start("store");
  const needsBuild = (await readOpenBuild()) !== undefined;
  if (needsBuild) await units.start("build");

  const hasFailure = report.message !== undefined || report.images.some(({ state }) => state !== "Mounted");
  // No fact of the record shows when a mount stops being busy.
  const isBusy = retired.some(({ id }) => !pass.used.has(id));
  if (needsStore || needsBuild || hasFailure || isBusy) return undefined;
  return {
    mounted: report.images.map(({ id }) => id),
    usage: new Map(superseded.map((id) => [id, pass.used.has(id)])),
  };
}

async function syncImage(id: string, { desired, store, used, logger }: SyncPass): Promise<Outcome> {
  const isRetired = desired.remove.some((removal) => removal.id === id);
  if (isRetired && !used.has(id) && (await removeLocal(id))) {
    logger.info("removed a retired image", { id });
    return {};
  }
  const wanted = desired.images.find((image) => image.id === id);
  if (existsSync(localDirectory(id))) {
    const mounted = await verifyLocal(id);
    if (mounted) {
      if (await mountLocal(id)) logger.info("mounted an image", { id });
      await provideVolume(mounted);
      return {
        mounted,
        report: {
          id,
          state: "Mounted",
          ...(!isDefault(desired, id) && { inUse: isRetired || used.has(id) }),
        },
      };
    }
    logger.warn("discarding a local image that does not match its digest", { id });
    // The mount stays until the new copy is here. Without it, a job would silently find the system's programs instead.
    await discardLocal(id);
  }
  if (!wanted) return {};
  const failure = store.failures[wanted.digest];
  if (failure) return { report: failed(id, failure.message), needsFetch: failure.retryAt <= uptime() };
  const message =
    "the node's copy is missing or damaged; copying it as soon as the shared file system is mounted";
  return { report: { id, state: "Fetching", message }, needsFetch: true };
}

/** Writes the catalog, and returns the node's report. */
async function offerToUsers(
  outcomes: readonly Outcome[],
  { desired, logger }: SyncPass,
): Promise<EnvironmentsNodeStatus> {
  const variables = new Map(
    outcomes.flatMap(({ mounted }) => (mounted ? [[mounted.id, variablesOf(mounted)] as const] : [])),
  );
  let message: string | undefined;
  try {
    await applyCatalog(renderCatalog(desired.environments, variables, desired.foreign?.environments));
  } catch (error) {
    message = `cannot write modulefiles and kernels; check the node's disk: ${describeError(error)}`.slice(
      0,
      MAX_MESSAGE_LENGTH,
    );
    logger.error(message);
  }
  const defaults = await readDefaults(desired.environments.map(({ name }) => name));
  // Jobs must not run here while `module load` gives an outdated version.
  const isOutdated = (id: string): boolean =>
    desired.environments.some((one) => one.default === id && defaults[one.name] !== id);
  const images = outcomes
    .flatMap(({ report }) => report ?? [])
    .map((report) => (message !== undefined && isOutdated(report.id) ? failed(report.id, message) : report));
  return {
    images,
    buildsSources: true,
    ...(Object.keys(defaults).length > 0 && { defaults }),
    ...(message !== undefined && { message }),
  };
}

function isDefault({ environments }: EnvironmentsDesired, id: string): boolean {
  return environments.some((environment) => environment.default === id);
}

function failed(id: string, message: string): EnvironmentImageReport {
  return { id, state: "Failed", message: message.slice(0, MAX_MESSAGE_LENGTH) };
}
