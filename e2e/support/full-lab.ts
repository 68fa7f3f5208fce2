/** A lab with every feature, for scenarios whose parts can run again on a kept lab. */
import type { Lab } from "@cluster-os/lab";
import type { Cluster } from "@cluster-os/lab-cluster";
import { namesOf } from "./cluster-os.ts";
import { reachHub } from "./jupyter.ts";
import { MINUTE_MS } from "./scenario.ts";
import { addUser } from "./users.ts";

export async function bootWithHub(cluster: Cluster, ...options: readonly string[]): Promise<void> {
  await cluster.boot(...options);
  await reachHub(cluster.lab, await cluster.lab.machine(1), 8 * MINUTE_MS);
}

export async function addMissingUsers(lab: Lab, ...names: string[]): Promise<void> {
  const users = await namesOf("clusterusers");
  for (const name of names) if (!users.includes(name)) await addUser(lab, name, await lab.machines());
}
