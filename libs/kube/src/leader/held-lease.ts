import { observeValue, type ObservedValue } from "@cluster-os/reconcile";
import type { Instant } from "@cluster-os/std";
import type { KubeClient } from "../client/client.ts";
import { when } from "../client/error.ts";
import { isSeen } from "../informer/plan.ts";
import { RESOURCES } from "../resource.ts";
import type { Lease } from "../well-known.ts";
import { emptyLease, planElection, type SeenLease } from "./plan.ts";

export interface HeldLeaseOptions {
  readonly kube: KubeClient;
  readonly namespace: string;
  readonly name: string;
  readonly holder: string;
  readonly durationSeconds: number;
}

/** For this share of the duration after a watch has shown a renewal, the Lease is not read. */
const TRUSTED_SHARE = 3 / 8;

/**
 * A Lease that at most one node holds. Call {@link tryHold} about four times per duration; it acquires the Lease, renews it, or
 * reports that another node holds it. Unlike with `LeaderElector`, the process outlives a lost Lease and can acquire it again.
 */
export class HeldLease {
  readonly #options: HeldLeaseOptions;
  #observed: ObservedValue | undefined;
  /** The newest resource version that a read has returned. */
  #readVersion: string | undefined;
  /** The Lease as this holder last wrote it. */
  #written: Lease | undefined;
  #watched: { readonly holder: string; readonly at: Instant } | undefined;

  constructor(options: HeldLeaseOptions) {
    this.#options = options;
  }

  /** Reports a version that a watch has delivered. While these keep coming, a node that waits makes no request. */
  observe(lease: Lease | undefined, now: Instant): void {
    // A late event must not restart the expiry.
    if (isSeen(lease?.metadata.resourceVersion, this.#readVersion)) return;
    const { holderIdentity: holder, renewTime } = lease?.spec ?? {};
    this.#observed = observeValue(this.#observed, renewTime, now);
    this.#watched = holder ? { holder, at: this.#observed.changedAt } : undefined;
  }

  /** Whether a watch has just shown a renewal, which also proves that the API works. */
  isSeenRenewed(now: Instant): boolean {
    const trustedMs = this.#options.durationSeconds * 1000 * TRUSTED_SHARE;
    return this.#watched !== undefined && now - this.#watched.at < trustedMs;
  }

  /** Returns whether this node holds the Lease. `wallTime` (Unix ms) is informational; expiry is measured with `now`. */
  async tryHold(now: Instant, wallTime: number): Promise<boolean> {
    if (this.#written) {
      if (await this.#claim({ lease: this.#written, seenAt: now }, now, wallTime)) return true;
    } else if (this.isSeenRenewed(now) && this.#watched?.holder !== this.#options.holder) return false;
    const lease = await this.#read();
    if (!lease) return this.#claim(undefined, now, wallTime);
    this.#observed = observeValue(this.#observed, lease.spec?.renewTime, now);
    // The holder keeps the Lease through the last millisecond of its duration.
    return this.#claim({ lease, seenAt: this.#observed.changedAt + 1 }, now, wallTime);
  }

  /** Releases the Lease, so that the next holder need not wait for it to expire. Throws if that could not be written. */
  async release(): Promise<void> {
    const { kube, holder } = this.#options;
    this.#written = undefined;
    const found = await this.#read();
    if (found?.spec?.holderIdentity !== holder) return;
    await kube.replace(RESOURCES.lease, { ...found, spec: { ...found.spec, holderIdentity: "" } });
  }

  async #read(): Promise<Lease | undefined> {
    const { kube, name, namespace } = this.#options;
    const found = await kube.find(RESOURCES.lease, { name, namespace });
    this.#readVersion = found?.metadata.resourceVersion;
    return found;
  }

  /** Returns false if another node holds the Lease, or wrote first. */
  async #claim(seen: SeenLease | undefined, at: Instant, wallTime: number): Promise<boolean> {
    const { kube, name, namespace, holder: identity, durationSeconds } = this.#options;
    const action = planElection(
      seen,
      { identity, isMisplaced: false },
      { at, wallTime },
      durationSeconds * 1000,
    );
    if (action.kind === "wait" || action.kind === "offer") return false;
    const lease = { ...(seen?.lease ?? emptyLease(namespace, name)), spec: action.spec };
    this.#written = undefined;
    this.#written = await kube[action.kind](RESOURCES.lease, lease).catch(
      when((error) => error.isConflict || (action.kind === "replace" && error.isNotFound), undefined),
    );
    return this.#written !== undefined;
  }
}
