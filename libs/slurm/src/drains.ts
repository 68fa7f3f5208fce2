import type { NodeView } from "./command-output.ts";
import { drainOwner } from "./drain-owner.ts";
import type { DesiredDrain } from "./desired-drain.ts";

export type DrainAction =
  | { readonly kind: "drain"; readonly node: string; readonly reason: string }
  | { readonly kind: "resume"; readonly node: string };

/**
 * Drains the desired nodes, and resumes those that Cluster-OS drained earlier. A drain that SLURM set after a failure is taken over.
 * A node that an administrator took out of service is left alone.
 */
export function planDrains(
  desired: readonly DesiredDrain[],
  nodes: readonly NodeView[],
  hasSiteScripts = true,
): readonly DrainAction[] {
  return nodes.flatMap((node): readonly DrainAction[] => {
    const desiredDrain = desired.find((drain) => drain.node === node.name);
    const owner = drainOwner(node, hasSiteScripts);
    const isOwn = owner === "cluster-os";
    // slurmctld refuses to resume a node with an invalid registration.
    const canResume = isOwn && !node.states.includes("INVALID_REG");
    if (desiredDrain === undefined) return canResume ? [{ kind: "resume", node: node.name }] : [];
    if (owner === "site" || (isOwn && node.reason === desiredDrain.reason)) return [];
    return [{ kind: "drain", node: node.name, reason: desiredDrain.reason }];
  });
}
