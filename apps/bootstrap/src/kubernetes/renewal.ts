import type {
  CertificateState,
  Distribution,
  EtcdMemberStatus,
  KubernetesStatus,
} from "@cluster-os/kubernetes";
import { describeError, type Clock, type Instant, type Logger, type Timeouts } from "@cluster-os/std";
import { SLOT_SECONDS } from "./join-slot.ts";

/** The interval between certificate checks, and between attempts at a critical renewal. */
const CHECK_MS = 60_000;
/** The delay after a failed renewal that is not critical. Each attempt takes this node's API server down for a while. */
const RETRY_MS = 3_600_000;

/** The etcd change lock, held by a node that changes or restarts a control-plane component. */
export interface RenewalSlot {
  /** Acquires or renews the lock, or returns why it cannot. "unreachable" refers to this node's API server. */
  readonly take: () => Promise<"taken" | "another node is changing the control plane" | "unreachable">;
  /** Releases the lock. Throws if the write fails; the lock then expires after {@link SLOT_SECONDS}. */
  readonly release: () => Promise<void>;
}

export interface RenewalOptions {
  readonly distribution: Pick<
    Distribution,
    "certificates" | "renewCertificates" | "isRestartPending" | "restart"
  >;
  readonly slot: RenewalSlot;
  /**
   * Whether this clock agrees with the reachable servers. With a wrong clock, certificates would be renewed before they are due.
   */
  readonly isClockRight: (signal: AbortSignal) => Promise<boolean>;
  /** Records in the audit log that this server renewed its certificates at `at` (Unix milliseconds). Throws on failure. */
  readonly record: (at: number) => Promise<void>;
  readonly clock: Clock;
  readonly timeouts: Timeouts;
  readonly step: (name: string) => void;
  readonly logger: Logger;
}

/** The control-plane state that a renewal depends on. */
export interface ControlPlaneHealth extends Pick<KubernetesStatus, "kind" | "etcdMembers"> {
  /** The names of the other servers that do not report a ready API server. */
  readonly unready: readonly string[];
}

/** Renews this node's certificates long before they expire, on one server at a time. Pending restarts use the same lock. */
export class Renewal {
  readonly #options: RenewalOptions;
  #checkAt: Instant = Number.NEGATIVE_INFINITY;
  #loggedReason: string | undefined;
  /** Set while the lock still has to be released: the time at which it expires anyway. */
  #releaseBy: Instant | undefined;
  /** The time of the last renewal in Unix milliseconds, until it is recorded in the audit log. */
  #unrecorded: number | undefined;

  constructor(options: RenewalOptions) {
    this.#options = options;
  }

  /** When the next pass is due. That is soon while the lock's release or the audit record is outstanding. */
  get dueAt(): Instant {
    const hasPendingWork = this.#releaseBy !== undefined || this.#unrecorded !== undefined;
    return Math.min(this.#checkAt, hasPendingWork ? this.#options.clock.now() + CHECK_MS / 6 : Infinity);
  }

  /** Checks the certificates if a check is due, and renews them if needed. Errors are thrown, and a later pass retries. */
  async round(controlPlane: ControlPlaneHealth, signal: AbortSignal): Promise<void> {
    const { distribution, clock, timeouts, logger } = this.#options;
    await this.#finishPending();
    if (clock.now() < this.#checkAt) return;
    this.#checkAt = clock.now() + timeouts.ms(CHECK_MS);
    const state = await distribution.certificates();
    const decision = evaluateRenewal(state, controlPlane);
    if (decision.kind === "nothing") return this.#restartIfPending(controlPlane, signal);
    if (decision.kind === "wait") return this.#wait(state, decision.reason);
    const reason = await this.#reasonToWait(decision, signal);
    if (reason !== undefined) return this.#wait(state, reason);
    if (!decision.isPressing) this.#checkAt = clock.now() + RETRY_MS;
    this.#loggedReason = undefined;
    logger.info("renewing this node's certificates", { state });
    await this.#renew(controlPlane.kind === "server", signal);
  }

  async #restartIfPending(controlPlane: ControlPlaneHealth, signal: AbortSignal): Promise<void> {
    const { distribution, slot, logger } = this.#options;
    if (!(await distribution.isRestartPending?.())) return;
    const isServer = controlPlane.kind === "server";
    if (isServer) {
      if (controlPlaneProblem(controlPlane.etcdMembers, controlPlane.unready) !== undefined) return;
      if ((await slot.take().catch(() => "unreachable")) !== "taken") return;
    }
    logger.info("restarting Kubernetes to apply its changed configuration");
    await this.#holdingSlot(isServer, async () => distribution.restart?.(signal));
    await this.#finishPending();
  }

  async #renew(isServer: boolean, signal: AbortSignal): Promise<void> {
    const { distribution, clock, step } = this.#options;
    await this.#holdingSlot(isServer, () => distribution.renewCertificates(signal));
    step("certificates renewed");
    if (!isServer) return;
    this.#unrecorded = Math.round(clock.wallTime());
    await this.#finishPending();
  }

  async #holdingSlot(isServer: boolean, run: () => Promise<void>): Promise<void> {
    const { slot, clock } = this.#options;
    // On a slow node, the operation can outlast the lock.
    const renewLock = (): void => void slot.take().catch(() => undefined);
    const timer = isServer ? setInterval(renewLock, (SLOT_SECONDS * 1000) / 3) : undefined;
    try {
      await run();
    } finally {
      clearInterval(timer);
    }
    if (isServer) this.#releaseBy = clock.now() + SLOT_SECONDS * 1000;
  }

  /** Returns why the renewal has to wait, or undefined if it can start. Acquires the lock if it is needed. */
  async #reasonToWait(decision: RenewNow, signal: AbortSignal): Promise<string | undefined> {
    if (!(await this.#options.isClockRight(signal)))
      return "this node's clock differs from the servers' clocks";
    if (!decision.needsLock) return undefined;
    const taken = await this.#options.slot.take().catch(() => "unreachable" as const);
    if (taken === "taken") return undefined;
    if (taken !== "unreachable") return taken;
    // The API may be down because of these certificates.
    return decision.isPressing ? undefined : "this node's API server is not responding";
  }

  /**
   * Logs each reason once, because it can persist for weeks. Checks again soon, because another server holds the lock only
   * briefly.
   */
  #wait(state: CertificateState, reason: string): void {
    this.#checkAt = Math.min(this.#checkAt, this.#options.clock.now() + CHECK_MS / 6);
    if (reason === this.#loggedReason) return;
    this.#loggedReason = reason;
    this.#options.logger.info("certificate renewal is postponed", { state, reason });
  }

  /** Retries the audit record and the lock's release, which can fail while this node's API server restarts. */
  async #finishPending(): Promise<void> {
    await this.#record();
    await this.#releaseSlot();
  }

  async #record(): Promise<void> {
    if (this.#unrecorded === undefined) return;
    try {
      await this.#options.record(this.#unrecorded);
      this.#unrecorded = undefined;
    } catch (error) {
      this.#options.logger.debug("could not record the renewal in the audit log yet", {
        reason: describeError(error),
      });
    }
  }

  /** Tries to release the lock, until that succeeds or the lock has expired. */
  async #releaseSlot(): Promise<void> {
    const { slot, clock, logger } = this.#options;
    if (this.#releaseBy === undefined) return;
    try {
      if (clock.now() < this.#releaseBy) await slot.release();
      this.#releaseBy = undefined;
    } catch (error) {
      logger.debug("could not release the etcd change lock yet", { reason: describeError(error) });
    }
  }
}

interface RenewNow {
  readonly kind: "renew";
  /** Whether the renewal needs the etcd change lock. */
  readonly needsLock: boolean;
  /** Whether the renewal is critical: it proceeds even if the API, which stores the lock, is unreachable. */
  readonly isPressing: boolean;
}

export type RenewalDecision =
  { readonly kind: "nothing" } | { readonly kind: "wait"; readonly reason: string } | RenewNow;

/** Decides whether to renew certificates in this state now, given the state of the control plane. */
export function evaluateRenewal(
  state: CertificateState,
  { kind, etcdMembers, unready }: ControlPlaneHealth,
): RenewalDecision {
  const needsLock = kind === "server";
  switch (state) {
    case "current":
      return { kind: "nothing" };
    case "due": {
      const reason = needsLock ? controlPlaneProblem(etcdMembers, unready) : undefined;
      return reason === undefined
        ? { kind: "renew", needsLock, isPressing: false }
        : { kind: "wait", reason };
    }
    case "urgent":
      return { kind: "renew", needsLock, isPressing: false };
    case "expired":
    case "begun":
      return { kind: "renew", needsLock, isPressing: true };
    default:
      return state satisfies never;
  }
}

/**
 * Describes a problem with etcd or an API server, or returns undefined if all are healthy. `unready` names the servers whose API
 * server is down. Restarting etcd on a server briefly removes a vote, so a renewal that is not urgent waits for all other
 * servers, including any that did not recover from their own renewal.
 */
export function controlPlaneProblem(
  members: readonly EtcdMemberStatus[],
  unready: readonly string[],
): string | undefined {
  if (members.length === 0) return "etcd is not responding";
  const one = members.find(({ healthy, isLearner }) => !healthy || isLearner);
  if (one) return `${one.name || one.address} is not a healthy voter`;
  return unready.length === 0 ? undefined : `the API server of ${unready.join(", ")} is not responding`;
}
