import { NodeId, decodeCbor, encodeCbor } from "@cluster-os/identity";
import { RingKey } from "@cluster-os/admission";
import { invariant, NewerFormatError, refuseNewerFormat, type Instant } from "@cluster-os/std";
import { z } from "zod";
import { Bytes } from "./records/fields.ts";
import { AcceptorState } from "./paxos/ballot-message.ts";

/** Which machine begins Kubernetes, in which attempt. */
export const Epoch = z.object({ epoch: z.int().min(0), initialiser: NodeId });
export type Epoch = z.infer<typeof Epoch>;

const EpochState = z.object({
  /** The newest epoch known to be decided; undefined before genesis. */
  current: Epoch.optional(),
  /** The epoch this server joined Kubernetes under. */
  joined: z.int().min(0).optional(),
  /** The highest epoch this server voted for. */
  voted: z.int().min(0),
  /** The ballots on the epochs after the current one, by epoch. */
  ballots: z.array(z.tuple([z.int().min(1), AcceptorState])),
});

/** Everything a node remembers across restarts. It holds secrets: it is kept 0600 and never sent. */
export const NodeState = z.object({
  version: z.literal(1),
  /** Counts starts of the process; gossip's nonces rest on it. */
  bootCounter: z.int().min(0),
  /** The most unformed machines seen at once, this one included. */
  seenCount: z.int().min(1),
  genesisBallot: AcceptorState,
  /** The genesis record this node knows. Who ever held one founds no other. */
  genesis: Bytes.optional(),
  /** Empty until this node is admitted. */
  ringKeys: z.array(RingKey),
  /** The authority's records of them, and of the newest. */
  ringRecords: z.array(Bytes),
  authoritySeed: Bytes.optional(),
  /** The record of the join key in force, if there was a rotation. */
  joinKey: Bytes.optional(),
  /** The key that was in force in a cluster that dissolved. It stands for the given one of this ID, which others may not know any more. */
  inheritedJoinKey: z.object({ insteadOf: z.string(), key: Bytes }).optional(),
  /** The newest entry of the audit log. */
  auditHead: Bytes.optional(),
  admissions: z.array(Bytes),
  revocations: z.array(Bytes),
  epochs: EpochState,
  established: Bytes.optional(),
  /** The newest record of who runs the control plane. */
  roles: Bytes.optional(),
  /** Records of clusters that dissolved. Who was in one founds no other. */
  dissolutions: z.array(Bytes).default([]),
  /** This node founded its cluster with a version that replaces unfit servers. */
  replacesUnfitServers: z.boolean().optional(),
  /** Where other members were last reached. */
  peers: z.array(z.tuple([NodeId, z.string()])),
});
export type NodeState = z.infer<typeof NodeState>;

/** The remembered state cannot be used. */
export class NodeStateError extends Error {
  override readonly name = "NodeStateError";
}

const FIRST_STATE: NodeState = {
  version: 1,
  bootCounter: 0,
  seenCount: 1,
  genesisBallot: {},
  ringKeys: [],
  ringRecords: [],
  admissions: [],
  revocations: [],
  epochs: { voted: 0, ballots: [] },
  dissolutions: [],
  peers: [],
};

export function encodeNodeState(state: NodeState): Uint8Array {
  return encodeCbor(state);
}

/** The state of a first boot for undefined. A damaged state is refused: forgetting a promise could found two clusters. */
export function decodeNodeState(bytes: Uint8Array | undefined): NodeState {
  if (!bytes) return FIRST_STATE;
  try {
    const stored = decodeCbor(bytes);
    refuseNewerFormat("the saved formation state", stored);
    // Fields that a newer release added survive a rollback.
    return { ...(stored as object), ...NodeState.parse(stored) };
  } catch (cause) {
    if (cause instanceof NewerFormatError) throw cause;
    throw new NodeStateError(
      "the saved formation state is damaged. It records this node's commitments to other nodes, so it is not replaced " +
        "automatically. Restore it from a backup, or move the identity and state directories away to join as a new node",
      { cause },
    );
  }
}

/** The counter is four bytes of a nonce. */
const MAX_BOOT_COUNTER = 2 ** 32 - 1;

/**
 * What a process that starts remembers, with this start counted before its first message leaves: nonces of gossip begin with the count.
 * On first boot it begins at the wall clock's seconds, so that a node that lost its state, but not its identity, repeats no nonce.
 * Throws a NodeStateError when `bytes` are damaged.
 */
export function openNodeStore(bytes: Uint8Array | undefined, wallTime: () => number): NodeStore {
  const store = new NodeStore(decodeNodeState(bytes));
  const counted = bytes ? store.state.bootCounter : Math.floor(wallTime() / 1000);
  store.change({ bootCounter: Math.min(Math.max(0, counted), MAX_BOOT_COUNTER - 1) + 1 });
  return store;
}

/** The state in memory, and whether the disk is behind. */
export class NodeStore {
  #state: NodeState;
  #isUrgent = false;
  #lazyAt: Instant = Infinity;

  constructor(state: NodeState) {
    this.#state = state;
  }

  get state(): NodeState {
    return this.#state;
  }

  /** Whether this node may have a part in founding a cluster: it never was in one. */
  get mayFound(): boolean {
    return this.#state.genesis === undefined && this.#state.dissolutions.length === 0;
  }

  /** Forgets the cluster, but not that there was one, nor how often this node started, nor by which key it finds another one. */
  forgetCluster(inheritedJoinKey = this.#state.inheritedJoinKey): void {
    const { bootCounter, dissolutions } = this.#state;
    this.#state = {
      ...FIRST_STATE,
      ...{ bootCounter, dissolutions },
      ...(inheritedJoinKey && { inheritedJoinKey }),
    };
    this.#isUrgent = true;
  }

  /** When changes that can wait are due. */
  get wakeAt(): Instant {
    return this.#isUrgent ? -Infinity : this.#lazyAt;
  }

  /** Something others will rely on: on disk before anything else leaves this step. */
  change(fields: Partial<NodeState>): void {
    this.#state = { ...this.#state, ...fields };
    this.#isUrgent = true;
  }

  /** Something that would be learnt again: on disk by `at`. */
  changeLazily(fields: Partial<NodeState>, at: Instant): void {
    this.#state = { ...this.#state, ...fields };
    this.#lazyAt = Math.min(this.#lazyAt, at);
  }

  changeEpochs(fields: Partial<NodeState["epochs"]>): void {
    this.change({ epochs: { ...this.#state.epochs, ...fields } });
  }

  /** The bytes to persist now, if any are due. */
  takeDue(now: Instant): Uint8Array | undefined {
    if (!this.#isUrgent && now < this.#lazyAt) return undefined;
    this.#isUrgent = false;
    this.#lazyAt = Infinity;
    const bytes = encodeNodeState(this.#state);
    invariant(bytes.length > 0, "an encoded state has bytes");
    return bytes;
  }
}
