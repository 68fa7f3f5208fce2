import type { ReplicaId } from "./manifest.ts";

/** Receives a message from another replica. */
export type MessageListener = (from: ReplicaId, bytes: Uint8Array) => void;

/**
 * Connects replicas. Messages can be lost or delayed but not altered, and `from` is authenticated. Messages from one node to
 * another arrive in order as long as none is lost.
 */
export interface Transport {
  /** Sends a message without blocking or throwing. A message that cannot be sent is dropped. */
  send(to: ReplicaId, bytes: Uint8Array): void;
  /** Adds a listener. Every listener receives all messages and filters them by directory name. */
  listen(listener: MessageListener): Disposable;
}

/** Connects replicas within one process. */
export class MemoryNetwork {
  readonly #listeners = new Map<ReplicaId, Set<MessageListener>>();
  /** Replicas that are partitioned from all others. */
  readonly away = new Set<ReplicaId>();

  join(self: ReplicaId): Transport {
    const own = new Set<MessageListener>();
    this.#listeners.set(self, own);
    return {
      send: (to, bytes) => {
        if (this.away.has(self)) return;
        queueMicrotask(() => this.#deliver(self, to, Uint8Array.from(bytes)));
      },
      listen: (listener) => {
        own.add(listener);
        return { [Symbol.dispose]: () => void own.delete(listener) };
      },
    };
  }

  #deliver(from: ReplicaId, to: ReplicaId, bytes: Uint8Array): void {
    if (this.away.has(to)) return;
    for (const listener of this.#listeners.get(to) ?? []) listener(from, bytes);
  }
}
