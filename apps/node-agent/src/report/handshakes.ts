import type { MeshStatus } from "@cluster-os/api";
import type { Instant } from "@cluster-os/std";
import { SESSION_MS } from "./mesh.ts";

/**
 * Tracks each peer's last handshake on the monotonic clock. WireGuard reports wall clock times, so after a step every handshake
 * would look old, and a healthy node would report that it is cut off.
 */
export class Handshakes {
  #heard: ReadonlyMap<string, { readonly toldMs: number; readonly at: Instant }> = new Map();

  /** Returns the mesh with its handshake times adjusted to the current wall clock, as far as their true age is known. */
  correct(mesh: MeshStatus, now: Instant, wallTimeMs: number): MeshStatus {
    this.#heard = new Map(
      mesh.peers.flatMap(({ name, lastHandshakeMs: toldMs }) => {
        const before = this.#heard.get(name);
        // A recreated interface has no record of earlier handshakes.
        if (toldMs === undefined) return before ? [[name, before]] : [];
        if (before?.toldMs === toldMs) return [[name, before]];
        // A handshake that is new since the last poll is no older than that poll. For the first one, only the wall clock gives its
        // age.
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
    // Keeps WireGuard's value, so that the status does not change, unless it is in the future or has only just passed.
    if (wallTimeMs - heard.toldMs >= SESSION_MS) return peer;
    const { lastHandshakeMs: _, ...unknown } = peer;
    return unknown;
  }
}
