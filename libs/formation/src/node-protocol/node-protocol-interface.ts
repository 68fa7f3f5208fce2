import type { AgreementKey, Identity, NodeId } from "@cluster-os/identity";
import type {
  EstablishedPayload,
  GenesisPayload,
  JoinKeyDecision,
  RolesDecision,
  RolesPayload,
} from "@cluster-os/admission";
import type {
  Address,
  Datagram,
  Member,
  MembershipConfig,
  MembershipRules,
  MisconductReport,
  NodeDescription,
} from "@cluster-os/membership";
import type { AddressPlan } from "@cluster-os/mesh";
import type { Instant, Rng } from "@cluster-os/std";
import type { FormationConfig } from "../config.ts";
import type { Diagnostic } from "../diagnostic.ts";
import type { JoiningNode } from "../effect.ts";
import type { Discovery, RevocationDecision } from "../formation-interface.ts";
import type { OwnClusterReport } from "../merge/report-exchange.ts";
import type { FormationRules } from "../rules.ts";
import type { Epoch } from "../state.ts";

/**
 * The app's part of the node description. The protocol adds the keys and the lifecycle before it gossips it.
 * The app defines the values of `kubernetes.state`, and "ready" means that Kubernetes works on this node.
 */
export type OwnDescription = Omit<
  NodeDescription,
  | "wireguardKey"
  | "wireguardProof"
  | "nextWireguardKey"
  | "nextWireguardProof"
  | "sealingKey"
  | "ringKeyId"
  | "lifecycle"
> & {
  /** Replaces the key that the protocol was created with. */
  readonly wireguardKey?: Uint8Array;
  /** The key that will replace it soon. */
  readonly nextWireguardKey?: Uint8Array;
  /** Proofs that this node has the two private keys. */
  readonly wireguardProof?: Uint8Array;
  readonly nextWireguardProof?: Uint8Array;
};

export interface NodeProtocolOptions {
  readonly identity: Identity;
  /** Raw 32-byte X25519 public key of this node's WireGuard interface. */
  readonly wireguardKey: Uint8Array;
  readonly sealing: AgreementKey;
  /** The 32-byte join key from the USB or disk image. Without it, this node joins a cluster only with approval. */
  readonly joinKey?: Uint8Array;
  /** How many nodes bootstrap the cluster together. By default, all that are visible once the set is stable. */
  readonly expect?: number;
  /** The only cluster that this node may join. If set, it never bootstraps one. */
  readonly requiredClusterId?: string | undefined;
  readonly description: OwnDescription;
  /** IPv4 CIDRs of this node's networks, which the address plan avoids. */
  readonly lanSubnets: readonly string[];
  /** IPv4 CIDRs of other networks, routes and name servers. The address plan avoids them if it can. */
  readonly routedSubnets?: readonly string[];
  /** The address plan for a cluster that this node bootstraps. It has no effect on joining a cluster. */
  readonly addressPlan?: AddressPlan;
  /** Addresses to try in addition to those discovered on the LAN. */
  readonly seeds?: readonly Address[];
  /** The state from this node's last `persist` effect. Undefined on first boot. */
  readonly state?: Uint8Array;
  readonly rng: Rng;
  /** Returns Unix milliseconds for timestamps in records. No decision depends on it. */
  readonly wallTime: () => number;
  /** Verifies the records that the app publishes under its own keys, like membership's option of the same name. */
  readonly verifyFact?: (key: string, bytes: Uint8Array) => { readonly version: number } | undefined;
  readonly config?: Partial<FormationConfig>;
  readonly membershipConfig?: Partial<MembershipConfig>;
  /** Only tests override these, to verify that a broken rule is detected. */
  readonly rules?: Partial<FormationRules>;
  readonly membershipRules?: Partial<MembershipRules>;
  readonly now: Instant;
}

export type NodeProtocolInput =
  /** The time is `wakeAt` or later. Also the first input after construction. */
  | { readonly kind: "wake" }
  | Datagram
  | { readonly kind: "describe"; readonly description: OwnDescription }
  | {
      readonly kind: "lan-subnets";
      readonly lanSubnets: readonly string[];
      readonly routedSubnets?: readonly string[];
    }
  /** On a server: a node was allocated this index in the Kubernetes API, where creation is atomic. */
  | { readonly kind: "admit"; readonly nodeId: NodeId; readonly index: number }
  /** On a server: the Kubernetes API has stored a node's revocation. */
  | ({ readonly kind: "revoke" } & RevocationDecision)
  /** On a server: creates a gossip key for all current members. Ignored while a rotation is in progress. */
  | { readonly kind: "rotate-ring-key" }
  /** The authority key's seed from the cluster's Secret, on a server that was promoted after genesis. */
  | { readonly kind: "authority"; readonly seed: Uint8Array }
  /** This node is no longer a server, and deletes the authority key's seed. */
  | { readonly kind: "forget-authority" }
  /** On a server: etcd has stored a new set of control-plane servers. */
  | ({ readonly kind: "roles" } & RolesDecision)
  /** On a server: etcd has stored the join key for new USB images. */
  | ({ readonly kind: "join-key" } & JoinKeyDecision)
  /** On the leading server: this cluster's status, for other visible clusters with the same join key. */
  | { readonly kind: "standing"; readonly standing: OwnClusterReport }
  /** On a server: etcd has stored that this cluster merged into another. */
  | { readonly kind: "dissolve"; readonly into: string; readonly wasUnused?: boolean }
  /**
   * Deletes the state of a cluster that merged into another, after this node has stopped all work for it. This instance does
   * nothing afterwards. A new one that is created from the persisted state joins another cluster.
   */
  | { readonly kind: "forget-cluster" }
  /** On an initial server: this node's etcd is a voter of the cluster that was initialized in this epoch. */
  | { readonly kind: "joined"; readonly epoch: number }
  | { readonly kind: "send-message"; readonly to: NodeId; readonly topic: string; readonly body: Uint8Array }
  | { readonly kind: "publish-fact"; readonly key: string; readonly bytes: Uint8Array }
  | { readonly kind: "leave" };

export type NodeProtocolEffect =
  /**
   * Replaces the stored state. It must be on disk before any later effect is executed. It contains secrets,
   * so use mode 0600.
   */
  | { readonly kind: "persist"; readonly state: Uint8Array }
  /** `byStream` forces TCP even for a small message. */
  | { readonly kind: "send"; readonly to: Address; readonly bytes: Uint8Array; readonly byStream?: true }
  | { readonly kind: "multicast"; readonly bytes: Uint8Array }
  /** This node is a member. Emitted once per process, including after a restart. */
  | {
      readonly kind: "admitted";
      readonly clusterId: string;
      readonly genesis: GenesisPayload;
      readonly index: number;
      readonly isFounder: boolean;
    }
  /** On a server: a node requests to join. Respond with an `admit` input immediately, later or never. */
  | { readonly kind: "application"; readonly applicant: JoiningNode }
  /**
   * On an initial server: `initialiser` must initialize Kubernetes in `epoch`. Wipe anything from a lower
   * epoch. Emitted again after a restart, until the cluster is established.
   */
  | { readonly kind: "epoch"; readonly epoch: number; readonly initialiser: NodeId }
  /** A majority of the servers joined in this epoch, which makes it final. Emitted again after a restart. */
  | { readonly kind: "established"; readonly established: EstablishedPayload }
  /** This node received a gossip key, or encrypts with a different one. */
  | { readonly kind: "ring-key"; readonly ringKey: RingKeyStatus }
  | { readonly kind: "member-changed"; readonly member: Member; readonly previous?: Member["status"] }
  | {
      readonly kind: "fact-learned";
      readonly key: string;
      readonly bytes: Uint8Array;
      readonly version: number;
    }
  | MisconductReport
  | { readonly kind: "message"; readonly from: NodeId; readonly topic: string; readonly body: Uint8Array }
  | { readonly kind: "diagnostic"; readonly diagnostic: Diagnostic };

/** The state of the gossip keys, by ID. */
export interface RingKeyStatus {
  /** The newest key that the authority announced. */
  readonly newest: number;
  /** `staged` while the key is being distributed, and `active` once members encrypt with it. */
  readonly stage: "staged" | "active";
  /** The newest key that this node has. */
  readonly held: number;
  /** The key with which this node encrypts. */
  readonly sealing: number;
  /** When the newest key was created, in Unix milliseconds. Undefined for the initial key. */
  readonly madeAt?: number;
}

/** The stages of a node's lifecycle. */
export type Lifecycle = "init" | "join" | "converge" | "serve" | "reconfigure";

/** The substages of the lifecycle stage "join". */
export type JoinStage = "searching" | "founding" | "applying" | "pending";

export interface NodeProtocolStatus {
  readonly nodeId: NodeId;
  readonly lifecycle: Lifecycle;
  /** Only while the lifecycle is "join". */
  readonly stage?: JoinStage;
  /** The recently seen non-members with the same join key, including this node. */
  readonly candidateCount: number;
  readonly discovery: Discovery;
  readonly expect?: number;
  readonly clusterId?: string;
  readonly index?: number;
  readonly isFounder: boolean;
  /** Whether this node was permanently removed. It must stop all work for the cluster. */
  readonly isRevoked: boolean;
  /** Whether this node should run the control plane. */
  readonly isServer: boolean;
  readonly hasAuthorityKey: boolean;
  readonly epoch?: Epoch;
  readonly established?: EstablishedPayload;
  /** The control-plane servers, if they changed after genesis. */
  readonly roles?: RolesPayload;
  /** Set once this node is a member. */
  readonly ringKey?: RingKeyStatus;
  /** The active conditions to report to the administrator. */
  readonly diagnostics: readonly Diagnostic[];
}
