import type { Instant } from "@cluster-os/std";
import { Collector } from "./collector.ts";
import { send, type Context } from "./context.ts";
import { applyDifference } from "./difference.ts";
import { decodeManifest, isEncoded, type Manifest, type ReplicaId } from "./manifest.ts";
import type { Message } from "./message.ts";
import { reaches } from "./position.ts";

type Change = Extract<Message, { kind: "change" }>;
type HoldRequest = Extract<Message, { kind: "hold" }>;

/** Stores the snapshots that the leader offers, and acknowledges each once it is on disk. */
export class Follower {
  readonly #context: Context;
  readonly #collector: Collector;
  /** The latest hold request that was granted. `at` is on the leader's clock. */
  #granted: Pick<HoldRequest, "epoch" | "at"> | undefined;

  constructor(context: Context) {
    this.#context = context;
    this.#collector = new Collector(context);
  }

  get wakeAt(): Instant {
    return this.#collector.wakeAt;
  }

  get targets(): readonly Manifest[] {
    return this.#collector.targets;
  }

  /** Handles a message from the leader that this node follows. */
  receive(from: ReplicaId, message: Message, now: Instant): void {
    switch (message.kind) {
      case "offer":
        // Skip a repeated offer. The leader resends it until it is stored, and decoding a large manifest is slow.
        if (this.#collector.targets.some((target) => isEncoded(target, message.manifest))) return;
        return this.#offered(from, decodeManifest(message.manifest), now);
      case "change":
        return this.#changed(from, message, now);
      case "announce":
        return this.#acknowledge();
      case "blocks":
        return this.#collector.receive(message.blocks, now);
      case "hold":
        return this.#hold(from, message, now);
      default:
        return;
    }
  }

  committed(manifest: Manifest, now: Instant): void {
    const { rules, localStore } = this.#context;
    // After promising a later epoch, the node must not acknowledge: its promise reported an older snapshot.
    if (rules.mayAcknowledge(manifest.epoch, localStore.promised)) this.#acknowledgeSnapshot(manifest);
    this.#collector.onDiskIdle(now);
  }

  commitFailed(now: Instant): void {
    this.#collector.commitFailed(now);
  }

  wake(now: Instant): void {
    this.#collector.wake(now);
  }

  /** Abandons the current fetch when the leader changes. */
  stop(): void {
    this.#collector.stop();
  }

  /**
   * Grants or releases a hold. Rejects a hold that is longer than this node would honor after a restart, and any renewal while
   * another candidate is waiting.
   */
  #hold(leader: ReplicaId, { epoch, at, ms }: HoldRequest, now: Instant): void {
    const { hold, config } = this.#context;
    const isStale = this.#granted?.epoch === epoch && at < this.#granted.at;
    // A leader may release its hold and request a new one. A release that arrives late, over a broken connection, must not cancel
    // the newer hold, which the leader relies on.
    if (ms === 0) return isStale ? undefined : hold.release();
    if (ms > config.holdMs || hold.isContested) return;
    if (!isStale) this.#granted = { epoch, at };
    hold.renew(leader, now + ms);
    send(this.#context, leader, { kind: "held", epoch, at });
  }

  /** Applies a difference. If its base is missing, reports the current position, and the leader later sends the full manifest. */
  #changed(from: ReplicaId, { epoch, base, sequence, difference }: Change, now: Instant): void {
    const { localStore, rules } = this.#context;
    if (this.#collector.isCollecting({ epoch, sequence })) return;
    const manifest = localStore.baseOf({ epoch, sequence: base });
    if (!manifest || reaches(localStore.newest, { epoch, sequence })) return this.#acknowledge();
    this.#offered(from, applyDifference(manifest, sequence, difference, rules), now);
  }

  #offered(from: ReplicaId, manifest: Manifest, now: Instant): void {
    const { name, localStore, rules } = this.#context;
    if (manifest.name !== name || manifest.leader !== from || manifest.epoch !== localStore.promised) return;
    if (reaches(localStore.newest, manifest)) return this.#acknowledge();
    this.#collector.collect({ manifest, sources: [from], epoch: manifest.epoch }, now);
    if (rules.acknowledgesEarly && localStore.missing(manifest).length === 0)
      this.#acknowledgeSnapshot(manifest);
  }

  #acknowledgeSnapshot({ leader, epoch, sequence }: Manifest): void {
    if (leader !== this.#context.self) send(this.#context, leader, { kind: "ack", epoch, sequence });
  }

  /** Reports this node's sequence in the promised epoch to the leader. */
  #acknowledge(): void {
    const { localStore } = this.#context;
    const { newest, leader, promised } = localStore;
    if (leader === undefined || leader === this.#context.self) return;
    const sequence = newest?.epoch === promised ? newest.sequence : 0;
    send(this.#context, leader, { kind: "ack", epoch: promised, sequence });
  }
}
