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
  /** The last call. Calls must not overlap, because they use the same temporary files. */
  #previous: Promise<unknown> = Promise.resolve();

  constructor(options: SnapshotsOptions) {
    this.#options = options;
  }

  async round(signal: AbortSignal): Promise<void> {
    const { leads, key, intervalMs } = this.#options;
    const secret = key();
    if (leads() && secret) await this.#enqueue(() => this.#takeIfDue(secret, intervalMs(), signal));
  }

  /** Takes and replicates a snapshot, whatever the schedule says. */
  async take(signal: AbortSignal): Promise<void> {
    const secret = this.#options.key();
    if (!secret) throw new Error("only a server can take a snapshot");
    await this.#enqueue(() => this.#takeIfDue(secret, 0, signal));
  }

  #enqueue(task: () => Promise<void>): Promise<void> {
    const result = this.#previous.then(task);
    this.#previous = result.catch(() => undefined);
    return result;
  }

  async #takeIfDue(secret: Uint8Array, intervalMs: number, signal: AbortSignal): Promise<void> {
    const { store, save, clock } = this.#options;
    const now = clock.wallTime();
    if (isSnapshotDue(await store.list(), { now, intervalMs })) {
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
