import {
  openRoles,
  signRoles,
  type Authority,
  type RolesPayload,
  type RolesDecision,
} from "@cluster-os/admission";
import { signingKeyFromSeed } from "@cluster-os/identity";
import type { NodeStore } from "../state.ts";

/** The key under which the record is gossiped. */
export const ROLES_KEY = "roles";

/** Stores the newest record of the control-plane servers. There is none until the first change after genesis. */
export class RolesStore {
  readonly #authority: Authority;
  readonly #store: NodeStore;
  #current: RolesPayload | undefined;

  constructor(authority: Authority, store: NodeStore) {
    this.#authority = authority;
    this.#store = store;
    const { roles } = store.state;
    if (roles) this.#current = openRoles(roles, authority).payload;
  }

  get current(): RolesPayload | undefined {
    return this.#current;
  }

  /** Stores a record if it is newer, before any effect follows from it. Returns its epoch. */
  learn(bytes: Uint8Array): number {
    const { payload } = openRoles(bytes, this.#authority);
    if (payload.epoch > (this.#current?.epoch ?? 0)) {
      this.#store.change({ roles: bytes });
      this.#current = payload;
    }
    return payload.epoch;
  }

  /** On a server: signs a decision from etcd. Returns undefined if it is not new, or without the authority key. */
  sign(decision: RolesDecision): Uint8Array | undefined {
    const seed = this.#store.state.authoritySeed;
    if (!seed || decision.epoch <= (this.#current?.epoch ?? 0)) return undefined;
    const { epoch, servers, decidedAt } = decision;
    const { clusterId } = this.#authority;
    return signRoles({ clusterId, epoch, servers: [...servers], decidedAt }, signingKeyFromSeed(seed));
  }
}
