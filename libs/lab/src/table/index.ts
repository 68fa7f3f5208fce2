/** The table of drivers. Other code asks it for a property or a capability, and never compares a driver's name. */
import { homedir } from "node:os";
import { join } from "node:path";
import type { Artifacts } from "../artifacts.ts";
import { findDebs, findTree } from "../drivers/artifact-files.ts";
import { LabError } from "../lab-error.ts";
import type { Capability } from "../machine-driver.ts";
import { DriverName } from "../state.ts";
import { nspawn } from "./containers.ts";
import type { Build, Driver } from "./driver.ts";
import { qemu, uml } from "./guests.ts";

export const DRIVERS: Readonly<Record<DriverName, Driver>> = { nspawn, uml, qemu };

/** Returns `wanted`, or else the fastest driver that has the capabilities. Throws LabError if that driver lacks one. */
export function chooseDriver(
  capabilities: readonly Capability[],
  env: NodeJS.ProcessEnv,
  wanted?: DriverName,
): DriverName {
  const suitable = DriverName.options
    .filter((name) => capabilities.every((one) => DRIVERS[name].capabilities.includes(one)))
    .sort((left, right) => DRIVERS[left].slowness(env) - DRIVERS[right].slowness(env));
  const chosen = wanted ?? suitable[0];
  if (chosen !== undefined && suitable.includes(chosen)) return chosen;
  const needed = capabilities.join(" and ");
  if (suitable.length === 0) throw new LabError(`no driver supports ${needed} together`);
  throw new LabError(`the driver ${wanted} does not support ${needed}`, {
    hint: `use ${suitable.join(" or ")}`,
  });
}

/** Finds this checkout's Debian trees and packages. If one is missing, throws a LabError with the command that builds it. */
export async function findArtifacts<N extends DriverName = "nspawn">(
  repository: string,
  env: NodeJS.ProcessEnv,
  name?: N,
  features: readonly string[] = [],
): Promise<Extract<Artifacts, { driver: N }>> {
  const cache =
    env["CLUSTER_OS_CACHE"] ?? join(env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache"), "cluster-os");
  const isK3s = env["KUBERNETES"] === "k3s";
  const driver = DRIVERS[chooseDriver(isK3s ? ["k3s"] : [], env, name)];
  const debs = await findDebs(
    join(repository, "dist"),
    driver.hasSlurm(env, features),
    features,
    isK3s ? "k3s" : "kubeadm",
  );
  const built = await Promise.all(driver.builds(env).map((build) => findTree(repository, ...build)));
  return driver.artifacts({ repository, env, cache, features, debs, built }) as Extract<
    Artifacts,
    { driver: N }
  >;
}

/** Returns the scripts, with arguments, that build a driver's Debian trees and kernel. The base tree comes first. */
export function treeBuilds(name: DriverName, env: NodeJS.ProcessEnv): readonly Build[] {
  return DRIVERS[name].builds(env);
}
