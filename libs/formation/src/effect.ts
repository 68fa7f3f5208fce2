import type { EstablishedPayload, Genesis } from "@cluster-os/admission";
import type { NodeId } from "@cluster-os/identity";
import type { Address } from "@cluster-os/membership";
import type { Diagnostic } from "./diagnostic.ts";
import type { FormationTopic } from "./topic.ts";

/** A node that requests to join. Its signature was verified. */
export interface JoiningNode {
  readonly nodeId: NodeId;
  readonly wireguardKey: Uint8Array;
  readonly sealingKey: Uint8Array;
  /** Whether it has the join key and may be admitted automatically. Otherwise an administrator must approve it. */
  readonly hasJoinKey: boolean;
}

/** The effects of formation. Changes to the store must be on disk before any of them is executed. */
export type FormationEffect =
  | { readonly kind: "send"; readonly to: Address; readonly bytes: Uint8Array }
  | { readonly kind: "multicast"; readonly bytes: Uint8Array }
  /** Send a message to a member, through membership. */
  | {
      readonly kind: "send-to-member";
      readonly to: NodeId;
      readonly topic: FormationTopic;
      readonly body: Uint8Array;
    }
  /**
   * This node became a member, or already was one when the process started. `seeds` are addresses of other
   * members.
   */
  | { readonly kind: "admitted"; readonly genesis: Genesis; readonly seeds: readonly Address[] }
  /** Contact a discovered member that membership may not know. */
  | { readonly kind: "meet"; readonly nodeId: NodeId; readonly address: Address }
  /** Gossip a record to all members. */
  | { readonly kind: "publish"; readonly key: string; readonly bytes: Uint8Array }
  /** The gossip keys for encryption or decryption changed. */
  | { readonly kind: "ring-keys" }
  | { readonly kind: "application"; readonly applicant: JoiningNode }
  | { readonly kind: "epoch"; readonly epoch: number; readonly initialiser: NodeId }
  | { readonly kind: "established"; readonly established: EstablishedPayload }
  | { readonly kind: "diagnostic"; readonly diagnostic: Diagnostic };
