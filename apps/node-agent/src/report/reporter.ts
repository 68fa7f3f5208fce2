import {
  findCondition,
  type Condition,
  type MeshStatus,
  type NodeCapabilities,
  type NodeStatus,
} from "@cluster-os/api";
import type { MachineVersions } from "@cluster-os/hardware";
import { describeError, type Clock, type Instant, type Logger } from "@cluster-os/std";
import type { ClockObserved } from "@cluster-os/time";
import type { AgentKube, SeenNode } from "../kube.ts";
import type { RoleName } from "../roles/role.ts";
import { changedParts, isReported } from "./difference.ts";
import { Handshakes } from "./handshakes.ts";
import { refusedRoles } from "./refusal.ts";
import { releasedCapabilities } from "./released-capabilities.ts";
import { planStatus, type ReportObserved, type RoleReport } from "./status.ts";

/** The machine, as far as the reporter looks at it. */
export interface MachineReader {
  readonly capabilities: () => Promise<NodeCapabilities>;
  readonly versions: () => Promise<MachineVersions>;
  readonly isKubeletHealthy: (signal: AbortSignal) => Promise<boolean>;
  readonly clock: (signal: AbortSignal) => Promise<ClockObserved>;
  /** Passes the ClusterNode's condition Ready to the status screen. */
  readonly showReady?: (ready: Condition | undefined) => Promise<unknown>;
}

export interface ReporterOptions {
  readonly machine: MachineReader;
  readonly bootstrapStatus: (signal: AbortSignal) => Promise<NodeStatus>;
  /** The reports of the installed roles. */
  readonly roles: () => readonly RoleReport[];
  /** How often the API is asked whether the ClusterNode is still as it was left, in milliseconds. */
  readonly rereadMs: number;
  /** How many times slower than usual the machine is. */
  readonly patience: number;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Hardware is looked at this often: a disk or a cable may come and go. */
const CAPABILITIES_MS = 60_000;
/** chrony polls every 16 to 64 seconds. */
const CLOCK_MS = 30_000;
/** What others than the report want to know of this machine may be as old as a report. */
const BOOTSTRAP_MS = 10_000;
/** A restart of bootstrap takes seconds; only a longer silence is worth a report. */
const STALE_MS = 30_000;
/** A role's status that the API server refused is sent again after this time. The CRD may have been upgraded by then. */
const REFUSED_MS = 30_000;

type ReporterKube = Pick<AgentKube, "readNode" | "applyStatus">;

/**
 * Keeps this machine's ClusterNode as the machine is. It writes only what differs from what the API has, so a machine on
 * which nothing changes writes nothing.
 */
export class Reporter {
  readonly #options: ReporterOptions;
  readonly #capabilities = new Kept<NodeCapabilities>(CAPABILITIES_MS);
  readonly #versions = new Kept<MachineVersions>(Number.POSITIVE_INFINITY);
  readonly #clock = new Kept<ClockObserved>(CLOCK_MS);
  readonly #handshakes = new Handshakes();
  readonly #node: Kept<SeenNode>;
  readonly #refusedAt = new Map<RoleName | "capabilities", Instant>();
  #bootstrap: { readonly status: NodeStatus; readonly at: Instant } | undefined;
  #mesh: { readonly status: MeshStatus; readonly at: Instant } | undefined;
  /** Whether the mesh's interface was gone, or without any peer, at the last look. */
  #wasMeshBare = false;
  /** What chrony said at the last look, if it kept time then. */
  #keptTime: ClockObserved | undefined;
  #kubeletHealthyAt = Number.NEGATIVE_INFINITY;

  constructor(options: ReporterOptions) {
    this.#options = options;
    this.#node = new Kept(options.rereadMs);
  }

  /** One round: look at the machine, and write if the API has it otherwise. Throws if either cannot be reached. */
  async round(kube: ReporterKube, signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options;
    const seen = await this.#node.get(clock.now(), () => kube.readNode(signal));
    await this.#showReady(seen);
    const observed = await this.#observe(seen, signal);
    const wanted = planStatus(observed, clock.wallTime());
    if (isReported(wanted, seen.status)) return;
    try {
      this.#node.set(await kube.applyStatus(wanted, signal), clock.now());
    } catch (error) {
      // What the API has is not what was thought: look again before the next write.
      this.#node.forget();
      const sent = observed.roles.filter(({ status }) => status !== undefined).map(({ name }) => name);
      const newer = observed.capabilities.cpuTopology ? (["capabilities"] as const) : [];
      const refused = refusedRoles(error, [...sent, ...newer]);
      if (refused.length === 0) throw error;
      logger.warn("the API server rejected the status of a role; reporting the rest", {
        roles: refused,
        error: describeError(error),
      });
      for (const name of refused) this.#refusedAt.set(name, clock.now());
      return this.round(kube, signal);
    }
    logger.info("updated the ClusterNode status", { changed: changedParts(wanted, seen.status) });
  }

  async #showReady({ status }: SeenNode): Promise<void> {
    const { machine, logger } = this.#options;
    if (!machine.showReady) return;
    const ready = findCondition(status?.conditions, "Ready");
    // A user may be watching the console, so the next round reads the ClusterNode again.
    if (ready?.status !== "True") this.#node.forget();
    await machine.showReady(ready).catch((error: unknown) => {
      logger.warn("cannot update the status screen", { error: describeError(error) });
    });
  }

  async #observe(seen: SeenNode, signal: AbortSignal): Promise<ReportObserved> {
    const { machine, clock } = this.#options;
    const now = clock.now();
    const isHealthy = await machine.isKubeletHealthy(signal);
    if (isHealthy) this.#kubeletHealthyAt = now;
    const { status: node, at } = await this.#askBootstrap(signal);
    const capabilities = await this.#capabilities.get(now, machine.capabilities);
    return {
      capabilities: this.#isRefused("capabilities") ? releasedCapabilities(capabilities) : capabilities,
      versions: await this.#versions.get(now, machine.versions),
      node: node.mesh ? { ...node, mesh: this.#handshakes.correct(node.mesh, now, clock.wallTime()) } : node,
      isStale: now - at > STALE_MS * this.#options.patience,
      clock: await this.#clock.get(now, () => this.#askChrony(signal)),
      roles: this.#options.roles().map((role) => this.#withoutRefused(role)),
      kubelet: { isHealthy, unhealthyForMs: now - this.#kubeletHealthyAt },
      generation: seen.generation,
      current: seen.status,
    };
  }

  #withoutRefused(role: RoleReport): RoleReport {
    return this.#isRefused(role.name) ? { ...role, status: undefined } : role;
  }

  #isRefused(part: RoleName | "capabilities"): boolean {
    const { clock, patience } = this.#options;
    const refusedAt = this.#refusedAt.get(part) ?? Number.NEGATIVE_INFINITY;
    return clock.now() - refusedAt < REFUSED_MS * patience;
  }

  /** Where a member is in the mesh, as its bootstrap said last; undefined for who is none, or none any more. */
  meshAddressOf(name: string): string | undefined {
    const self = this.#bootstrap?.status;
    if (name === self?.name) return self.address;
    return self?.mesh?.peers.find((peer) => peer.name === name)?.address;
  }

  /** This machine by its bootstrap, or by what that said last when it is silent. */
  async bootstrap(signal: AbortSignal): Promise<NodeStatus> {
    const known = this.#bootstrap;
    if (known && this.#options.clock.now() - known.at < BOOTSTRAP_MS) return known.status;
    return (await this.#askBootstrap(signal)).status;
  }

  /** What bootstrap says, or said last when it is silent. */
  async #askBootstrap(signal: AbortSignal): Promise<{ readonly status: NodeStatus; readonly at: Instant }> {
    const { bootstrapStatus, clock, logger } = this.#options;
    try {
      const status = this.#withMesh(await bootstrapStatus(signal));
      this.#bootstrap = { status, at: clock.now() };
    } catch (error) {
      if (!this.#bootstrap || signal.aborted) throw error;
      logger.warn("bootstrap is not responding", { error: describeError(error) });
    }
    return this.#bootstrap;
  }

  /** A chrony that begins anew is silent for a second, and has no source for some more. Only the second look in a row tells that. */
  async #askChrony(signal: AbortSignal): Promise<ClockObserved> {
    const before = this.#keptTime;
    const seen = await this.#options.machine.clock(signal);
    const keepsTime = seen.tracking?.isOwnClock === true || seen.tracking?.source !== undefined;
    this.#keptTime = keepsTime ? seen : undefined;
    return keepsTime ? seen : (before ?? seen);
  }

  /**
   * The mesh is as it was while a bootstrap that has just started has not looked at it yet. And a WireGuard that begins anew has no
   * interface for a moment, and then one without peers: only the second look in a row tells that.
   */
  #withMesh(status: NodeStatus): NodeStatus {
    const now = this.#options.clock.now();
    const isBare =
      status.mesh?.peers.length === 0 || status.problems.some(({ kind }) => kind === "mesh-down");
    const isTold = isBare ? this.#wasMeshBare : status.mesh !== undefined;
    this.#wasMeshBare = isBare;
    const last = this.#mesh;
    if (!isTold && last && now - last.at <= STALE_MS * this.#options.patience)
      return { ...status, mesh: last.status };
    this.#mesh = status.mesh && { status: status.mesh, at: now };
    return status;
  }
}

/** A value that is fetched again when it is older than `maxAgeMs`. */
class Kept<T> {
  readonly #maxAgeMs: number;
  #kept: { readonly value: T; readonly at: Instant } | undefined;

  constructor(maxAgeMs: number) {
    this.#maxAgeMs = maxAgeMs;
  }

  async get(now: Instant, fetch: () => Promise<T>): Promise<T> {
    if (!this.#kept || now - this.#kept.at > this.#maxAgeMs) this.set(await fetch(), now);
    return (this.#kept as { readonly value: T }).value;
  }

  set(value: T, now: Instant): void {
    this.#kept = { value, at: now };
  }

  forget(): void {
    this.#kept = undefined;
  }
}
