import { durationSeconds } from "@cluster-os/api";
import type { NodeId } from "@cluster-os/identity";
import type { Distribution } from "@cluster-os/kubernetes";
import type { MemberStatus } from "@cluster-os/membership";
import type { Clock, Logger, Rng, Timeouts } from "@cluster-os/std";
import type { ClusterSettings } from "../cluster-settings.ts";
import type { Holder } from "../files/fetching.ts";
import type { PeerApiClient } from "../peer-api/client.ts";
import type { PeerHandler } from "../peer-api/protocol.ts";
import type { ControlPlane } from "../server/control-plane.ts";
import type { Trust } from "../server/admission/admission-service.ts";
import type { View } from "../view.ts";
import { sendSnapshot, SNAPSHOT_TOPIC, snapshotReceiver } from "./replication.ts";
import { fetchSnapshot, listSnapshots, snapshotSource } from "./fetching.ts";
import { SnapshotAssembler } from "./assembler.ts";
import { snapshotKey, verifyFile } from "./encrypted-file.ts";
import { Snapshots } from "./snapshots.ts";
import { SnapshotStore } from "./store.ts";

export interface SnapshotManagerOptions {
  readonly self: NodeId;
  readonly directory: string;
  readonly timeouts: Timeouts;
  readonly clusterSettings: Pick<ClusterSettings, "current">;
  readonly view: Pick<View, "members" | "isServer">;
  readonly distribution: Pick<Distribution, "snapshot">;
  readonly controlPlane: () => Pick<ControlPlane, "leads">;
  readonly trust: Pick<Trust, "authoritySeed" | "genesis">;
  readonly peers: Pick<PeerApiClient, "request">;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
}

/** The snapshots that another node stores. `holder` is that node's name. */
export interface RemoteSnapshots {
  readonly holder: string;
  readonly names: readonly string[];
}

/** The timeout for fetching one chunk of a snapshot from another node. */
const CHUNK_TIMEOUT_MS = 10_000;

/** Manages the snapshots on this node: it takes them, stores replicas for other nodes, and decrypts them for a restore. */
export class SnapshotManager {
  readonly store: SnapshotStore;
  /** The peer API handlers, by topic. They receive replicas from servers, and serve the servers' list and read requests. */
  readonly handlers: Readonly<Record<string, PeerHandler>>;
  readonly #options: SnapshotManagerOptions;
  readonly #snapshots: Snapshots;

  constructor(options: SnapshotManagerOptions) {
    const { self, directory, clusterSettings, view, distribution, controlPlane, peers, clock, rng, logger } =
      options;
    this.#options = options;
    const store = new SnapshotStore(directory, rng, logger);
    this.store = store;
    const isServer = (nodeId: NodeId): boolean => view.isServer(nodeId);
    const receive = snapshotReceiver({
      pieces: new SnapshotAssembler((name) => store.path(name)),
      isServer,
      onReceived: async (name) => {
        logger.info("received a snapshot copy", { name });
        await store.prune(clock.wallTime());
      },
    });
    this.handlers = { [SNAPSHOT_TOPIC]: receive, ...snapshotSource({ store, isServer }) };
    this.#snapshots = new Snapshots({
      store,
      leads: () => controlPlane().leads,
      key: () => this.key,
      intervalMs: () => (durationSeconds(clusterSettings.current.snapshotInterval) ?? 0) * 1000,
      save: (path, signal) => distribution.snapshot(path, signal),
      others: () => livePeers(view, self),
      send: ({ nodeId, address }, replica, signal) =>
        sendSnapshot({ peers, to: nodeId, address, ...replica, signal }),
      clock,
      logger,
    });
  }

  /** The snapshots' encryption key; undefined on a node that is not a server. */
  get key(): Uint8Array | undefined {
    const { trust } = this.#options;
    const [seed, genesis] = [trust.authoritySeed(), trust.genesis()];
    return seed && genesis && snapshotKey(seed, genesis.clusterId);
  }

  round(signal: AbortSignal): Promise<void> {
    return this.#snapshots.round(signal);
  }

  take(signal: AbortSignal): Promise<void> {
    return this.#snapshots.take(signal);
  }

  /** Lists the snapshots of the other live nodes. A node that does not respond in time is listed with none. */
  async listRemote(signal: AbortSignal): Promise<readonly RemoteSnapshots[]> {
    const { peers } = this.#options;
    const listings = this.#others().map(async (holder) => ({
      holder: holder.name,
      names: await listSnapshots(peers, holder, signal).catch((): readonly string[] => []),
    }));
    return Promise.all(listings);
  }

  /**
   * Decrypts a snapshot and returns its path, which is valid until the next call. A snapshot that is not stored locally is
   * fetched from the first of `holders` that has an intact replica.
   */
  async open(name: string, holders: readonly string[] = []): Promise<string> {
    const { key, store } = this;
    if (!key) throw new Error("only a server can decrypt a snapshot");
    const isLocal = (await store.list()).some((one) => one.name === name);
    if (!isLocal) await this.#fetch(name, holders, key);
    return store.open(name, key);
  }

  async #fetch(name: string, holders: readonly string[], key: Uint8Array): Promise<void> {
    const { peers, timeouts, logger } = this.#options;
    const path = this.store.path(name);
    await fetchSnapshot({
      peers,
      name,
      path,
      holders: this.#others().filter((other) => holders.includes(other.name)),
      verify: (tempPath) => verifyFile(tempPath, key),
      signal: () => timeouts.signal(CHUNK_TIMEOUT_MS),
    });
    logger.info("fetched a snapshot", { name });
  }

  #others(): readonly Holder[] {
    const { view, self } = this.#options;
    // A suspect member may still be alive.
    return livePeers(view, self, ["alive", "suspect"]);
  }
}

function livePeers(
  view: SnapshotManagerOptions["view"],
  self: NodeId,
  statuses: readonly MemberStatus[] = ["alive"],
) {
  return view
    .members()
    .filter(({ member }) => statuses.includes(member.status) && member.nodeId !== self)
    .map(({ member: { nodeId, name }, index, meshAddress }) => ({
      nodeId,
      name,
      index,
      address: meshAddress,
      isServer: view.isServer(nodeId),
    }));
}
