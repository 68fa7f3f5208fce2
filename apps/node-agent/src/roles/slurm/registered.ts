import type { SlurmNodeSettings } from "@cluster-os/api";
import { planRegistered, type RegisteredNode, type RegisteredPlan } from "@cluster-os/slurm";
import type { Instant } from "@cluster-os/std";

/** A node that registers as something else than it is desired to be, all the same, is left at that for so long, in milliseconds. */
const AGAIN_MS = 600_000;
/** One that was forgotten is back sooner, in milliseconds, or does not come. */
const AWAY_MS = 60_000;
/** One of so many nodes at a time is away for that, and one at least. */
const AT_A_TIME = 10;

type DesiredNodes = Readonly<Record<string, SlurmNodeSettings>>;

/** When slurmctld is told that a node is another one now: so that whoever submits a job finds nodes, and nothing is done over and over. */
export class RegistrationPace {
  /** For what a node was told or forgotten last, and when. */
  readonly #acted = new Map<string, { readonly desired: string; readonly at: Instant }>();

  /** What is due of {@link planRegistered}. */
  plan(desired: DesiredNodes, nodes: readonly RegisteredNode[], now: Instant): RegisteredPlan {
    const isLeft = ({ name }: RegisteredNode): boolean => {
      const last = this.#acted.get(name);
      return last !== undefined && last.desired === textOf(desired[name]) && now - last.at < AGAIN_MS;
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

  /** slurmctld did so. */
  done(node: string, desired: DesiredNodes, now: Instant): void {
    this.#acted.set(node, { desired: textOf(desired[node]), at: now });
  }
}

/** Also of one that is desired to be nothing any more. */
function textOf(desired: SlurmNodeSettings | undefined): string {
  return JSON.stringify(desired ?? null);
}
