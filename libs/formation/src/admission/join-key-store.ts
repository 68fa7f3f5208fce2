import {
  openJoinKey,
  signJoinKey,
  type Authority,
  type JoinKeyDecision,
  type JoinKeyPayload,
} from "@cluster-os/admission";
import { signingKeyFromSeed } from "@cluster-os/identity";
import type { NodeStore } from "../state.ts";

/** The key under which the record is gossiped. */
export const JOIN_KEY_KEY = "join-key";

/** Stores the newest join key record. There is none until the first rotation. */
export class JoinKeyStore {
  readonly #authority: Authority;
  readonly #store: NodeStore;
  #current: JoinKeyPayload | undefined;

  constructor(authority: Authority, store: NodeStore) {
    this.#authority = authority;
    this.#store = store;
    const { joinKey } = store.state;
    if (joinKey) this.#current = openJoinKey(joinKey, authority).payload;
  }

  get current(): JoinKeyPayload | undefined {
    return this.#current;
  }

  /** Stores a record if it is newer, and returns its sequence number. */
  learn(bytes: Uint8Array): number {
    const { payload } = openJoinKey(bytes, this.#authority);
    if (payload.sequence > (this.#current?.sequence ?? 0)) {
      this.#store.change({ joinKey: bytes });
      this.#current = payload;
    }
    return payload.sequence;
  }

  /** On a server: signs a decision from etcd. Returns undefined if it is not new, or without the authority key. */
  sign(decision: JoinKeyDecision): Uint8Array | undefined {
    const seed = this.#store.state.authoritySeed;
    if (!seed || decision.sequence <= (this.#current?.sequence ?? 0)) return undefined;
    const { sequence, key, retired, createdAt } = decision;
    const { clusterId } = this.#authority;
    return signJoinKey(
      { clusterId, sequence, key, retired: [...retired], createdAt },
      signingKeyFromSeed(seed),
    );
  }
}
