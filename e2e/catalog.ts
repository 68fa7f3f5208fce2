/** Reads the scenarios' declarations, and decides on which drivers they run. */
import { DRIVERS, type DriverName } from "@cluster-os/lab";
import { Cluster } from "@cluster-os/lab-cluster";
import type { Declaration } from "./declaration.ts";
import { fileOf, SelectionError } from "./selection.ts";
import { declarations } from "./support/scenario.ts";

/** The guests' base disk and the layers that it is built from. */
const BASE_DISK_GIB = 10;

/** A scenario on a driver, as `run.ts --list` prints it for tools/run-tests. */
export interface ScenarioRun {
  readonly name: string;
  /** Absent if the scenario uses none. */
  readonly driver?: DriverName;
  readonly minutes: number;
  readonly diskGib: number;
  readonly needs: readonly string[];
}

/** Loads the scenarios' files without their suites. Call it once, outside mocha. */
export async function readDeclarations(names: readonly string[]): Promise<ReadonlyMap<string, Declaration>> {
  Object.assign(globalThis, { describe: () => undefined });
  const found = new Map<string, Declaration>();
  for (const name of names) {
    await import(`./${fileOf(name)}`);
    const [declaration, ...others] = declarations.splice(0);
    if (declaration === undefined || others.length > 0)
      throw new SelectionError(
        `${fileOf(name)} must call scenario() once, outside describe(); see docs/testing.md`,
      );
    found.set(name, declaration);
  }
  return found;
}

/** Throws LabError if CLUSTER_OS_DRIVER names a driver that the scenario cannot use. */
export function runOf(name: string, declaration: Declaration, env: NodeJS.ProcessEnv): ScenarioRun {
  const { nodes, minutes, diskGib, needs = [], capabilities = [] } = declaration;
  const cluster = new Cluster(declaration, env);
  const { driver } = cluster;
  const fastest = new Cluster(declaration, { ...env, CLUSTER_OS_DRIVER: "" });
  return {
    name,
    ...((nodes > 0 || capabilities.length > 0) && { driver }),
    minutes: Math.ceil((minutes * cluster.slowness) / fastest.slowness),
    diskGib: diskGib + (nodes > 0 && cluster.has("own-kernel") ? BASE_DISK_GIB : 0),
    needs,
  };
}

/** Why the scenario cannot run on this driver, or undefined if it can. */
export function findObstacle(
  { nodes, capabilities = [] }: Declaration,
  driver: DriverName,
): string | undefined {
  if (nodes === 0 && capabilities.length === 0) return "it uses no lab";
  const missing = capabilities.filter((one) => !DRIVERS[driver].capabilities.includes(one));
  return missing.length > 0 ? `${driver} lacks ${missing.join(" and ")}` : undefined;
}
