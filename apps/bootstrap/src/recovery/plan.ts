import type { EtcdMemberStatus } from "@cluster-os/kubernetes";
import { compareText } from "@cluster-os/std";
import type { RemoteSnapshots } from "../snapshots/manager.ts";
import { timeOfName, type StoredSnapshot } from "../snapshots/plan.ts";

/** A source from which etcd can be restored. */
export interface RecoverySource {
  /** `own` for this node's own etcd data; otherwise a snapshot's name. */
  readonly name: string;
  /** Unix milliseconds; undefined for this node's own data, which is the newest source. */
  readonly takenAt?: number;
  /** The names of the nodes that store the snapshot, if this node does not. */
  readonly holders?: readonly string[];
}

/** The number of sources that an error message lists. */
const MAX_LISTED = 5;

/** Merges the local and remote snapshots, newest first and without duplicates. A local copy is preferred. */
export function snapshotSources(
  local: readonly StoredSnapshot[],
  remote: readonly RemoteSnapshots[],
): readonly RecoverySource[] {
  const known = new Set(local.map(({ name }) => name));
  const names = new Set(remote.flatMap((one) => one.names).filter((name) => !known.has(name)));
  const fetched = [...names].flatMap((name): readonly (RecoverySource & StoredSnapshot)[] => {
    const takenAt = timeOfName(name);
    const holders = remote.filter((one) => one.names.includes(name)).map(({ holder }) => holder);
    return takenAt === undefined ? [] : [{ name, takenAt, holders: holders.toSorted(compareText) }];
  });
  return [...local, ...fetched].toSorted((left, right) => right.takenAt - left.takenAt);
}

/** The observed state when an administrator requests a recovery. */
export interface RecoveryObserved {
  readonly self: string;
  /** This node's Kubernetes role, as recorded on disk. */
  readonly role: "server" | "worker" | undefined;
  readonly hasAuthorityKey: boolean;
  /** The names of the elected servers. */
  readonly servers: readonly string[];
  /** etcd's members as this node knows them; empty while its own etcd is unreachable. */
  readonly members: readonly EtcdMemberStatus[];
  /** The names of the nodes that gossip reports as alive or suspect. */
  readonly alive: readonly string[];
  /** Newest first, with this node's own data before all snapshots. */
  readonly sources: readonly RecoverySource[];
  /** The source that the administrator chose. Default: the first. */
  readonly wanted: string | undefined;
}

export type RecoveryPlan = {
  /** The unreachable voters. */
  readonly lost: readonly string[];
  /** A sentence that describes etcd's state. */
  readonly state: string;
} & (
  | { readonly kind: "reject"; readonly reason: string }
  | { readonly kind: "restore"; readonly source: RecoverySource }
);

/**
 * Plans a recovery, which restores etcd with this node as its only member. It is rejected while there is a safer way, because it
 * loses the writes that the failed voters acknowledged and this node never received.
 */
export function planRecovery(observed: RecoveryObserved): RecoveryPlan {
  const { self, servers, members, alive, role, hasAuthorityKey, sources, wanted } = observed;
  const voters = members.filter(({ isLearner }) => !isLearner);
  const names = voters.length > 0 ? voters.map(({ name }) => name) : servers;
  const healthyVoters = voters.filter(({ healthy }) => healthy).map(({ name }) => name);
  const lost = names.filter((name) => name !== self && !healthyVoters.includes(name));
  const majority = Math.floor(names.length / 2) + 1;
  const state = describe(names.length, healthyVoters.length, majority, lost);
  const reject = (reason: string): RecoveryPlan => ({ kind: "reject", reason, lost, state });
  if (role !== "server")
    return reject(`this node is not a server; run the command on one of ${servers.join(", ")}`);
  if (!hasAuthorityKey)
    return reject("this node does not have the authority key, so other nodes would reject the recovery");
  if (healthyVoters.length >= majority) return reject("etcd has quorum, so there is nothing to recover");
  const reachable = names.filter((name) => name === self || alive.includes(name));
  const others = reachable.filter((name) => name !== self);
  if (reachable.length >= majority && others.length > 0) {
    return reject(
      `${others.join(" and ")} still respond${others.length === 1 ? "s" : ""}: quorum returns without data loss once ` +
        "etcd runs there again",
    );
  }
  const source = wanted === undefined ? sources[0] : sources.find(({ name }) => name === wanted);
  if (!source) {
    return reject(
      wanted === undefined
        ? "this node has no etcd data and no snapshot"
        : `no snapshot ${wanted} was found on this node or any reachable node; there ${nameSources(sources)}`,
    );
  }
  return { kind: "restore", source, lost, state };
}

/** Lists the newest sources and their holders, to complete a sentence that starts with "there". */
export function nameSources(sources: readonly RecoverySource[]): string {
  if (sources.length === 0) return "is none";
  const named = sources.slice(0, MAX_LISTED).map(({ name, holders }) => `${name}${describeHolders(holders)}`);
  return `${sources.length === 1 ? "is" : "are"} ${named.join(", ")}${sources.length > MAX_LISTED ? " and older ones" : ""}`;
}

function describeHolders(holders: readonly string[] | undefined): string {
  return holders === undefined ? "" : ` (kept by ${holders.join(" and ")})`;
}

function describe(count: number, healthyVoters: number, majority: number, lost: readonly string[]): string {
  const voters = `${healthyVoters} of ${count} voters ${healthyVoters === 1 ? "is" : "are"} healthy`;
  if (healthyVoters >= majority) return `${voters}: etcd has quorum (${majority} needed)`;
  return (
    `${voters} and ${majority} are needed: the API rejects writes; ${lost.join(" and ")} ` +
    `${lost.length === 1 ? "is" : "are"} unreachable`
  );
}
