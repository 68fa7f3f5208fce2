import type { SlurmNodeSettings } from "@cluster-os/api";
import { planRegistered, type RegisteredNode, type RegisteredPlan } from "@cluster-os/slurm";
import type { Instant } from "@cluster-os/std";

/** If a node still registers with other settings than the desired ones, the next attempt waits this long, in milliseconds. */
const AGAIN_MS = 600_000;
/** A deleted node registers again within this time, in milliseconds, if it returns at all. */
const AWAY_MS = 60_000;
/** One in this many nodes, and at least one, may be deleted at a time. */
const AT_A_TIME = 10;

type DesiredNodes = Readonly<Record<string, SlurmNodeSettings>>;

/** Limits the rate of changes to node registrations, so that jobs always find nodes and no change repeats endlessly. */
export class RegistrationPace {
  /** When each node was last updated or deleted, and for which settings, unless others have been desired since. */
  readonly #acted = new Map<string, { readonly desired?: string; readonly at: Instant }>();

  /** The actions of {@link planRegistered} that are due. */
  plan(desired: DesiredNodes, nodes: readonly RegisteredNode[], now: Instant): RegisteredPlan {
    // SLURM may reject a node for the other settings, and does not undo that when the earlier ones return.
    for (const [name, last] of this.#acted)
      if (last.desired !== textOf(desired[name])) this.#acted.set(name, { at: last.at });
    const isLeft = ({ name }: RegisteredNode): boolean => {
      const last = this.#acted.get(name);
      return last?.desired !== undefined && now - last.at < AGAIN_MS;
    };
    const plan = planRegistered(
      desired,
      nodes.filter((node) => !isLeft(node)),
    );
    const away = [...this.#acted].filter(
      ([name, { at }]) => name in desired && now - at < AWAY_MS && !nodes.some((node) => node.name === name),
    );
    let room = Math.max(1, Math.floor(nodes.length / AT_A_TIME)) - away.length;
    const isDue = ({ kind, node }: RegisteredPlan["actions"][number]): boolean =>
      kind !== "forget" || !(node in desired) || room-- > 0;
    return { ...plan, actions: plan.actions.filter(isDue) };
  }

  /** Records that slurmctld has applied an action. */
  done(node: string, desired: DesiredNodes, now: Instant): void {
    this.#acted.set(node, { desired: textOf(desired[node]), at: now });
  }
}

/** Also accepts a node that is no longer desired. */
function textOf(desired: SlurmNodeSettings | undefined): string {
  return JSON.stringify(desired ?? null);
}
