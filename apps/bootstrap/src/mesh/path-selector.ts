import {
  parseEndpoint,
  WireGuardError,
  type PeerState,
  type Ping,
  type WireGuardDevice,
} from "@cluster-os/mesh";
import { CHANGE_FIELD, toHex, type Clock, type Instant, type Logger } from "@cluster-os/std";
import type { UnderlayLink } from "../host/inventory.ts";
import { costOf, hostOf, pathsTo, type AnnouncedLinks, type Path } from "./path-choice.ts";

/** A better path must respond in this many consecutive passes, so that a flapping link is not used. */
const STABLE_ROUNDS = 3;
/** Packets in flight on the old path can make WireGuard roam back, so a move is repeated this often before a pause. */
const QUICK_MOVES = 10;
/** The pause before a path that did not respond is tried again. It doubles up to the longest. */
const RETRY_MS = 2_000;
const LONGEST_RETRY_MS = 60_000;
const MAX_PEERS_PER_ROUND = 16;
/** Up to five packets. ping exits at the first reply. */
const PROBE = ["-n", "-q", "-c", "1", "-i", "0.2", "-w", "1"];

export interface PathPeer {
  readonly name: string;
  readonly wireguardKey: Uint8Array;
  readonly meshAddress: string;
  readonly port: number;
  /** Where gossip reaches it. */
  readonly endpoint: string | undefined;
  readonly links: AnnouncedLinks | undefined;
}

export interface PathSelectorOptions {
  readonly device: Pick<WireGuardDevice, "get" | "configure">;
  readonly interfaceName: string;
  readonly links: () => readonly UnderlayLink[];
  readonly peers: () => readonly PathPeer[];
  readonly ping: Ping;
  /** Sends a packet to each mesh address. */
  readonly nudge: (addresses: readonly string[]) => Promise<void>;
  readonly clock: Pick<Clock, "now">;
  readonly logger: Logger;
}

/** What is known of the paths to one peer. It is reset when the links of either end change. */
interface Progress {
  readonly links: string;
  /** The counters at the last pass. */
  seen?: Pick<PeerState, "rxBytes" | "txBytes">;
  /** Whether the current endpoint must be probed. */
  isInDoubt: boolean;
  checkedAt: Instant;
  retryAt: Instant;
  /** Consecutive checks in which no path responded. */
  failures: number;
  /** Checks in which no better path responded. */
  backoff: number;
  /** The better path that responded last, and in how many consecutive passes. */
  streak?: { readonly endpoint: string; readonly rounds: number } | undefined;
  moves: number;
  movedAt: Instant;
}

interface Watched {
  readonly peer: PathPeer;
  readonly current: string;
  readonly paths: readonly Path[];
  readonly better: readonly Path[];
  readonly progress: Progress;
}

/**
 * Moves each WireGuard peer to the working path with the fewest WiFi hops, and off a path that stopped working. WireGuard
 * follows the source of the last packet, so the other end follows a move, even if it runs an older version. Between
 * nodes without WiFi it does nothing.
 */
export class PathSelector {
  readonly #options: PathSelectorOptions;
  #progress = new Map<string, Progress>();

  constructor(options: PathSelectorOptions) {
    this.#options = options;
  }

  async round(signal: AbortSignal): Promise<void> {
    const { links, peers, clock } = this.#options;
    const own = links();
    const hasWifi = own.some(({ isWireless }) => isWireless);
    const relevant = peers().filter((peer) => hasWifi || peer.links !== undefined);
    const states = relevant.length === 0 ? [] : await this.#readPeers();
    const byKey = new Map(states.map((state) => [toHex(state.publicKey), state]));
    const watched = relevant.flatMap((peer) => {
      const state = byKey.get(toHex(peer.wireguardKey));
      if (state?.endpoint === undefined) return [];
      const current = parseEndpoint(state.endpoint) ?? state.endpoint;
      const paths = pathsTo(own, peer, [current, ...(peer.endpoint === undefined ? [] : [peer.endpoint])]);
      const progress = this.#follow(peer, own, state);
      // Between two nodes on WiFi alone, there is nothing to choose.
      if (paths.some(({ endpoint }) => endpoint === current) && paths.every(({ cost }) => cost === 2))
        progress.isInDoubt = false;
      const better = paths.filter(({ cost }) => cost < costOf(current, own, peer.links));
      return [{ peer, current, paths, better, progress }];
    });
    this.#progress = new Map(watched.map(({ peer, progress }) => [peer.name, progress]));
    const due = watched
      .filter(
        ({ progress, better }) =>
          (progress.isInDoubt && progress.failures === 0) ||
          ((progress.isInDoubt || better.length > 0) && clock.now() >= progress.retryAt),
      )
      .sort((left, right) => left.progress.checkedAt - right.progress.checkedAt)
      .slice(0, MAX_PEERS_PER_ROUND);
    await Promise.all(due.map((one) => this.#check(one, signal)));
  }

  /** The mesh controller creates the interface, and reports it if that fails. */
  async #readPeers(): Promise<readonly PeerState[]> {
    const { device, interfaceName } = this.#options;
    try {
      return (await device.get(interfaceName)).peers;
    } catch (error) {
      if (error instanceof WireGuardError) return [];
      throw error;
    }
  }

  /** An endpoint is in doubt after a change of links, and when packets are sent to it and none come back. */
  #follow(peer: PathPeer, own: readonly UnderlayLink[], { rxBytes, txBytes }: PeerState): Progress {
    const links = JSON.stringify([own, peer.links]);
    const known = this.#progress.get(peer.name);
    const progress: Progress =
      known?.links === links
        ? known
        : { links, isInDoubt: true, checkedAt: 0, retryAt: 0, failures: 0, backoff: 0, moves: 0, movedAt: 0 };
    if (progress.seen?.rxBytes === rxBytes) progress.isInDoubt ||= progress.seen.txBytes !== txBytes;
    else if (progress.seen) Object.assign(progress, { isInDoubt: false, failures: 0 });
    progress.seen = { rxBytes, txBytes };
    return progress;
  }

  async #check({ peer, current, paths, better, progress }: Watched, signal: AbortSignal): Promise<void> {
    const now = this.#options.clock.now();
    progress.checkedAt = now;
    if (progress.isInDoubt && !(await this.#responds(current, signal))) {
      const other = await this.#firstWorking(
        paths.filter(({ endpoint }) => endpoint !== current),
        signal,
      );
      progress.streak = undefined;
      if (other) return this.#move(peer, other, "the endpoint is not responding");
      progress.failures += 1;
      progress.retryAt = now + retryMs(progress.failures);
      return;
    }
    progress.isInDoubt = false;
    progress.failures = 0;
    if (better.length === 0 || now < progress.retryAt) return;
    const path = await this.#firstWorking(better, signal);
    if (this.#isStable(progress, path, now) && path)
      await this.#move(peer, path, "a wired connection is available");
  }

  /** Records the result of probing the better paths, and returns whether to move now. */
  #isStable(progress: Progress, path: Path | undefined, now: Instant): boolean {
    if (!path) {
      progress.streak = undefined;
      progress.backoff += 1;
      progress.retryAt = now + retryMs(progress.backoff);
      return false;
    }
    const rounds = progress.streak?.endpoint === path.endpoint ? progress.streak.rounds + 1 : 1;
    progress.streak = { endpoint: path.endpoint, rounds };
    if (rounds < STABLE_ROUNDS) return false;
    progress.moves = now - progress.movedAt > 2 * LONGEST_RETRY_MS ? 1 : progress.moves + 1;
    progress.movedAt = now;
    if (progress.moves >= QUICK_MOVES) progress.retryAt = now + LONGEST_RETRY_MS;
    return true;
  }

  async #firstWorking(paths: readonly Path[], signal: AbortSignal): Promise<Path | undefined> {
    const results = await Promise.all(paths.map(({ endpoint }) => this.#responds(endpoint, signal)));
    return signal.aborted ? undefined : paths[results.indexOf(true)];
  }

  #responds(endpoint: string, signal: AbortSignal): Promise<boolean> {
    return this.#options.ping([...PROBE, hostOf(endpoint)], signal);
  }

  async #move(peer: PathPeer, { endpoint }: Path, reason: string): Promise<void> {
    const { device, interfaceName, nudge, logger } = this.#options;
    await device.configure(interfaceName, {
      peers: [{ kind: "set-peer", publicKey: peer.wireguardKey, endpoint }],
    });
    logger.info("mesh path changed", { [CHANGE_FIELD]: "mesh", node: peer.name, endpoint, reason });
    await nudge([peer.meshAddress]);
  }
}

function retryMs(failures: number): number {
  return Math.min(LONGEST_RETRY_MS, RETRY_MS * 2 ** (failures - 1));
}
