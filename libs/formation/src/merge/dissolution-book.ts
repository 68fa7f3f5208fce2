import { openDissolution, type DissolutionPayload } from "@cluster-os/admission";
import type { Instant } from "@cluster-os/std";
import type { NodeStore } from "../state.ts";

export interface KnownDissolution extends DissolutionPayload {
  /** As it is signed. */
  readonly bytes: Uint8Array;
}

/** A member that makes up clusters fills nobody's disk. */
const MOST_OTHERS = 16;

/** The clusters that dissolved, as far as this node knows: its own, one it was in before, or one whose members came here. */
export class DissolutionBook {
  readonly #store: NodeStore;
  readonly #known: Map<string, KnownDissolution>;

  constructor(store: NodeStore) {
    this.#store = store;
    this.#known = new Map(
      store.state.dissolutions.map((bytes) => {
        const said = openDissolution(bytes);
        return [said.clusterId, { ...said, bytes }];
      }),
    );
  }

  get all(): readonly KnownDissolution[] {
    return [...this.#known.values()];
  }

  of(clusterId: string): KnownDissolution | undefined {
    return this.#known.get(clusterId);
  }

  /**
   * Takes it to heart that this cluster dissolved, on disk by `persistBy`; false if the record says so of another one, or others are too
   * many. Throws if it is not that cluster's own word.
   */
  learn(
    clusterId: string,
    bytes: Uint8Array,
    { isOwn, persistBy }: { isOwn: boolean; persistBy: Instant },
  ): boolean {
    if (this.#known.has(clusterId)) return true;
    const said = openDissolution(bytes);
    if (said.clusterId !== clusterId || (!isOwn && this.#known.size >= MOST_OTHERS)) return false;
    this.#known.set(clusterId, { ...said, bytes });
    this.#store.changeLazily({ dissolutions: this.all.map((known) => known.bytes) }, persistBy);
    return true;
  }
}
