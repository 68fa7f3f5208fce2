import type { Instant } from "@cluster-os/std";
import { send, type Context } from "./context.ts";
import { encodeManifest, type ReplicaId } from "./manifest.ts";
import type { Message } from "./message.ts";

/** A request that waits for its promise to reach the disk. */
interface Pending {
  readonly epoch: number;
  readonly from: ReplicaId;
  /** Undefined for this node's own nomination. */
  readonly message: Message | undefined;
}

/** Grants and rejects promises. Each epoch is promised to the first node that claims it. */
export class Promises {
  readonly #context: Context;
  #pending: Pending | undefined;

  constructor(context: Context) {
    this.#context = context;
  }

  get isPending(): boolean {
    return this.#pending !== undefined;
  }

  /**
   * Evaluates the epoch of a leader or candidate, and sends the `refusal` or `wait` if it is rejected. "new" means that the
   * caller must still grant the promise.
   */
  evaluate(from: ReplicaId, epoch: number, now: Instant): "followed" | "new" | "rejected" | "pending" {
    const { localStore, rules, hold } = this.#context;
    const { promised, leader } = localStore;
    const isPromisedToOther = epoch === promised && leader !== from;
    if (isPromisedToOther || rules.isRefused(epoch, promised)) {
      send(this.#context, from, { kind: "refusal", epoch, promised });
      return "rejected";
    }
    if (epoch === promised) return this.#pending?.epoch === epoch ? "pending" : "followed";
    const ms = hold.waitMs(from, now);
    if (ms === 0) return "new";
    hold.contest();
    send(this.#context, from, { kind: "wait", epoch, ms });
    return "rejected";
  }

  /** Grants a promise. It takes effect immediately, but is sent only once it is on disk. */
  grant(pending: Pending): void {
    const { localStore, hold } = this.#context;
    this.#pending = pending;
    hold.startEpoch();
    this.#context.emit(localStore.promise({ epoch: pending.epoch, leader: pending.from }));
  }

  /** Handles a promise reaching the disk. Returns the request that waited for it, unless a later promise has replaced it. */
  persisted(epoch: number): Pending | undefined {
    const pending = this.#pending;
    if (pending?.epoch !== epoch) return undefined;
    this.#pending = undefined;
    return pending;
  }

  /** Sends the promise, with this replica's newest snapshot, which the candidate needs for its choice. */
  sendPromise(to: ReplicaId, epoch: number): void {
    const { lost, newest } = this.#context.localStore;
    const manifest = newest && encodeManifest(newest);
    send(this.#context, to, { kind: "promise", epoch, manifest, lost });
  }
}
