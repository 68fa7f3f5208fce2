import type { NodeId } from "@cluster-os/identity";
import { MAX_PENDING } from "./applicants.ts";

export interface Doorkeeper {
  /** Whether whoever holds the join key is let in unattended. */
  readonly isOpen: boolean;
  readonly admit: (nodeId: NodeId) => Promise<void>;
  /** Has a person decide. */
  readonly ask: (nodeId: NodeId) => void;
}

/** Who asked to be let in since the last round: what becomes of them is decided by the settings as they are then. */
export class Applications {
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

  /** Whoever could not be admitted is in the next round again. */
  async decide({ isOpen, admit, ask }: Doorkeeper): Promise<void> {
    for (const nodeId of this.#withKey) {
      if (isOpen) await admit(nodeId);
      else ask(nodeId);
      this.#withKey.delete(nodeId);
    }
    for (const nodeId of this.#withoutKey) ask(nodeId);
    this.#withoutKey.clear();
  }
}
