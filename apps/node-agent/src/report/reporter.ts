import {
  findCondition,
  type Condition,
  type MeshStatus,
  type NodeCapabilities,
  type NodeStatus,
} from "@cluster-os/api";
import type { HostVersions } from "@cluster-os/hardware";
import { Notifier, type Trigger } from "@cluster-os/reconcile";
import { describeError, type Clock, type Instant, type Logger, type Timeouts } from "@cluster-os/std";
import type { AgentKube, ObservedNode } from "../kube.ts";
import type { RoleName, Self } from "../roles/role.ts";
import { ClockMonitor, type ClockSource } from "./clock.ts";
import { changedFields, isReported } from "./difference.ts";
import { Handshakes } from "./handshakes.ts";
import { rejectedRoles } from "./rejection.ts";
import { releasedCapabilities } from "./released-capabilities.ts";
import { releasedStorage } from "./released-storage.ts";
import { planStatus, type ReportObserved, type RoleReport } from "./status.ts";

/** What the reporter reads from the host. */
export interface HostReader extends ClockSource {
  readonly capabilities: () => Promise<NodeCapabilities>;
  readonly versions: () => Promise<HostVersions>;
  readonly isKubeletHealthy: (signal: AbortSignal) => Promise<boolean>;
  /** Passes the ClusterNode's condition Ready to the status screen. */
  readonly showReady?: (ready: Condition | undefined) => Promise<unknown>;
}

export interface ReporterOptions {
  readonly host: HostReader;
  readonly bootstrapStatus: (signal: AbortSignal) => Promise<NodeStatus>;
  /** The reports of the installed roles. */
  readonly roles: () => readonly RoleReport[];
  /** How often bootstrap and the kubelet are queried, in milliseconds. Passes in between reuse the results. */
  readonly pollMs: number;
  /** How often the ClusterNode is read again, in milliseconds. */
  readonly rereadMs: number;
  readonly timeouts: Timeouts;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Disks and links can be added or removed at any time. */
const CAPABILITIES_MS = 60_000;
/** The roles accept a status from bootstrap of this age. */
const BOOTSTRAP_MS = 10_000;
/** A restart of bootstrap takes seconds; only a longer outage is reported. */
const STALE_MS = 30_000;
/** A role's status that the API server rejected is sent again after this time. The CRD may have been upgraded by then. */
const REJECTED_MS = 30_000;

/** What can be left out of the status. Two roles first lose only their newer fields, because the operators need the rest. */
const NEWER_CAPABILITIES = ["architecture", "tmpDiskMib"] as const;

type StatusSection =
  | RoleName
  | "capabilities"
  | `capabilities.${(typeof NEWER_CAPABILITIES)[number]}`
  | "timeZone"
  | "newer-storage"
  | "newer-environments";

type ReporterKube = Pick<AgentKube, "readNode" | "applyStatus">;

interface BootstrapResponse {
  readonly status: NodeStatus;
  readonly at: Instant;
}

export function selfOf({ name, address, mesh }: NodeStatus): Self {
  return { name, address, meshNetwork: mesh?.network };
}

/** Reports the node's status in its ClusterNode. It writes only if the status differs from the stored one. */
export class Reporter {
  readonly #options: ReporterOptions;
  readonly #capabilities = new Cached<NodeCapabilities>(CAPABILITIES_MS);
  readonly #versions = new Cached<HostVersions>(Number.POSITIVE_INFINITY);
  readonly #clock: ClockMonitor;
  readonly #handshakes = new Handshakes();
  readonly #node: Cached<ObservedNode>;
  readonly #rejectedAt = new Map<StatusSection, Instant>();
  #bootstrap: BootstrapResponse | undefined;
  #mesh: { readonly status: MeshStatus; readonly at: Instant } | undefined;
  /** Whether the mesh's interface was gone, or without any peer, in the last response. */
  #wasMeshBare = false;
  #kubeletHealthyAt = Number.NEGATIVE_INFINITY;
  #poll:
    { readonly at: Instant; readonly isHealthy: boolean; readonly response: BootstrapResponse } | undefined;
  readonly #responses = new Notifier();
  /** Fires after each response from bootstrap. */
  readonly bootstrapQueried: Trigger = this.#responses.trigger;

  constructor(options: ReporterOptions) {
    this.#options = options;
    this.#node = new Cached(options.rereadMs);
    this.#clock = new ClockMonitor(options.host, options.clock);
  }

  /** Undefined until bootstrap has responded. */
  get self(): Self | undefined {
    return this.#bootstrap && selfOf(this.#bootstrap.status);
  }

  /** Observes the node and updates its status. Returns the milliseconds from the start of this pass to the next poll. */
  async reconcile(kube: ReporterKube, signal: AbortSignal): Promise<number> {
    const { clock, pollMs } = this.#options;
    const startedAt = clock.now();
    await this.#report(kube, signal);
    return Math.min(pollMs, (this.#poll?.at ?? startedAt) + pollMs - startedAt);
  }

  async #report(kube: ReporterKube, signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options;
    const stored = await this.#node.get(clock.now(), () => kube.readNode(signal));
    await this.#showReady(stored);
    const observed = await this.#observe(stored, signal);
    const wanted = planStatus(observed, clock.wallTime());
    if (isReported(wanted, stored.status)) return;
    try {
      this.#node.set(await kube.applyStatus(wanted, signal), clock.now());
    } catch (error) {
      // The cached ClusterNode may be outdated.
      this.#node.forget();
      const sent = observed.roles.filter(({ status }) => status !== undefined).map(({ name }) => name);
      const newer = observed.capabilities.cpuTopology ? (["capabilities"] as const) : [];
      const zone = wanted.timeZone === undefined ? [] : (["timeZone"] as const);
      // The CRDs of the last releases lack only these. Without the topology, SLURM would change the node's share.
      const fields = NEWER_CAPABILITIES.filter((field) => field in observed.capabilities);
      const newest = rejectedRoles(
        error,
        fields.map((field) => `capabilities.${field}` as const),
      );
      const rejected = newest.length > 0 ? newest : rejectedRoles(error, [...sent, ...newer, ...zone]);
      if (rejected.length === 0) throw error;
      logger.warn("the API server rejected the status of a role; reporting the rest", {
        roles: rejected,
        error: describeError(error),
      });
      for (const name of rejected) this.#reject(name);
      return this.#report(kube, signal);
    }
    logger.info("updated the ClusterNode status", { changed: changedFields(wanted, stored.status) });
  }

  async #showReady({ status }: ObservedNode): Promise<void> {
    const { host, logger } = this.#options;
    if (!host.showReady) return;
    const ready = findCondition(status?.conditions, "Ready");
    // A user may be watching the console, so the next pass reads the ClusterNode again.
    if (ready?.status !== "True") this.#node.forget();
    await host.showReady(ready).catch((error: unknown) => {
      logger.warn("cannot update the status screen", { error: describeError(error) });
    });
  }

  async #observe(stored: ObservedNode, signal: AbortSignal): Promise<ReportObserved> {
    const { host, clock } = this.#options;
    const now = clock.now();
    // Some faults are reported only after two polls in a row, so a triggered pass must not poll early. Timers are not exact.
    if (!this.#poll || now - this.#poll.at >= 0.9 * this.#options.pollMs) {
      const isHealthy = await host.isKubeletHealthy(signal);
      if (isHealthy) this.#kubeletHealthyAt = now;
      this.#poll = { at: now, isHealthy, response: await this.#queryBootstrap(signal) };
    }
    const { isHealthy } = this.#poll;
    const { status, at } = this.#poll.response;
    const node = this.#isRejected("timeZone") ? { ...status, timeZone: undefined } : status;
    const capabilities = await this.#capabilities.get(now, host.capabilities);
    return {
      capabilities: this.#acceptedPartOf(capabilities),
      versions: await this.#versions.get(now, host.versions),
      node: node.mesh ? { ...node, mesh: this.#handshakes.correct(node.mesh, now, clock.wallTime()) } : node,
      isStale: now - at > this.#options.timeouts.ms(STALE_MS),
      clock: await this.#clock.observe(signal),
      roles: this.#options.roles().map((role) => this.#withoutRejected(role)),
      kubelet: { isHealthy, unhealthyForMs: now - this.#kubeletHealthyAt },
      timeouts: this.#options.timeouts,
      generation: stored.generation,
      current: stored.status,
    };
  }

  #reject(section: StatusSection): void {
    const newer =
      section === "storage" || section === "environments" ? (`newer-${section}` as const) : section;
    this.#rejectedAt.set(this.#isRejected(newer) ? section : newer, this.#options.clock.now());
  }

  #acceptedPartOf(capabilities: NodeCapabilities): NodeCapabilities {
    if (this.#isRejected("capabilities")) return releasedCapabilities(capabilities);
    const accepted = { ...capabilities };
    for (const field of NEWER_CAPABILITIES)
      if (this.#isRejected(`capabilities.${field}`)) delete accepted[field];
    return accepted;
  }

  #withoutRejected(role: RoleReport): RoleReport {
    if (this.#isRejected(role.name)) return { ...role, status: undefined };
    if (role.status?.environments && this.#isRejected("newer-environments")) {
      const { buildsSources: _, ...environments } = role.status.environments;
      return { ...role, status: { environments } };
    }
    const storage = role.status?.storage;
    return storage && this.#isRejected("newer-storage")
      ? { ...role, status: { storage: releasedStorage(storage) } }
      : role;
  }

  #isRejected(section: StatusSection): boolean {
    const { clock, timeouts } = this.#options;
    const rejectedAt = this.#rejectedAt.get(section) ?? Number.NEGATIVE_INFINITY;
    return clock.now() - rejectedAt < timeouts.ms(REJECTED_MS);
  }

  /** The mesh address of a node; undefined if it is not a member. */
  meshAddressOf(name: string): string | undefined {
    const self = this.#bootstrap?.status;
    if (name === self?.name) return self.address;
    return self?.mesh?.peers.find((peer) => peer.name === name)?.address;
  }

  /** bootstrap's status, from the cache if that is recent. */
  async bootstrap(signal: AbortSignal): Promise<NodeStatus> {
    const known = this.#bootstrap;
    const { clock, timeouts } = this.#options;
    if (known && clock.now() - known.at < timeouts.ms(BOOTSTRAP_MS)) return known.status;
    return (await this.#queryBootstrap(signal)).status;
  }

  /** Returns the last response if bootstrap does not respond. */
  async #queryBootstrap(signal: AbortSignal): Promise<BootstrapResponse> {
    const { bootstrapStatus, clock, logger } = this.#options;
    try {
      const status = this.#withMesh(await bootstrapStatus(signal));
      this.#bootstrap = { status, at: clock.now() };
      this.#responses.notify();
    } catch (error) {
      if (!this.#bootstrap || signal.aborted) throw error;
      logger.warn("bootstrap is not responding", { error: describeError(error) });
    }
    return this.#bootstrap;
  }

  /**
   * Keeps the last mesh status while a restarted bootstrap has none yet. A restarted WireGuard briefly has no interface or no peers,
   * so only the second such response in a row is reported.
   */
  #withMesh(status: NodeStatus): NodeStatus {
    const now = this.#options.clock.now();
    const isBare =
      status.mesh?.peers.length === 0 || status.problems.some(({ kind }) => kind === "mesh-down");
    const isReportable = isBare ? this.#wasMeshBare : status.mesh !== undefined;
    this.#wasMeshBare = isBare;
    const last = this.#mesh;
    if (!isReportable && last && now - last.at <= this.#options.timeouts.ms(STALE_MS))
      return { ...status, mesh: last.status };
    this.#mesh = status.mesh && { status: status.mesh, at: now };
    return status;
  }
}

/** A value that is fetched again when it is older than `maxAgeMs`. */
class Cached<T> {
  readonly #maxAgeMs: number;
  #entry: { readonly value: T; readonly at: Instant } | undefined;

  constructor(maxAgeMs: number) {
    this.#maxAgeMs = maxAgeMs;
  }

  async get(now: Instant, fetch: () => Promise<T>): Promise<T> {
    if (!this.#entry || now - this.#entry.at > this.#maxAgeMs) this.set(await fetch(), now);
    return (this.#entry as { readonly value: T }).value;
  }

  set(value: T, now: Instant): void {
    this.#entry = { value, at: now };
  }

  forget(): void {
    this.#entry = undefined;
  }
}
