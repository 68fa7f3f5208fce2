import { isDeepStrictEqual } from "node:util";
import type { SlurmClusterSpec, SlurmLease } from "@cluster-os/api";
import { compareText } from "@cluster-os/std";
import { hasSlurm, type Machine } from "./machine.ts";
import {
  agreedReplicas,
  comparePositions,
  hasCopyOf,
  hasMajority,
  isCandidate,
  rankOf,
  wishReplicas,
} from "./replicas.ts";

/** A recovery skips so many epochs: the lost machines may have had some that nobody here knows of, and must be older should they return. */
const RECOVERY_EPOCHS = 10_000;

export type ControllerAction =
  /** Writes the Lease at the version that was seen; with an epoch that is new, that names a controller. */
  { readonly kind: "write-lease"; readonly lease: SlurmLease; readonly reason: string };

export interface ControllerObserved {
  readonly policy: SlurmClusterSpec["controller"];
  readonly machines: readonly Machine[];
  /** Undefined if there is no such object. */
  readonly lease: SlurmLease | undefined;
  /** Nobody renewed it for longer than it lasts, by this process's own clock. */
  readonly isSilent: boolean;
  /** For so long that a machine that is still Ready is not lost: its copy counts. */
  readonly isSilentLong: boolean;
  /** The epoch that a person wants ended, even if no majority of the copies is left to begin the next. */
  readonly recoverEpoch?: number;
  readonly nowMs: number;
}

/** What is to be done so that one machine, and one only, runs slurmctld. Sticky: it moves for a reason only. */
export function planController(given: ControllerObserved): ControllerAction | undefined {
  const observed = withCandidates(given);
  const { lease, isSilent } = observed;
  if (lease === undefined) return found(observed);
  if (lease.holder === undefined) return elect(observed, lease, "the previous controller released its lease");
  if (isSilent) return elect(observed, lease, `${lease.holder} did not renew its lease`);
  return keep(observed, lease);
}

/** Ignores the nodes' roles if they leave no candidate: SLURM cannot run without a controller. */
function withCandidates(observed: ControllerObserved): ControllerObserved {
  const { machines, policy } = observed;
  if (machines.some((machine) => hasSlurm(machine) && isCandidate(machine, policy))) return observed;
  return { ...observed, machines: machines.map((machine) => ({ ...machine, refusesController: false })) };
}

/** There was none. What machines keep from before counts: the object may have been deleted. */
function found(observed: ControllerObserved): ControllerAction | undefined {
  const { machines } = observed;
  const replicas = wishReplicas(observed, []);
  const holder = best(observed, agreedReplicas(machines, replicas)) ?? best(observed, replicas);
  if (holder === undefined) return undefined;
  const mayFound = machines.every(({ slurm }) => slurm?.controller?.replica === undefined);
  return nominate(observed, { holder, replicas, mayFound }, "there is no controller yet");
}

/** Another epoch, if a majority of those that keep the state can say what is newest. */
function elect(
  observed: ControllerObserved,
  lease: SlurmLease,
  reason: string,
): ControllerAction | undefined {
  const { machines, isSilentLong, recoverEpoch } = observed;
  const mayFound = stillMayFound(machines, lease);
  const replicas = mayFound ? wishReplicas(observed, []) : agreedReplicas(machines, lease.replicas);
  if (recoverEpoch === lease.epoch && !hasMajority(machines, replicas, undefined)) return recover(observed);
  if (!hasMajority(machines, replicas, isSilentLong ? undefined : lease.holder)) return undefined;
  const holder = best(observed, replicas, lease.holder);
  return holder === undefined ? undefined : nominate(observed, { holder, replicas, mayFound }, reason);
}

/** On a person's word: the newest copy that is left, wherever it is, since nobody will fetch a newer one. */
function recover(observed: ControllerObserved): ControllerAction | undefined {
  const holder = ranked(observed)[0]?.name;
  if (holder === undefined) return undefined;
  const terms = { holder, replicas: [holder], mayFound: false, isRecovery: true } as const;
  return nominate(observed, terms, "an administrator forced recovery without the unreachable replicas");
}

/** Above every epoch that a machine knows: the Lease may have come from an older snapshot of etcd. */
function nominate(
  { lease: before, machines, policy: { leaseSeconds } }: ControllerObserved,
  terms: Pick<SlurmLease, "holder" | "replicas" | "mayFound" | "isRecovery">,
  reason: string,
): ControllerAction {
  const known = machines.map(({ slurm }) => slurm?.controller?.epoch ?? 0);
  const epoch = Math.max(before?.epoch ?? 0, ...known) + (terms.isRecovery ? RECOVERY_EPOCHS : 1);
  return { kind: "write-lease", lease: { ...terms, epoch, leaseSeconds, isReleaseWanted: false }, reason };
}

/** It runs, and stays; what is to be said to it stands in the Lease. */
function keep(observed: ControllerObserved, present: SlurmLease): ControllerAction | undefined {
  const { machines, recoverEpoch } = observed;
  const { isRecovery, ...lease } = present;
  if (isRecovery && !machines.some((machine) => hasCopyOf(machine, lease.epoch))) return undefined;
  const replicas = wishReplicas(observed, lease.replicas, lease.holder);
  const mayFound = stillMayFound(machines, lease);
  const isReleaseWanted =
    lease.isReleaseWanted || recoverEpoch === lease.epoch || shouldMove(observed, lease);
  const next = { ...lease, replicas, mayFound, isReleaseWanted };
  if (isDeepStrictEqual(next, { ...present })) return undefined;
  const reason =
    isReleaseWanted && !lease.isReleaseWanted
      ? "moving the controller to another node"
      : "changing the replica set";
  return { kind: "write-lease", lease: next, reason };
}

/** Whether another one is to lead that has all of this epoch: it is preferred, or the present machine is cordoned or no candidate. */
function shouldMove({ policy, machines }: ControllerObserved, lease: SlurmLease): boolean {
  const isFit = (machine: Machine): boolean => !machine.isCordoned && isCandidate(machine, policy);
  const staying = agreedReplicas(machines, lease.replicas).filter(
    (name) => name !== lease.holder && lease.replicas.includes(name),
  );
  const ready = machines.filter(
    (one) => one.isReady && isFit(one) && staying.includes(one.name) && hasCopyOf(one, lease.epoch),
  );
  const holder = machines.find(({ name }) => name === lease.holder);
  if (holder && !isFit(holder) && ready.length > 0) return true;
  const rank = (name: string | undefined): number => rankOf(policy.preference, name);
  return ready.some(({ name }) => rank(name) < rank(lease.holder));
}

/** True until anybody has saved anything. */
function stillMayFound(machines: readonly Machine[], { mayFound }: SlurmLease): boolean {
  return mayFound && machines.every(({ slurm }) => slurm?.controller?.replica === undefined);
}

/** The best of the replicas that answer. The silent one, one that is cordoned or no candidate only where there is no other. */
function best(
  observed: ControllerObserved,
  replicas: readonly string[],
  silent?: string,
): string | undefined {
  const able = ranked(observed).filter(({ name }) => replicas.includes(name));
  const others = able.filter(({ name, isCordoned }) => name !== silent && !isCordoned);
  return (others.find((one) => isCandidate(one, observed.policy)) ?? others[0] ?? able[0])?.name;
}

/** Machines that could run slurmctld now: by the newest copy, then the most preferred, then by name. */
function ranked({ policy, machines }: ControllerObserved): readonly Machine[] {
  return machines
    .filter((machine) => machine.isReady && hasSlurm(machine))
    .toSorted(
      (one, other) =>
        comparePositions(other.slurm?.controller?.replica, one.slurm?.controller?.replica) ||
        rankOf(policy.preference, one.name) - rankOf(policy.preference, other.name) ||
        compareText(one.name, other.name),
    );
}
