import { UpgradeOrder, type UpgradeProgress } from "@cluster-os/api";
import type { NodeId } from "@cluster-os/identity";
import { compareVersions, type Distribution, type UpgradeComponent } from "@cluster-os/kubernetes";
import { distinct, Notifier, type Trigger } from "@cluster-os/reconcile";
import { describeError, type Clock, type Instant, type Logger } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import type { Holder } from "../../files/fetching.ts";
import { SLOT_SECONDS } from "../../kubernetes/join-slot.ts";
import type { RenewalSlot } from "../../kubernetes/renewal.ts";
import type { PeerHandler } from "../../peer-api/protocol.ts";
import { orderHandlers } from "../cluster.ts";
import type { PackageStore } from "../package-store.ts";

export const UPGRADE_TOPIC = "kubernetes-upgrade";

/** The number of attempts before giving up. kubeadm also fails if an API server is merely still starting. */
const MAX_ATTEMPTS = 3;

export interface KubernetesNodeUpgradeOptions {
  readonly distribution: Pick<Distribution, "upgrade" | "versions" | "loadImages">;
  readonly packages: Pick<PackageStore, "get">;
  readonly manager: {
    readonly architecture: () => Promise<string>;
    readonly versionIn: (file: string) => Promise<string>;
    /** False after an interrupted installation. */
    readonly isInstalled: () => Promise<boolean>;
    readonly install: (file: string, signal: AbortSignal) => Promise<void>;
  };
  /** The lock for restarting control-plane components; see {@link RenewalSlot}. */
  readonly slot: RenewalSlot;
  /** Resolves node names to the peers from which the package can be fetched. */
  readonly holders: (names: readonly string[]) => readonly Holder[];
  readonly isServer: (nodeId: NodeId) => boolean;
  /** The delay after a failed installation, in milliseconds. Another process may be running dpkg. */
  readonly retryMs: number;
  readonly clock: Clock;
  readonly step: (name: string) => void;
  readonly logger: Logger;
}

type Part = UpgradeOrder["part"];

/** The step in progress, or its failure. Success is not stored, because the installed versions show it. */
type Stage =
  | { readonly kind: "preparing"; readonly what: string }
  | {
      readonly kind: "prepared";
      readonly part: UpgradeComponent;
      readonly tries: number;
      readonly what: string;
    }
  | { readonly kind: "failed"; readonly why: string; readonly requestId: string };

/** Upgrades this node's Kubernetes one component at a time, as the leader orders. */
export class KubernetesNodeUpgrade {
  readonly #options: KubernetesNodeUpgradeOptions;
  #version = "";
  #requestId = "";
  /** The Kubernetes version whose images are known to be loaded. */
  #loaded = "";
  #stage: Stage | undefined;
  /** Set while the lock still has to be released: the time at which it expires anyway. */
  #releaseBy: Instant | undefined;
  /** Since when this server's API, which stores the lock, has been unreachable. */
  #unreachableSince: Instant | undefined;
  readonly #progress = new Notifier();

  /** Fires after {@link isPending} has changed. */
  readonly changed: Trigger = distinct(this.#progress.trigger, () => this.isPending);

  constructor(options: KubernetesNodeUpgradeOptions) {
    this.#options = options;
  }

  get handlers(): Readonly<Record<string, PeerHandler>> {
    return orderHandlers(UPGRADE_TOPIC, UpgradeOrder, this.#options.isServer, (order) => this.order(order));
  }

  /** Whether the Kubernetes loop has upgrade work to do, in which case its next pass should run soon. */
  get isPending(): boolean {
    return this.#stage?.kind === "prepared" || this.#releaseBy !== undefined;
  }

  /**
   * Starts the ordered step, or reports its progress. A failure is reported until an order with another request ID (`ask`) starts
   * a new attempt. A new order does not affect a step in progress.
   */
  async order(order: UpgradeOrder): Promise<UpgradeProgress> {
    const isDone = await this.#isDone(order);
    const stage = this.#stage;
    if (stage?.kind === "preparing" || stage?.kind === "prepared")
      return { state: "working", what: stage.what };
    if (isDone) {
      this.#stage = undefined;
      return { state: "done", what: order.version };
    }
    if (stage?.kind === "failed" && stage.requestId === order.ask)
      return { state: "failed", what: stage.why };
    const what = "fetching and installing the package";
    [this.#version, this.#requestId] = [order.version, order.ask];
    this.#stage = { kind: "preparing", what };
    void this.#prepare(order).finally(this.#progress.notify);
    return { state: "working", what };
  }

  async #isDone({ part, version }: Pick<UpgradeOrder, "part" | "version">): Promise<boolean> {
    const { distribution, manager } = this.#options;
    const { installed, controlPlane, kubelet } = await distribution.versions();
    // A restored snapshot can bring back the order of an earlier upgrade.
    if (kubelet !== undefined && compareVersions(kubelet, version) > 0) return true;
    const isReady = this.#loaded === installed && (await manager.isInstalled());
    const versions: Readonly<Record<Part, string | undefined>> = {
      package: isReady ? installed : undefined,
      // A worker has no control plane to upgrade.
      "control-plane": controlPlane ?? version,
      kubelet,
    };
    return versions[part] === version;
  }

  /** Advances the upgrade. The controller calls it on a node that has joined, so no other operation is in progress. */
  async round(isServer: boolean, signal: AbortSignal): Promise<void> {
    await this.#advance(isServer, signal).finally(this.#progress.notify);
  }

  async #advance(isServer: boolean, signal: AbortSignal): Promise<void> {
    await this.#releaseSlot();
    const stage = this.#stage;
    if (stage?.kind !== "prepared") return;
    const reason = isServer ? await this.#reasonToWait() : undefined;
    if (reason !== undefined) {
      this.#stage = { ...stage, what: reason };
      return;
    }
    const { part, tries } = stage;
    this.#stage = { ...stage, what: `upgrading its ${part} to ${this.#version}` };
    await this.#upgrade(part, tries, isServer, signal);
  }

  /** Acquires the lock and returns undefined, or returns why this server has to wait. */
  async #reasonToWait(): Promise<string | undefined> {
    const { slot, clock } = this.#options;
    const taken = await slot.take().catch(() => "unreachable" as const);
    if (taken !== "unreachable") this.#unreachableSince = undefined;
    if (taken === "taken") return undefined;
    if (taken !== "unreachable") return "waiting for another node to finish changing the control plane";
    // An interrupted attempt may have taken the API down. After SLOT_SECONDS, any lock that was held at that time has expired.
    this.#unreachableSince ??= clock.now();
    const isOver = clock.now() - this.#unreachableSince >= SLOT_SECONDS * 1000;
    return isOver ? undefined : "waiting for its own API server";
  }

  async #prepare(order: UpgradeOrder): Promise<void> {
    const { retryMs, logger } = this.#options;
    const { part } = order;
    for (let tries = 1; ; tries += 1) {
      try {
        await this.#install(order);
        const what = "waiting for other nodes";
        this.#stage = part === "package" ? undefined : { kind: "prepared", part, tries: 0, what };
        return;
      } catch (error) {
        if (tries === MAX_ATTEMPTS) return this.#fail(error);
        const what = `retrying: ${describeError(error)}`;
        logger.warn("could not install the package yet", { reason: describeError(error) });
        this.#stage = { kind: "preparing", what };
        await delay(retryMs);
      }
    }
  }

  /**
   * Installs the package and loads its images. An interrupted installation is repeated: its files already show the new version.
   */
  async #install({ version, sha256, otherPackages, holders: names }: UpgradeOrder): Promise<void> {
    const { distribution, packages, manager, holders, logger } = this.#options;
    const { signal } = new AbortController();
    const { installed } = await distribution.versions();
    if (installed !== version || !(await manager.isInstalled())) {
      const file = await packages.get(
        otherPackages?.[await manager.architecture()] ?? sha256,
        holders(names),
      );
      const packaged = await manager.versionIn(file);
      if (packaged !== version) throw new Error(`the package contains ${packaged}, not ${version}`);
      logger.info("installing the Kubernetes package", { version });
      await manager.install(file, signal);
    }
    await distribution.loadImages(signal);
    this.#loaded = version;
  }

  async #upgrade(
    part: UpgradeComponent,
    tries: number,
    isServer: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const { distribution, clock, step, slot, logger } = this.#options;
    logger.info("upgrading Kubernetes on this node", { part, version: this.#version });
    const renewLock = (): void => void slot.take().catch(() => undefined);
    const timer = isServer ? setInterval(renewLock, (SLOT_SECONDS * 1000) / 3) : undefined;
    try {
      await distribution.upgrade(part, signal);
      this.#stage = undefined;
      step(`${part} upgraded to ${this.#version}`);
    } catch (error) {
      signal.throwIfAborted();
      logger.warn("the upgrade attempt failed", { part, reason: describeError(error) });
      const what = `retrying: ${describeError(error)}`;
      if (tries + 1 < MAX_ATTEMPTS) this.#stage = { kind: "prepared", part, tries: tries + 1, what };
      else this.#fail(error);
    } finally {
      clearInterval(timer);
      this.#unreachableSince = undefined;
      if (isServer) this.#releaseBy = clock.now() + SLOT_SECONDS * 1000;
    }
    await this.#releaseSlot();
  }

  #fail(error: unknown): void {
    const why = describeError(error);
    this.#options.logger.warn("could not upgrade Kubernetes on this node", { reason: why });
    this.#stage = { kind: "failed", why, requestId: this.#requestId };
  }

  /** Tries to release the lock, until that succeeds or the lock has expired. The lock is kept between attempts. */
  async #releaseSlot(): Promise<void> {
    const { slot, clock, logger } = this.#options;
    if (this.#releaseBy === undefined || this.#stage?.kind === "prepared") return;
    try {
      if (clock.now() < this.#releaseBy) await slot.release();
      this.#releaseBy = undefined;
    } catch (error) {
      logger.debug("could not release the etcd change lock yet", { reason: describeError(error) });
    }
  }
}
