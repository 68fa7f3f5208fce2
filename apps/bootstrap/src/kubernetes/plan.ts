import type { NodeId } from "@cluster-os/identity";
import type { RestoreRequest } from "@cluster-os/kubernetes";

/** The operations that first set up Kubernetes on a node. An interrupted one is reset and repeated. */
export type SetupOperation = "init-server" | "join-server" | "join-worker";

/**
 * The operations that change a node's role in place. After an interruption, the server state is archived and the node is a
 * worker.
 */
export type RoleOperation = "promote" | "demote" | "set-aside";

/** The last operation on this node, as stored on disk. It is written before the operation starts, and again when it completes. */
export interface OperationRecord {
  readonly act: SetupOperation | RoleOperation | "restore";
  /** The bootstrap epoch of the operation. An operation from an older epoch is void. */
  readonly epoch: number;
  /** The roles epoch of the operation, or of the last recovery since; 0 for the initial roles. */
  readonly rolesEpoch: number;
  readonly isComplete: boolean;
  /** For a restore: its ID and source. */
  readonly restore?: RestoreRequest | undefined;
}

export interface KubernetesObserved {
  readonly self: NodeId;
  /** Whether this node is a member and its mesh interface is up. Kubernetes does not start before that. */
  readonly isReachable: boolean;
  /** The elected control-plane nodes. */
  readonly servers: readonly NodeId[];
  /** The roles epoch of `servers`. */
  readonly rolesEpoch: number;
  /** The bootstrap epoch, in which `initialiser` initialises Kubernetes. */
  readonly epoch: number;
  readonly initialiser: NodeId | undefined;
  /** Whether a majority of the servers has joined. From then on the bootstrap epoch never changes. */
  readonly isEstablished: boolean;
  readonly record: OperationRecord | undefined;
  /** The live servers that report a ready API server in this bootstrap epoch, lowest index first. */
  readonly readyServers: readonly NodeId[];
}

export type KubernetesAction =
  | { readonly kind: "wait"; readonly reason: string }
  /** `mayVote`: the node may already be an etcd member, and has to be removed from etcd first. */
  | { readonly kind: "reset"; readonly reason: string; readonly mayVote: boolean }
  | { readonly kind: "init-server"; readonly epoch: number }
  | { readonly kind: "join-server"; readonly epoch: number; readonly from: NodeId }
  | { readonly kind: "join-worker"; readonly epoch: number; readonly from: NodeId }
  | { readonly kind: "promote"; readonly epoch: number; readonly from: NodeId }
  /** This node is a server but is no longer elected. It requests step-down instructions from `from`. */
  | { readonly kind: "step-down"; readonly epoch: number; readonly from: NodeId }
  /**
   * A role change was interrupted. Finish it if it is effectively complete; otherwise roll it back once `from` permits it.
   */
  | {
      readonly kind: "recover";
      readonly act: RoleOperation;
      readonly epoch: number;
      readonly from: NodeId | undefined;
    }
  /** Restore etcd with this node as its only member, at an administrator's request. */
  | { readonly kind: "restore"; readonly epoch: number; readonly request: RestoreRequest }
  | { readonly kind: "run" };

/** Returns the node's role after the operation has completed. */
export function roleAfter(operation: OperationRecord["act"]): "server" | "worker" {
  switch (operation) {
    case "init-server":
    case "join-server":
    case "promote":
    case "restore":
      return "server";
    case "join-worker":
    case "demote":
    case "set-aside":
      return "worker";
    default:
      return operation satisfies never;
  }
}

/**
 * Plans the next operation on this node. The operation record is its only persistent state. An interrupted setup is reset and
 * repeated, because kubeadm cannot resume an init or a join. An interrupted role change is rolled back, so that pods keep
 * running.
 */
export function planKubernetes(observed: KubernetesObserved): KubernetesAction {
  const { record } = observed;
  if (!observed.isReachable) return { kind: "wait", reason: "the mesh is not up yet" };
  if (record && record.epoch < observed.epoch) {
    return {
      kind: "reset",
      reason: `bootstrap epoch ${observed.epoch} replaced epoch ${record.epoch}, in which the setup started`,
      // The cluster of the old epoch is abandoned.
      mayVote: false,
    };
  }
  if (!record) return planSetup(observed);
  if (record.isComplete) return planRole(observed, record);
  const { act, restore } = record;
  // No other server can help, and a partial restore is not a working control plane.
  if (act === "restore" && restore) return { kind: "restore", epoch: record.epoch, request: restore };
  if (act === "promote" || act === "demote" || act === "set-aside") {
    return { kind: "recover", act, epoch: record.epoch, from: otherReadyServer(observed) };
  }
  return {
    kind: "reset",
    reason: `the last ${act} did not complete`,
    mayVote: act === "join-server",
  };
}

function planSetup(observed: KubernetesObserved): KubernetesAction {
  const isServer = observed.servers.includes(observed.self);
  // An established cluster can be joined, so not even the initialiser initialises a second one.
  if (isServer && observed.initialiser === observed.self && !observed.isEstablished) {
    return { kind: "init-server", epoch: observed.epoch };
  }
  if (!isServer && !observed.isEstablished)
    return { kind: "wait", reason: "a majority of the servers has not joined yet" };
  const from = otherReadyServer(observed);
  if (from === undefined) return { kind: "wait", reason: "no server is responding yet" };
  return { kind: isServer ? "join-server" : "join-worker", epoch: observed.epoch, from };
}

/** Plans a role change for a node that has joined. The node keeps its role while no other server is ready to assist. */
function planRole(observed: KubernetesObserved, record: OperationRecord): KubernetesAction {
  const { epoch } = record;
  const wanted = observed.servers.includes(observed.self) ? "server" : "worker";
  const from = otherReadyServer(observed);
  if (roleAfter(record.act) === wanted || !observed.isEstablished || from === undefined)
    return { kind: "run" };
  return { kind: wanted === "server" ? "promote" : "step-down", epoch, from };
}

/** Returns another ready server. */
function otherReadyServer({ readyServers, self }: KubernetesObserved): NodeId | undefined {
  return readyServers.find((server) => server !== self);
}
