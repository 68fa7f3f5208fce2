import { isDeepStrictEqual } from "node:util";
import { SLURM_REASON_OWNER, type SlurmNodeSettings } from "@cluster-os/api";
import type { RegisteredNode } from "./answers.ts";
import { CONFINEMENT_DRAIN } from "./confinement.ts";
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
/** slurmctld's drain reasons for a node that registers with other cores or GPUs than it has on record. */
const MISMATCH = /^(CoreSpec differ|gres\/\w+ |Low socket\*core)/;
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
    const { name } = node;
    const wish = wished[name];
    if (wish && hasShare(node, wish) && !isRejected(node)) {
      if (!hasFeatures(node, wish))
        actions.push({ kind: "set-features", node: name, features: wish.features });
    } else if (!wish || !hasOtherDrain(node)) {
      const isBusy = node.states.some((state) => BUSY.includes(state));
      if (!isBusy) actions.push({ kind: "forget", node: name });
      // A drained node stays drained while it waits for its turn.
      if (wish && (isBusy || node.states.includes("DRAIN"))) drains.push({ node: name, reason: REASON });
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

function hasShare({ settings }: RegisteredNode, wish: SlurmNodeSettings): boolean {
  const isSame = settings.cpus === wish.cpus && settings.memoryMib === wish.memoryMib;
  return isSame && isDeepStrictEqual(coresOf(settings), coresOf(wish)) && hasGres(settings.gres, wish.gres);
}

function coresOf({ cores, cpus }: SlurmNodeSettings): SlurmNodeSettings["cores"] {
  return cores ?? { sockets: cpus, perSocket: 1, threads: 1, withheld: 0 };
}

function hasGres(registered = "", desired = ""): boolean {
  const exact = desired.split(",").filter((one) => !/^(gpu:\d+)?$/.test(one));
  return gpusIn(registered) === gpusIn(desired) && exact.every((one) => registered.split(",").includes(one));
}

/** slurmctld may add their type: gpu:2, or gpu:a100:2. */
function gpusIn(gres = ""): number {
  const counts = gres.split(",").map((one) => Number(/^gpu(?::[^:]+)?:(\d+)$/.exec(one)?.[1] ?? 0));
  return counts.reduce((sum, count) => sum + count, 0);
}

function hasFeatures({ settings }: RegisteredNode, { features }: SlurmNodeSettings): boolean {
  return settings.features.toSorted().join() === features.toSorted().join();
}
