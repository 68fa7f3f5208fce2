import { isDeepStrictEqual } from "node:util";
import { SLURM_REASON_OWNER, type SlurmNodeSettings } from "@cluster-os/api";
import type { RegisteredNode } from "./command-output.ts";
import { CONFINEMENT_DRAIN } from "./confinement.ts";
import type { DesiredDrain } from "./desired-drain.ts";
import { gresCount } from "./gpus.ts";

export type RegisteredAction =
  | { readonly kind: "set-features"; readonly node: string; readonly features: readonly string[] }
  /** Deletes the node from slurmctld. If it is still desired, it registers again with its current settings. */
  | { readonly kind: "forget"; readonly node: string };

export interface RegisteredPlan {
  /** Nodes that must finish their jobs first. */
  readonly drains: readonly DesiredDrain[];
  readonly actions: readonly RegisteredAction[];
}

const REASON = `${SLURM_REASON_OWNER} takes up its other share once its jobs have ended`;
/** slurmctld's drain reasons for a node that registers with other cores or GPUs than it has on record. */
const MISMATCH = /^(CoreSpec differ|gres\/\w+ |Low socket\*core)/;
const BUSY = ["ALLOCATED", "MIXED", "COMPLETING"];

/**
 * Plans how to bring slurmctld's node records to the desired settings. slurmctld retains a node's first registration and ignores
 * what slurmd reports on later starts (seen with 24.11.5).
 *
 * Features, which select a node's partitions, can be updated at any time. A node whose share has changed must be deleted and
 * register again, and a node that has left SLURM must be deleted. Neither happens while jobs run on it. A share change also waits
 * while the node is drained for another reason, because deleting the node would lose that drain.
 *
 * No node is deleted for its TmpDisk alone: that could lose a future reservation, and SLURM would refuse or hold the jobs that need it.
 */
export function planRegistered(
  desiredNodes: Readonly<Record<string, SlurmNodeSettings>>,
  nodes: readonly RegisteredNode[],
): RegisteredPlan {
  const drains: DesiredDrain[] = [];
  const actions: RegisteredAction[] = [];
  // Only dynamically registered nodes can be deleted.
  for (const node of nodes.filter(({ states }) => states.includes("DYNAMIC_NORM"))) {
    const { name } = node;
    const target = desiredNodes[name];
    if (target && hasShare(node, target) && !isRejected(node)) {
      if (!hasFeatures(node, target))
        actions.push({ kind: "set-features", node: name, features: target.features });
    } else if (!target || !hasOtherDrain(node)) {
      const isBusy = node.states.some((state) => BUSY.includes(state));
      if (!isBusy) actions.push({ kind: "forget", node: name });
      // A drained node stays drained until it has registered again.
      if (target && (isBusy || node.states.includes("DRAIN"))) drains.push({ node: name, reason: REASON });
    }
  }
  return { drains, actions };
}

/** SLURM never undoes its drain for a mismatch, and refuses to resume a node whose registration is invalid. */
function isRejected({ states, reason, reasonBy }: RegisteredNode): boolean {
  if (reason.startsWith(SLURM_REASON_OWNER)) return states.includes("INVALID_REG");
  return reasonBy === "slurm" && MISMATCH.test(reason);
}

function hasOtherDrain(node: RegisteredNode): boolean {
  return (
    node.states.includes("DRAIN") && ![REASON, CONFINEMENT_DRAIN].includes(node.reason) && !isRejected(node)
  );
}

function hasShare({ settings }: RegisteredNode, target: SlurmNodeSettings): boolean {
  const isSame = settings.cpus === target.cpus && settings.memoryMib === target.memoryMib;
  return (
    isSame && isDeepStrictEqual(coresOf(settings), coresOf(target)) && hasGres(settings.gres, target.gres)
  );
}

function coresOf({ cores, cpus }: SlurmNodeSettings): SlurmNodeSettings["cores"] {
  return cores ?? { sockets: cpus, perSocket: 1, threads: 1, withheld: 0 };
}

function hasGres(registered = "", desired = ""): boolean {
  const exact = desired.split(",").filter((one) => !/^((gpu|shard):\d+)?$/.test(one));
  const hasCounts = ["gpu", "shard"].every(
    (name) => gresCount(registered, name) === gresCount(desired, name),
  );
  return hasCounts && exact.every((one) => registered.split(",").includes(one));
}

function hasFeatures({ settings }: RegisteredNode, { features }: SlurmNodeSettings): boolean {
  return settings.features.toSorted().join() === features.toSorted().join();
}
