import { isSeen, microTime, RESOURCES, when, type KubeClient, type Lease } from "@cluster-os/kube";
import { isUnchangedFor, observeValue, type ObservedValue } from "@cluster-os/reconcile";
import type { Instant } from "@cluster-os/std";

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
    const { holder, durationSeconds } = this.#options;
    const renewTime = microTime(wallTime);
    const spec = { holderIdentity: holder, leaseDurationSeconds: durationSeconds, renewTime };
    const written = this.#written;
    if (written) {
      if (await this.#replace(written, { ...written.spec, ...spec })) return true;
    } else if (this.isSeenRenewed(now) && this.#watched?.holder !== holder) return false;
    const found = await this.#read();
    if (!found) return this.#create({ ...spec, acquireTime: renewTime });
    const current = found.spec ?? {};
    this.#observed = observeValue(this.#observed, current.renewTime, now);
    const isFree =
      !current.holderIdentity ||
      isUnchangedFor(this.#observed, (current.leaseDurationSeconds ?? 0) * 1000, now);
    const isMine = current.holderIdentity === holder;
    if (!isMine && !isFree) return false;
    const taken = { acquireTime: renewTime, leaseTransitions: (current.leaseTransitions ?? 0) + 1 };
    return this.#replace(found, { ...current, ...spec, ...(!isMine && taken) });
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

  #create(spec: NonNullable<Lease["spec"]>): Promise<boolean> {
    const { kube, name, namespace } = this.#options;
    const lease = {
      apiVersion: "coordination.k8s.io/v1",
      kind: "Lease",
      metadata: { name, namespace },
      spec,
    };
    return this.#write(kube.create(RESOURCES.lease, lease), (error) => error.isConflict);
  }

  #replace(found: Lease, spec: NonNullable<Lease["spec"]>): Promise<boolean> {
    const request = this.#options.kube.replace(RESOURCES.lease, { ...found, spec });
    return this.#write(request, (error) => error.isConflict || error.isNotFound);
  }

  /** Returns false if another node wrote first. */
  async #write(request: Promise<Lease>, isLostRace: Parameters<typeof when>[0]): Promise<boolean> {
    this.#written = undefined;
    this.#written = await request.catch(when(isLostRace, undefined));
    return this.#written !== undefined;
  }
}
