import { NodeId, decodeCbor, encodeCbor } from "@cluster-os/identity";
import { RingKey } from "@cluster-os/admission";
import { invariant, NewerFormatError, rejectNewerFormat, type Instant } from "@cluster-os/std";
import { z } from "zod";
import { Bytes } from "./records/fields.ts";
import { AcceptorState } from "./paxos/ballot-message.ts";

/** A bootstrap epoch, and the node that initializes Kubernetes in it. */
export const Epoch = z.object({ epoch: z.int().min(0), initialiser: NodeId });
export type Epoch = z.infer<typeof Epoch>;

const EpochState = z.object({
  /** The newest epoch known to be decided. Undefined before genesis. */
  current: Epoch.optional(),
  /** The epoch in which this server joined Kubernetes. */
  joined: z.int().min(0).optional(),
  /** The highest epoch that this server voted for. */
  voted: z.int().min(0),
  /** The ballots on the epochs after the current one, by epoch. */
  ballots: z.array(z.tuple([z.int().min(1), AcceptorState])),
});

/** The state that a node persists across restarts. It contains secrets, so it has mode 0600 and is never sent. */
export const NodeState = z.object({
  version: z.literal(1),
  /** The number of process starts. Gossip nonces depend on it. */
  bootCounter: z.int().min(0),
  /** The largest number of candidates seen at once, including this node. */
  seenCount: z.int().min(1),
  genesisBallot: AcceptorState,
  /** The known genesis record. A node that has one never bootstraps another cluster. */
  genesis: Bytes.optional(),
  /** Empty until this node is admitted. */
  ringKeys: z.array(RingKey),
  /** The authority's records of these keys and of the newest key. */
  ringRecords: z.array(Bytes),
  authoritySeed: Bytes.optional(),
  /** The record of the current join key, if there was a rotation. */
  joinKey: Bytes.optional(),
  /**
   * A former cluster's last join key. It replaces the configured key with ID `insteadOf`, which others may
   * no longer know.
   */
  inheritedJoinKey: z.object({ insteadOf: z.string(), key: Bytes }).optional(),
  /** The newest entry of the audit log. */
  auditHead: Bytes.optional(),
  admissions: z.array(Bytes),
  revocations: z.array(Bytes),
  epochs: EpochState,
  established: Bytes.optional(),
  /** The newest record of the control-plane servers. */
  roles: Bytes.optional(),
  /** Records of clusters that merged into another. A former member of one never bootstraps another cluster. */
  dissolutions: z.array(Bytes).default([]),
  /** This node bootstrapped its cluster with a version that replaces unfit servers. */
  replacesUnfitServers: z.boolean().optional(),
  /** The last known addresses of other members. */
  peers: z.array(z.tuple([NodeId, z.string()])),
});
export type NodeState = z.infer<typeof NodeState>;

/** The stored state is unusable. */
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

/**
 * Decodes the state, or returns the initial one for undefined. Throws if it is damaged: a lost promise could
 * create two clusters.
 */
export function decodeNodeState(bytes: Uint8Array | undefined): NodeState {
  if (!bytes) return FIRST_STATE;
  try {
    const stored = decodeCbor(bytes);
    rejectNewerFormat("the saved formation state", stored);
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

/** The counter takes four bytes of a nonce. */
const MAX_BOOT_COUNTER = 2 ** 32 - 1;

/**
 * Loads the state and increments the boot counter, which must happen before the first message because gossip
 * nonces start with it. On first boot the counter starts at the wall clock's seconds, so a node that lost its
 * state but kept its identity repeats no nonce. Throws a NodeStateError if `bytes` are damaged.
 */
export function openNodeStore(bytes: Uint8Array | undefined, wallTime: () => number): NodeStore {
  const store = new NodeStore(decodeNodeState(bytes));
  const counted = bytes ? store.state.bootCounter : Math.floor(wallTime() / 1000);
  store.change({ bootCounter: Math.min(Math.max(0, counted), MAX_BOOT_COUNTER - 1) + 1 });
  return store;
}

/** The state in memory. It tracks when changes must be written to disk. */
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

  /** Whether this node may help to bootstrap a cluster, which requires that it never was in one. */
  get mayBootstrap(): boolean {
    return this.#state.genesis === undefined && this.#state.dissolutions.length === 0;
  }

  /**
   * Resets the state. Keeps only the dissolutions, the boot counter and the join key for finding the next
   * cluster.
   */
  forgetCluster(inheritedJoinKey = this.#state.inheritedJoinKey): void {
    const { bootCounter, dissolutions } = this.#state;
    this.#state = {
      ...FIRST_STATE,
      ...{ bootCounter, dissolutions },
      ...(inheritedJoinKey && { inheritedJoinKey }),
    };
    this.#isUrgent = true;
  }

  /** When the next write is due. */
  get wakeAt(): Instant {
    return this.#isUrgent ? -Infinity : this.#lazyAt;
  }

  /** Makes a change that other nodes rely on. It is persisted before any other effect of this step. */
  change(fields: Partial<NodeState>): void {
    this.#state = { ...this.#state, ...fields };
    this.#isUrgent = true;
  }

  /** Makes a change that could be learned again if lost. It is persisted by `at`. */
  changeLazily(fields: Partial<NodeState>, at: Instant): void {
    this.#state = { ...this.#state, ...fields };
    this.#lazyAt = Math.min(this.#lazyAt, at);
  }

  changeEpochs(fields: Partial<NodeState["epochs"]>): void {
    this.change({ epochs: { ...this.#state.epochs, ...fields } });
  }

  /** Returns the bytes to persist, if a write is due. */
  takeDue(now: Instant): Uint8Array | undefined {
    if (!this.#isUrgent && now < this.#lazyAt) return undefined;
    this.#isUrgent = false;
    this.#lazyAt = Infinity;
    const bytes = encodeNodeState(this.#state);
    invariant(bytes.length > 0, "an encoded state has bytes");
    return bytes;
  }
}
