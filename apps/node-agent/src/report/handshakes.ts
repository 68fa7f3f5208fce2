import type { MeshStatus } from "@cluster-os/api";
import type { Instant } from "@cluster-os/std";
import { SESSION_MS } from "./mesh.ts";

/**
 * When each peer was last heard, by a clock that nobody sets. WireGuard tells it by the wall clock; after that was set, every
 * handshake looks as old as the step, and a machine among well peers would call itself cut off.
 */
export class Handshakes {
  #heard: ReadonlyMap<string, { readonly toldMs: number; readonly at: Instant }> = new Map();

  /** The mesh with handshakes that are as old by the wall clock of now as they are in truth, as far as that was seen. */
  correct(mesh: MeshStatus, now: Instant, wallTimeMs: number): MeshStatus {
    this.#heard = new Map(
      mesh.peers.flatMap(({ name, lastHandshakeMs: toldMs }) => {
        const before = this.#heard.get(name);
        // An interface that was made anew knows nothing of the handshakes of the former one.
        if (toldMs === undefined) return before ? [[name, before]] : [];
        if (before?.toldMs === toldMs) return [[name, before]];
        // One that is new since the last look is no older than that. Of the first one, only the wall clock tells.
        const at = before ? now : now - Math.max(0, wallTimeMs - toldMs);
        return [[name, { toldMs, at }]];
      }),
    );
    return { ...mesh, peers: mesh.peers.map((peer) => this.#corrected(peer, now, wallTimeMs)) };
  }

  #corrected(
    peer: MeshStatus["peers"][number],
    now: Instant,
    wallTimeMs: number,
  ): MeshStatus["peers"][number] {
    const heard = this.#heard.get(peer.name);
    if (!heard) return peer;
    if (now - heard.at < SESSION_MS) return { ...peer, lastHandshakeMs: wallTimeMs };
    // As it was told, so that a report of it stands still; unless that is a time to come, or just now.
    if (wallTimeMs - heard.toldMs >= SESSION_MS) return peer;
    const { lastHandshakeMs: _, ...unknown } = peer;
    return unknown;
  }
}
