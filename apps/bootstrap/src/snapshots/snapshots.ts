import type { NodeId } from "@cluster-os/identity";
import { describeError, type Clock, type Logger } from "@cluster-os/std";
import { chooseHolders, isSnapshotDue, type Holder } from "./plan.ts";
import type { SnapshotStore } from "./store.ts";

export interface SnapshotsOptions {
  readonly store: Pick<SnapshotStore, "list" | "take" | "prune" | "path">;
  /** Whether this node is the ready server that holds the control Lease. */
  readonly leads: () => boolean;
  /** Undefined without the authority key. */
  readonly key: () => Uint8Array | undefined;
  /** Returns the current snapshot interval. */
  readonly intervalMs: () => number;
  /** Writes an etcd snapshot to a path. */
  readonly save: (path: string, signal: AbortSignal) => Promise<void>;
  /** The other live nodes. */
  readonly others: () => readonly (Holder & { readonly nodeId: NodeId; readonly address: string })[];
  readonly send: (
    to: { readonly nodeId: NodeId; readonly address: string },
    replica: { readonly name: string; readonly path: string },
    signal: AbortSignal,
  ) => Promise<void>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Takes periodic etcd snapshots, and replicates the newest one to two other nodes. */
export class Snapshots {
  readonly #options: SnapshotsOptions;
  /** The replicas that this process has delivered. */
  readonly #replicated = new Set<string>();

  constructor(options: SnapshotsOptions) {
    this.#options = options;
  }

  async round(signal: AbortSignal): Promise<void> {
    const { store, leads, key, intervalMs, save, clock } = this.#options;
    const secret = key();
    if (!leads() || !secret) return;
    const now = clock.wallTime();
    if (isSnapshotDue(await store.list(), { now, intervalMs: intervalMs() })) {
      await store.take(now, secret, (path) => save(path, signal));
      await store.prune(now);
    }
    const [newest] = await store.list();
    if (newest) await this.#replicate(newest.name, signal);
  }

  async #replicate(name: string, signal: AbortSignal): Promise<void> {
    const { store, others, send, logger } = this.#options;
    for (const holder of chooseHolders(others())) {
      const replica = `${name} ${holder.nodeId}`;
      if (this.#replicated.has(replica)) continue;
      try {
        await send(holder, { name, path: store.path(name) }, signal);
        this.#replicated.add(replica);
      } catch (error) {
        signal.throwIfAborted();
        logger.warn("could not copy a snapshot to another node; trying again", {
          name,
          error: describeError(error),
        });
      }
    }
  }
}
