import type { MeshStatus } from "@cluster-os/api";
import type { Instant } from "@cluster-os/std";
import { SESSION_MS } from "./mesh.ts";

/**
 * Tracks each peer's last handshake on the monotonic clock. WireGuard reports wall clock times, so after a step every handshake
 * would look old, and a healthy node would report that it is cut off.
 */
export class Handshakes {
  #handshakes: ReadonlyMap<string, { readonly reportedMs: number; readonly at: Instant }> = new Map();

  /** Returns the mesh with its handshake times adjusted to the current wall clock, as far as their true age is known. */
  correct(mesh: MeshStatus, now: Instant, wallTimeMs: number): MeshStatus {
    this.#handshakes = new Map(
      mesh.peers.flatMap(({ name, lastHandshakeMs: reportedMs }) => {
        const before = this.#handshakes.get(name);
        // A recreated interface has no record of earlier handshakes.
        if (reportedMs === undefined) return before ? [[name, before]] : [];
        if (before?.reportedMs === reportedMs) return [[name, before]];
        // A handshake that is new since the last poll is no older than that poll. For the first one, only the wall clock gives its
        // age.
        const at = before ? now : now - Math.max(0, wallTimeMs - reportedMs);
        return [[name, { reportedMs, at }]];
      }),
    );
    return { ...mesh, peers: mesh.peers.map((peer) => this.#corrected(peer, now, wallTimeMs)) };
  }

  #corrected(
    peer: MeshStatus["peers"][number],
    now: Instant,
    wallTimeMs: number,
  ): MeshStatus["peers"][number] {
    const handshake = this.#handshakes.get(peer.name);
    if (!handshake) return peer;
    if (now - handshake.at < SESSION_MS) return { ...peer, lastHandshakeMs: wallTimeMs };
    // Keeps WireGuard's value, so that the status does not change, unless it is in the future or has only just passed.
    if (wallTimeMs - handshake.reportedMs >= SESSION_MS) return peer;
    const { lastHandshakeMs: _, ...unknown } = peer;
    return unknown;
  }
}
