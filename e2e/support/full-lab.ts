/** A lab with every feature, for scenarios whose parts can run again on a kept lab. */
import type { Lab } from "@cluster-os/lab";
import { namesOf } from "./cluster-os.ts";
import { reachHub } from "./jupyter.ts";
import { tolerateOutages } from "./outages.ts";
import { bootFreshLab, MINUTE_MS, SLOW_NODES, waitAtLeast } from "./scenario.ts";
import { addUser } from "./users.ts";

export async function bootFullLab(lab: Lab, nodes: number, ...options: string[]): Promise<void> {
  const isKept = process.env["CLUSTER_OS_KEEP_LAB"] !== undefined && (await lab.machines()).length === nodes;
  if (isKept) return;
  await bootFreshLab(nodes, "--features", "all", ...SLOW_NODES, ...options);
  await reachHub(lab, await lab.machine(1), 8 * MINUTE_MS);
}

/** Lengthens the waits of the enclosing suite. */
export function allowForSlowNodes(): void {
  before(() => {
    waitAtLeast(2 * MINUTE_MS, 1500);
    tolerateOutages(4 * MINUTE_MS);
  });
  after(() => waitAtLeast(0));
  after(() => tolerateOutages(0));
}

export async function addMissingUsers(lab: Lab, ...names: string[]): Promise<void> {
  const users = await namesOf("clusterusers");
  for (const name of names) if (!users.includes(name)) await addUser(lab, name, await lab.machines());
}
