import { openDissolution, type DissolutionPayload } from "@cluster-os/admission";
import type { Instant } from "@cluster-os/std";
import type { NodeStore } from "../state.ts";

export interface KnownDissolution extends DissolutionPayload {
  /** The signed record. */
  readonly bytes: Uint8Array;
}

/** Keeps a member that invents clusters from filling the disk. */
const MAX_OTHERS = 16;

/** The clusters known to have merged into another: this node's own, its former ones, and those whose members joined this cluster. */
export class DissolutionStore {
  readonly #store: NodeStore;
  readonly #known: Map<string, KnownDissolution>;

  constructor(store: NodeStore) {
    this.#store = store;
    this.#known = new Map(
      store.state.dissolutions.map((bytes) => {
        const payload = openDissolution(bytes);
        return [payload.clusterId, { ...payload, bytes }];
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
   * Records a dissolution, to be stored by `persistBy`. Returns false if the record is about another cluster,
   * or if too many others are known. Throws if that cluster did not issue the record.
   */
  learn(
    clusterId: string,
    bytes: Uint8Array,
    { isOwn, persistBy }: { isOwn: boolean; persistBy: Instant },
  ): boolean {
    if (this.#known.has(clusterId)) return true;
    const payload = openDissolution(bytes);
    if (payload.clusterId !== clusterId || (!isOwn && this.#known.size >= MAX_OTHERS)) return false;
    this.#known.set(clusterId, { ...payload, bytes });
    this.#store.changeLazily({ dissolutions: this.all.map((known) => known.bytes) }, persistBy);
    return true;
  }
}
