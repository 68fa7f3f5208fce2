import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Machine } from "@cluster-os/lab";
import { Cluster, type CommandResult } from "@cluster-os/lab-cluster";

/** The name of the scenarios' lab, which is separate from other labs on this host. CLUSTER_OS_LAB overrides it. */
export const LAB = process.env["CLUSTER_OS_LAB"] ?? "e2e";

const root = join(import.meta.dirname, "../..");

export type { CommandResult };

let current = new Cluster({ name: LAB, nodes: 0 });

/** Makes this the cluster of all helpers in this directory. A process runs one scenario, so it has one cluster. */
export function useCluster<T extends Cluster>(cluster: T): T {
  current = cluster;
  return cluster;
}

export function currentCluster(): Cluster {
  return current;
}

export const clusterOs: Cluster["clusterOs"] = (...args) => current.clusterOs(...args);
export const must: Cluster["must"] = (...args) => current.must(...args);
export const kubectl: Cluster["kubectl"] = (...args) => current.kubectl(...args);
export const kubectlJson: Cluster["kubectlJson"] = (...args) => current.kubectlJson(...args);
export const create: Cluster["create"] = (object) => current.create(object);

export function labMachine(number: number): Promise<Machine> {
  return current.lab.machine(number);
}

/** The names of the objects that `kubectl get` lists. */
export async function namesOf(...what: readonly string[]): Promise<readonly string[]> {
  const { items } = await kubectlJson<{ items: { metadata: { name: string } }[] }>("get", ...what);
  return items.map(({ metadata }) => metadata.name);
}

/** Changes an object with a JSON merge patch. */
export async function patch(kind: string, name: string, change: object): Promise<void> {
  await must(["kubectl", "patch", kind, name, "--type=merge", `--patch=${JSON.stringify(change)}`]);
}

/** Applies a file of docs/examples. kubectl runs in a machine that does not see this checkout, so it reads standard input. */
export async function applyExample(file: string): Promise<void> {
  const input = await readFile(join(root, "docs/examples", file), "utf8");
  await must(["kubectl", "apply", "--filename=-"], { input });
}
