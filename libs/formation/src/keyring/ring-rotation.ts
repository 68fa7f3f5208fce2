import { nextRingKeyId, ringKeyCheck, signRingKey, type RingKeyPayload } from "@cluster-os/admission";
import { signingKeyFromSeed } from "@cluster-os/identity";
import { compareText, type Instant } from "@cluster-os/std";
import type { FormationContext } from "../context.ts";
import { RING_KEY_KEY, type Ledger, type Statement } from "../records/ledger.ts";

/** How often a server checks whether all members have the staged key, in milliseconds. */
const CHECK_MS = 100;
/**
 * After a revocation, the first server in order rotates. Each further one waits this much longer before it
 * takes over.
 */
const TAKEOVER_DELAY_MS = 3_000;

/** Creates and activates gossip keys on a server. It does nothing on other nodes. */
export class RingRotation {
  readonly #context: FormationContext;
  readonly #ledger: Ledger;
  /** Stores and gossips a record that this server signed. */
  readonly #publish: (statement: Statement) => void;
  /** The newest staged key, and when this server learned of it. */
  #staged: { readonly id: number; readonly at: Instant } | undefined;
  #checkAt: Instant = Infinity;
  #dueAt: Instant | undefined;

  constructor(context: FormationContext, ledger: Ledger, publish: (statement: Statement) => void) {
    this.#context = context;
    this.#ledger = ledger;
    this.#publish = publish;
  }

  get wakeAt(): Instant {
    return Math.min(this.#checkAt, this.#dueAt ?? Infinity);
  }

  /** Activates a staged key when it is ready. Returns whether a new rotation is due. */
  drive(now: Instant): boolean {
    if (!this.#context.store.state.authoritySeed) return false;
    this.#followStaged(now);
    return this.#isDue(now);
  }

  #followStaged(now: Instant): void {
    const newest = this.#newest;
    if (newest?.stage !== "staged") {
      this.#checkAt = Infinity;
      return;
    }
    if (this.#staged?.id !== newest.id) this.#staged = { id: newest.id, at: now };
    else if (now < this.#checkAt) return;
    this.#checkAt = now + CHECK_MS;
    if (this.#isEverywhere(newest.id) || now - this.#staged.at >= this.#context.config.ringActivateMs)
      this.#activate(newest);
  }

  /**
   * Creates a staged key and returns whether it did. It does not if a staged key already excludes all revoked
   * nodes.
   */
  start(now: Instant): boolean {
    const { store, rng, wallTime } = this.#context;
    const seed = store.state.authoritySeed;
    this.#dueAt = undefined;
    if (!seed || (this.#newest?.stage === "staged" && !this.#isUncovered)) return false;
    const { genesis, ring, roster } = this.#ledger;
    const { clusterId } = genesis;
    const newestId = Math.max(ring.ring.newestHeld, this.#newest?.id ?? 0);
    const key = { id: nextRingKeyId(newestId, rng), key: rng.bytes(32) };
    const payload: RingKeyPayload = {
      clusterId,
      id: key.id,
      check: ringKeyCheck(key, clusterId),
      stage: "staged",
      revocations: roster.revocationCount,
      madeAt: wallTime(),
    };
    const record = signRingKey(payload, signingKeyFromSeed(seed));
    ring.take({ keys: [key], records: [record] });
    this.#publish({ key: RING_KEY_KEY, bytes: record });
    this.#staged = { id: key.id, at: now };
    this.#checkAt = now + CHECK_MS;
    return true;
  }

  /** Every server signs identical bytes, so it does not matter which one is first. */
  #activate(staged: RingKeyPayload): void {
    const seed = this.#context.store.state.authoritySeed;
    if (!seed) return;
    const record = signRingKey({ ...staged, stage: "active" }, signingKeyFromSeed(seed));
    this.#publish({ key: RING_KEY_KEY, bytes: record });
    this.#checkAt = Infinity;
  }

  /** Whether this server must rotate now, because a revoked node still has the current key. */
  #isDue(now: Instant): boolean {
    if (!this.#isUncovered) {
      this.#dueAt = undefined;
      return false;
    }
    this.#dueAt ??= now + this.#context.config.ringFollowMs + this.#rank() * TAKEOVER_DELAY_MS;
    return now >= this.#dueAt;
  }

  #rank(): number {
    const own = this.#context.identity.nodeId;
    const servers = this.#context.peers().filter(({ isServer, isAlive }) => isServer && isAlive);
    return servers.filter(({ nodeId }) => compareText(nodeId, own) < 0).length;
  }

  #isEverywhere(id: number): boolean {
    const { roster, ring } = this.#ledger;
    const others = this.#context
      .peers()
      .filter(({ isAlive, nodeId }) => isAlive && roster.isAdmitted(nodeId));
    return ring.ring.holds(id) && others.every(({ ringKeyId }) => (ringKeyId ?? 0) >= id);
  }

  get #newest(): RingKeyPayload | undefined {
    return this.#ledger.ring.ring.newestRecord?.payload;
  }

  get #isUncovered(): boolean {
    return this.#ledger.roster.revocationCount > (this.#newest?.revocations ?? 0);
  }
}
