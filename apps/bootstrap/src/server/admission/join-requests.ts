import type { NodeId } from "@cluster-os/identity";
import { MAX_PENDING } from "./pending-nodes.ts";

export interface JoinRequestHandler {
  /** Whether hosts with the join key are admitted without approval. */
  readonly isOpen: boolean;
  readonly admit: (nodeId: NodeId) => Promise<void>;
  /** Refers the request to an administrator. */
  readonly requestApproval: (nodeId: NodeId) => void;
}

/** The join requests since the last reconcile pass. The next pass decides on them, with the settings that are current then. */
export class JoinRequests {
  readonly #withKey = new Set<NodeId>();
  readonly #withoutKey = new Set<NodeId>();

  add(nodeId: NodeId, hasJoinKey: boolean): void {
    if (hasJoinKey) this.#withKey.add(nodeId);
    else if (this.#withoutKey.size < MAX_PENDING) this.#withoutKey.add(nodeId);
  }

  /** Whether the next {@link decide} depends on the admission mode. */
  get hasKeyHolders(): boolean {
    return this.#withKey.size > 0;
  }

  /** Admits each request or refers it for approval. A request whose admission fails stays queued for the next pass. */
  async decide({ isOpen, admit, requestApproval }: JoinRequestHandler): Promise<void> {
    for (const nodeId of this.#withKey) {
      if (isOpen) await admit(nodeId);
      else requestApproval(nodeId);
      this.#withKey.delete(nodeId);
    }
    for (const nodeId of this.#withoutKey) requestApproval(nodeId);
    this.#withoutKey.clear();
  }
}
