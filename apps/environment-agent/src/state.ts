/** What the agent's commands know about each other and from node-agent. */
import { writeFile } from "node:fs/promises";
import {
  EnvironmentBuild,
  EnvironmentBuildReport,
  ENVIRONMENTS_DESIRED_PATH,
  ENVIRONMENTS_RUN_DIRECTORY,
  EnvironmentsDesired,
  type EnvironmentRemoval,
} from "@cluster-os/api";
import {
  ASSIGNED_BUILD_PATH,
  BUILD_REPORT_PATH,
  LATEST_DESIRED_PATH,
  WAKE_PATH,
} from "@cluster-os/environments/node";
import { readJsonIfValid } from "@cluster-os/std/drivers";
import { z } from "zod";

export const STORE_RECORD_PATH = `${ENVIRONMENTS_RUN_DIRECTORY}/store.json`;

/** The outcome of the command `store`. */
const StoreRecord = z.object({
  /** By digest. `retryAt` is in seconds since the boot. */
  failures: z.record(z.string(), z.object({ message: z.string(), retryAt: z.number() })),
  removed: EnvironmentsDesired.shape.remove,
});
export type StoreRecord = z.infer<typeof StoreRecord>;

export async function readStoreRecord(): Promise<StoreRecord> {
  return (await readJsonIfValid(STORE_RECORD_PATH, StoreRecord)) ?? { failures: {}, removed: [] };
}

/** A version that is both wanted and listed for removal is kept. */
export async function readDesired(): Promise<EnvironmentsDesired | undefined> {
  const desired =
    (await readJsonIfValid(LATEST_DESIRED_PATH, EnvironmentsDesired)) ??
    (await readJsonIfValid(ENVIRONMENTS_DESIRED_PATH, EnvironmentsDesired));
  return (
    desired && {
      ...desired,
      remove: desired.remove.filter(({ id }) => !desired.images.some((image) => image.id === id)),
    }
  );
}

/** The images that this node deletes from the store. */
export function storeRemovalsOf(desired: EnvironmentsDesired | undefined): EnvironmentRemoval[] {
  return [...(desired?.remove ?? []), ...(desired?.foreign?.remove ?? [])];
}

/** The build that is assigned to this node, unless it has ended. */
export async function readOpenBuild(): Promise<{ build: EnvironmentBuild; hasStarted: boolean } | undefined> {
  const build = await readJsonIfValid(ASSIGNED_BUILD_PATH, EnvironmentBuild);
  if (!build) return undefined;
  const report = await readJsonIfValid(BUILD_REPORT_PATH, EnvironmentBuildReport);
  if (report?.id !== build.id) return { build, hasStarted: false };
  return report.state === "Running" ? { build, hasStarted: true } : undefined;
}

export function requestSync(): Promise<void> {
  return writeFile(WAKE_PATH, "");
}
