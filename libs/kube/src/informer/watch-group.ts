import type { KubeClient } from "../client/client.ts";

export interface WatchGroupMember {
  /** Ends the member's open watch, if it has one. The member then resumes on a new connection. */
  readonly restart: () => void;
}

const groups = new WeakMap<KubeClient, WatchGroup>();

/**
 * The informers of one client, which share a liveness probe. The end of a watch is the only thing that a live API server is
 * sure to send for a quiet resource. So one informer, the probe, renews its watch often, and all others can keep theirs for
 * minutes. If the probe times out, they all reconnect.
 */
export class WatchGroup {
  readonly #members = new Set<WatchGroupMember>();
  #probe: WatchGroupMember | undefined;

  static of(client: KubeClient): WatchGroup {
    const group = groups.get(client) ?? new WatchGroup();
    groups.set(client, group);
    return group;
  }

  /** Call it before each watch. Returns whether `member` is the probe. */
  join(member: WatchGroupMember): boolean {
    this.#members.add(member);
    this.#probe ??= member;
    return this.#probe === member;
  }

  /** Call it when `member` has failed or stopped. If it was the probe, another member restarts its watch and takes over. */
  leave(member: WatchGroupMember, { hasTimedOut }: { readonly hasTimedOut: boolean }): void {
    this.#members.delete(member);
    if (this.#probe !== member) return;
    const others = [...this.#members];
    this.#probe = others[0];
    for (const other of hasTimedOut ? others : others.slice(0, 1)) other.restart();
  }
}
