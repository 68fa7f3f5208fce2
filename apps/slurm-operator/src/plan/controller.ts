import { isDeepStrictEqual } from "node:util";
import type { SlurmClusterSpec, SlurmLease } from "@cluster-os/api";
import { compareText } from "@cluster-os/std";
import { hasSlurm, type NodeInfo } from "./node-info.ts";
import {
  agreedReplicas,
  comparePositions,
  hasReplicaOf,
  hasMajority,
  isCandidate,
  rankOf,
  desiredReplicas,
} from "./replicas.ts";

/** How many epochs a recovery skips. The lost nodes may have used unknown epochs, which must be older if those nodes return. */
const RECOVERY_EPOCHS = 10_000;

export type ControllerAction =
  /** Writes the Lease, conditional on the observed version. A new epoch nominates a controller. */
  { readonly kind: "write-lease"; readonly lease: SlurmLease; readonly reason: string };

export interface ControllerObserved {
  readonly policy: SlurmClusterSpec["controller"];
  readonly nodeInfos: readonly NodeInfo[];
  /** Undefined if the Lease does not exist. */
  readonly lease: SlurmLease | undefined;
  /** The Lease was not renewed within its duration, by this process's clock. */
  readonly isExpired: boolean;
  /** The Lease has been expired for so long that a holder that is still Ready has not failed, and its replica counts. */
  readonly isLongExpired: boolean;
  /** The epoch that an administrator wants terminated, even if no majority of the replicas is left to start the next. */
  readonly recoverEpoch?: number;
  readonly nowMs: number;
}

/** Plans the Lease so that exactly one node runs slurmctld. The choice is sticky: the controller moves only when necessary. */
export function planController(input: ControllerObserved): ControllerAction | undefined {
  const observed = withCandidates(input);
  const { lease, isExpired } = observed;
  if (lease === undefined) return bootstrap(observed);
  if (lease.holder === undefined) return elect(observed, lease, "the previous controller released its lease");
  if (isExpired) return elect(observed, lease, `${lease.holder} did not renew its lease`);
  return updateLease(observed, lease);
}

/** Ignores the nodes' roles if they leave no candidate: SLURM cannot run without a controller. */
function withCandidates(observed: ControllerObserved): ControllerObserved {
  const { nodeInfos, policy } = observed;
  if (nodeInfos.some((node) => hasSlurm(node) && isCandidate(node, policy))) return observed;
  return { ...observed, nodeInfos: nodeInfos.map((node) => ({ ...node, excludesControllerRole: false })) };
}

/** Nominates a controller when there is no Lease. Existing replicas take precedence, because the Lease may have been deleted. */
function bootstrap(observed: ControllerObserved): ControllerAction | undefined {
  const { nodeInfos } = observed;
  const replicas = desiredReplicas(observed, []);
  const holder = best(observed, agreedReplicas(nodeInfos, replicas)) ?? best(observed, replicas);
  if (holder === undefined) return undefined;
  const mayFound = nodeInfos.every(({ slurm }) => slurm?.controller?.replica === undefined);
  return nominate(observed, { holder, replicas, mayFound }, "there is no controller yet");
}

/** Starts a new epoch, provided that a majority of the replicas is reachable to determine the newest state. */
function elect(
  observed: ControllerObserved,
  lease: SlurmLease,
  reason: string,
): ControllerAction | undefined {
  const { nodeInfos, isLongExpired, recoverEpoch } = observed;
  const mayFound = mayStillBootstrap(nodeInfos, lease);
  const replicas = mayFound ? desiredReplicas(observed, []) : agreedReplicas(nodeInfos, lease.replicas);
  if (recoverEpoch === lease.epoch && !hasMajority(nodeInfos, replicas, undefined)) return recover(observed);
  if (!hasMajority(nodeInfos, replicas, isLongExpired ? undefined : lease.holder)) return undefined;
  const holder = best(observed, replicas, lease.holder);
  return holder === undefined ? undefined : nominate(observed, { holder, replicas, mayFound }, reason);
}

/**
 * Forces a recovery at an administrator's request. Nominates the node with the newest remaining replica, as it will fetch
 * nothing.
 */
function recover(observed: ControllerObserved): ControllerAction | undefined {
  const holder = ranked(observed)[0]?.name;
  if (holder === undefined) return undefined;
  const terms = { holder, replicas: [holder], mayFound: false, isRecovery: true } as const;
  return nominate(observed, terms, "an administrator forced recovery without the unreachable replicas");
}

/** Creates a Lease with an epoch above any that a node reports, because the old Lease may come from an older etcd snapshot. */
function nominate(
  { lease: before, nodeInfos, policy: { leaseSeconds } }: ControllerObserved,
  terms: Pick<SlurmLease, "holder" | "replicas" | "mayFound" | "isRecovery">,
  reason: string,
): ControllerAction {
  const known = nodeInfos.map(({ slurm }) => slurm?.controller?.epoch ?? 0);
  const epoch = Math.max(before?.epoch ?? 0, ...known) + (terms.isRecovery ? RECOVERY_EPOCHS : 1);
  return { kind: "write-lease", lease: { ...terms, epoch, leaseSeconds, isReleaseWanted: false }, reason };
}

/** Updates the Lease of a running controller: its desired replica set and any request to step down. */
function updateLease(observed: ControllerObserved, present: SlurmLease): ControllerAction | undefined {
  const { nodeInfos, recoverEpoch } = observed;
  const { isRecovery, ...lease } = present;
  if (isRecovery && !nodeInfos.some((node) => hasReplicaOf(node, lease.epoch))) return undefined;
  const replicas = desiredReplicas(observed, lease.replicas, lease.holder);
  const mayFound = mayStillBootstrap(nodeInfos, lease);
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

/** Returns whether to hand over to a replica of this epoch, because it is preferred or the holder is cordoned or no candidate. */
function shouldMove({ policy, nodeInfos }: ControllerObserved, lease: SlurmLease): boolean {
  const isEligible = (node: NodeInfo): boolean => !node.isCordoned && isCandidate(node, policy);
  const staying = agreedReplicas(nodeInfos, lease.replicas).filter(
    (name) => name !== lease.holder && lease.replicas.includes(name),
  );
  const ready = nodeInfos.filter(
    (one) => one.isReady && isEligible(one) && staying.includes(one.name) && hasReplicaOf(one, lease.epoch),
  );
  const holder = nodeInfos.find(({ name }) => name === lease.holder);
  if (holder && !isEligible(holder) && ready.length > 0) return true;
  const rank = (name: string | undefined): number => rankOf(policy.preference, name);
  return ready.some(({ name }) => rank(name) < rank(lease.holder));
}

/** Returns whether bootstrapping is still allowed, which it is until any node reports a replica. */
function mayStillBootstrap(nodeInfos: readonly NodeInfo[], { mayFound }: SlurmLease): boolean {
  return mayFound && nodeInfos.every(({ slurm }) => slurm?.controller?.replica === undefined);
}

/** Picks the best ready replica. The expired holder, cordoned nodes and non-candidates are chosen only as a last resort. */
function best(
  observed: ControllerObserved,
  replicas: readonly string[],
  expiredHolder?: string,
): string | undefined {
  const available = ranked(observed).filter(({ name }) => replicas.includes(name));
  const others = available.filter(({ name, isCordoned }) => name !== expiredHolder && !isCordoned);
  return (others.find((one) => isCandidate(one, observed.policy)) ?? others[0] ?? available[0])?.name;
}

/** Returns the nodes that could run slurmctld now, ordered by newest replica, then preference, then name. */
function ranked({ policy, nodeInfos }: ControllerObserved): readonly NodeInfo[] {
  return nodeInfos
    .filter((node) => node.isReady && hasSlurm(node))
    .toSorted(
      (one, other) =>
        comparePositions(other.slurm?.controller?.replica, one.slurm?.controller?.replica) ||
        rankOf(policy.preference, one.name) - rankOf(policy.preference, other.name) ||
        compareText(one.name, other.name),
    );
}
