/** Which machines keep the controller's state, and which are to. */
import type { ReplicaPosition, SlurmClusterSpec } from "@cluster-os/api";
import { compareText } from "@cluster-os/std";
import { hasLabels, hasSlurm, type Machine } from "./machine.ts";

/** A replica that is away for so long is replaced, in milliseconds. */
const LOST_MS = 300_000;

interface ReplicasObserved {
  readonly policy: SlurmClusterSpec["controller"];
  readonly machines: readonly Machine[];
  readonly nowMs: number;
}

/**
 * The set whose majority counts: the one that the newest copy names; `wished` while there is no copy. What the Lease names is only a
 * wish, which the replicas follow one machine at a time, and not at all without their majority.
 */
export function agreedReplicas(machines: readonly Machine[], wished: readonly string[]): readonly string[] {
  const [newest] = machines
    .flatMap(({ slurm }) => slurm?.controller ?? [])
    .toSorted((one, other) => comparePositions(other.replica, one.replica));
  return newest?.members ?? wished;
}

/** Whether a machine says that it keeps something that was saved in this epoch. */
export function hasCopyOf({ slurm }: Machine, epoch: number): boolean {
  return slurm?.controller?.replica?.epoch === epoch;
}

/** Whether more than half of the replicas answer; one that fell silent lately does not, whatever it said before. */
export function hasMajority(
  machines: readonly Machine[],
  replicas: readonly string[],
  silent: string | undefined,
): boolean {
  const answering = replicas.filter(
    (name) =>
      (name !== silent || replicas.length === 1) && machines.some((one) => one.name === name && one.isReady),
  );
  return answering.length * 2 > replicas.length;
}

/** Those that keep the state, sorted: the present ones as long as they are not lost, then others; an odd number. */
export function wishReplicas(
  { policy, machines, nowMs }: ReplicasObserved,
  present: readonly string[],
  holder?: string,
): readonly string[] {
  const candidates = machines.filter((machine) => hasSlurm(machine) && isCandidate(machine, policy));
  const isKept = ({ name, isReady, isGone, since }: Machine): boolean =>
    name === holder || (present.includes(name) && (isReady || (!isGone && nowMs - since < LOST_MS)));
  const ranked = candidates
    .filter((machine) => isKept(machine) || machine.isReady)
    .toSorted(
      (one, other) =>
        Number(other.name === holder) - Number(one.name === holder) ||
        Number(isKept(other)) - Number(isKept(one)) ||
        comparePositions(other.slurm?.controller?.replica, one.slurm?.controller?.replica) ||
        rankOf(policy.preference, one.name) - rankOf(policy.preference, other.name) ||
        compareText(one.name, other.name),
    );
  // Nobody could take their places.
  if (ranked.length === 0) return present;
  const most = Math.min(policy.replicas, ranked.length);
  // An even number survives no more losses than the odd one below it. What is there is not given up for that.
  const count = Math.max(most - (most % 2 === 0 ? 1 : 0), Math.min(most, present.length));
  const chosen = withPreferred(ranked.slice(0, count), ranked, policy.preference, holder).map(
    ({ name }) => name,
  );
  // A holder that is no candidate any more is the one that hands the state to those who are.
  const isMissing = holder !== undefined && !chosen.includes(holder);
  return (isMissing ? [holder, ...chosen] : chosen).toSorted(compareText);
}

/**
 * Who is preferred to the holder has to have a copy before it may lead, and takes the place of another one for that: of one that is
 * away, or else of the least preferred.
 */
function withPreferred(
  chosen: readonly Machine[],
  ranked: readonly Machine[],
  preference: readonly string[],
  holder: string | undefined,
): readonly Machine[] {
  const rank = ({ name }: Pick<Machine, "name">): number => rankOf(preference, name);
  const [first] = ranked
    .filter(({ isReady, isCordoned }) => isReady && !isCordoned)
    .toSorted((one, other) => rank(one) - rank(other));
  if (holder === undefined || first === undefined || rank(first) >= rankOf(preference, holder)) return chosen;
  if (chosen.includes(first)) return chosen;
  const [last] = chosen
    .filter(({ name }) => name !== holder)
    .toSorted(
      (one, other) =>
        Number(one.isReady) - Number(other.isReady) ||
        rank(other) - rank(one) ||
        compareText(other.name, one.name),
    );
  return last === undefined ? chosen : [...chosen.filter((one) => one !== last), first];
}

/** Whether the spec lets a machine run the controller. */
export function isCandidate(
  machine: Machine,
  { candidates, candidateLabels }: SlurmClusterSpec["controller"],
): boolean {
  if (machine.isExcluded || machine.refusesController === true) return false;
  return (candidates?.includes(machine.name) ?? true) && hasLabels(machine, candidateLabels);
}

/** Lower is better; all that are not named come last. */
export function rankOf(preference: readonly string[], name: string | undefined): number {
  const index = name === undefined ? -1 : preference.indexOf(name);
  return index === -1 ? preference.length : index;
}

/** Positive if `one` is newer; nothing is older than everything. */
export function comparePositions(
  one: ReplicaPosition | undefined,
  other: ReplicaPosition | undefined,
): number {
  const [oneEpoch, otherEpoch] = [one?.epoch ?? -1, other?.epoch ?? -1];
  return oneEpoch - otherEpoch || (one?.sequence ?? -1) - (other?.sequence ?? -1);
}
