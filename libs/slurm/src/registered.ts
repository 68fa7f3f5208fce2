import { SLURM_REASON_OWNER, type SlurmNodeSettings } from "@cluster-os/api";
import type { RegisteredNode } from "./answers.ts";
import type { WishedDrain } from "./desired-drain.ts";

export type RegisteredAction =
  | { readonly kind: "set-features"; readonly node: string; readonly features: readonly string[] }
  /** It registers again by itself if it is wished, with what it has then. */
  | { readonly kind: "forget"; readonly node: string };

export interface RegisteredPlan {
  /** Nodes that have to be free first. */
  readonly drains: readonly WishedDrain[];
  readonly actions: readonly RegisteredAction[];
}

const REASON = `${SLURM_REASON_OWNER} takes up its other share once its jobs have ended`;
const BUSY = ["ALLOCATED", "MIXED", "COMPLETING"];

/**
 * slurmctld keeps what a node was when it registered first, whatever slurmd says at its later starts (seen with 24.11.5). Features, by which
 * partitions know their nodes, can be told at any time. Another share of the machine takes that the node is forgotten and registers anew, and
 * so does one that is no part of SLURM any more; neither while jobs run there. A node that is drained for another reason is left until that
 * is over: the drain would be forgotten with it.
 */
export function planRegistered(
  wished: Readonly<Record<string, SlurmNodeSettings>>,
  nodes: readonly RegisteredNode[],
): RegisteredPlan {
  const drains: WishedDrain[] = [];
  const actions: RegisteredAction[] = [];
  // Only those that came by themselves can be forgotten.
  for (const node of nodes.filter(({ states }) => states.includes("DYNAMIC_NORM"))) {
    const { name, states, reason } = node;
    const wish = wished[name];
    const isBusy = states.some((state) => BUSY.includes(state));
    if (wish && hasShare(node, wish)) {
      if (!hasFeatures(node, wish))
        actions.push({ kind: "set-features", node: name, features: wish.features });
    } else if (wish && states.includes("DRAIN") && reason !== REASON) continue;
    else if (!isBusy) actions.push({ kind: "forget", node: name });
    else if (wish) drains.push({ node: name, reason: REASON });
  }
  return { drains, actions };
}

function hasShare({ settings }: RegisteredNode, wish: SlurmNodeSettings): boolean {
  const isSame = settings.cpus === wish.cpus && settings.memoryMib === wish.memoryMib;
  return isSame && gpusIn(settings.gres) === gpusIn(wish.gres);
}

/** slurmctld may add their type: gpu:2, or gpu:a100:2. */
function gpusIn(gres = ""): number {
  const counts = gres.split(",").map((one) => Number(/^gpu(?::[^:]+)?:(\d+)$/.exec(one)?.[1] ?? 0));
  return counts.reduce((sum, count) => sum + count, 0);
}

function hasFeatures({ settings }: RegisteredNode, { features }: SlurmNodeSettings): boolean {
  return settings.features.toSorted().join() === features.toSorted().join();
}
