import type { SlurmNodeStatus } from "@cluster-os/api";
import type { Instant, Timeouts } from "@cluster-os/std";
import type { NodeQueryResult } from "./node-query.ts";

/** How to make slurmd register its node and its jobs again. Only a reload keeps slurmd available throughout. */
export type Registration = "restart-unit" | "reload-unit";

/** slurmd registers within this time. It is restarted if slurmctld then does not know the node, or has marked it as down. */
const FORGOTTEN_MS = 20_000;
/** The wait doubles after each restart that did not help, up to this many times. */
const FORGOTTEN_DOUBLINGS = 5;
/**
 * slurmctld purges a job that is missing from its node only after BatchStartTimeout plus the message timeout, 10 s each
 * (src/slurmctld/job_mgr.c, _purge_missing_jobs).
 */
const JOBS_COUNT_MS = 25_000;
/** Each restart or reconfiguration of slurmctld starts that time again, so a booted node registers this often, at doubling intervals. */
const RELOADS_AFTER_BOOT = 3;
/** A ping from the end of an outage has timed out by then. */
const AFTER_OUTAGE_MS = 60_000;
/** Differs from every controller's epoch. */
const NO_CONTROLLER = -1;

/**
 * Decides when slurmd must register again. Unprompted, it registers when it or slurmctld starts, and rarely after that.
 * Without this, a node that was marked down would stay down, and jobs that ended in a failover or a reboot would keep their resources.
 */
export class RegistrationWatch {
  readonly #timeouts: Timeouts;
  /** Since when slurmctld has shown this node as unknown or down, although slurmd runs. */
  #forgottenSince: Instant | undefined;
  /** Whether the last response showed this node as registered. */
  #isKnown = false;
  /** The same controller has since deleted the node, which must register with its current settings. */
  #isDropped = false;
  /** The number of restarts since the node was last registered. */
  #restarts = 0;
  /** The controller epoch of the last response. */
  #epoch: number | undefined;
  /** Since when a new controller has responded; undefined once slurmd has reported its jobs to it. */
  #changedSince: Instant | undefined;
  /** The {@link registeredEpoch} from before node-agent's restart, until it has been compared with a response. */
  #storedEpoch: number | undefined;

  /** slurmctld missed a ping, and could mark the node down before it sends the next. One reload shows that the node is back. */
  #missedPing: "due" | "responded" | undefined;
  #unresponsiveAt: Instant = Number.NEGATIVE_INFINITY;

  /** Whether slurmd ran at node-agent's first observation. If not, the node has just booted. */
  #wasRunning: boolean | undefined;
  /** Reloads since the boot, and since when the next one is awaited. Undefined once slurmctld has shown the node without jobs. */
  #afterBoot: { readonly reloads: number; readonly since?: Instant } | undefined;

  constructor(timeouts: Timeouts) {
    this.#timeouts = timeouts;
  }

  /** Whether slurmctld responds, and shows this node as unknown or down. */
  get isForgotten(): boolean {
    return this.#forgottenSince !== undefined;
  }

  /** Whether {@link due} can return a registration through the passing of time alone. */
  get isPending(): boolean {
    const since = this.#forgottenSince ?? this.#changedSince ?? this.#afterBoot?.since;
    return since !== undefined || this.#isDropped || this.#missedPing === "due";
  }

  /** The epoch of the controller that knows this node's jobs. Store it, so that a restart of node-agent loses no pending reload. */
  get registeredEpoch(): number | undefined {
    return this.#changedSince !== undefined || this.#afterBoot
      ? NO_CONTROLLER
      : (this.#storedEpoch ?? this.#epoch);
  }

  /** Call it before every change to slurmd, with the stored {@link registeredEpoch}. */
  observeSlurmd(isRunning: boolean, storedEpoch?: number): void {
    if (this.#wasRunning !== undefined) return;
    this.#wasRunning = isRunning;
    if (isRunning) this.#storedEpoch = storedEpoch;
    else this.#afterBoot = { reloads: 0 };
  }

  /** Records the result of a query to the controller of `epoch`, made while slurmd ran. */
  record(result: NodeQueryResult, epoch: number | undefined, now: Instant): void {
    const isForgotten = result === "unknown" || (result !== "no-response" && isMarkedDown(result));
    this.#forgottenSince = isForgotten ? (this.#forgottenSince ?? now) : undefined;
    const isMissed = typeof result !== "string" && !isForgotten && result.states.includes("NOT_RESPONDING");
    this.#missedPing = isMissed
      ? (this.#missedPing ?? (now - this.#unresponsiveAt < AFTER_OUTAGE_MS ? "due" : undefined))
      : undefined;
    if (result === "no-response") this.#unresponsiveAt = now;
    if (result === "no-response") return;
    if (!isForgotten) this.#restarts = 0;
    this.#afterBoot &&=
      result !== "unknown" && hasJobs(result) ? { since: now, ...this.#afterBoot } : undefined;
    this.#isDropped = result === "unknown" && (this.#isDropped || (this.#isKnown && epoch === this.#epoch));
    this.#isKnown = result !== "unknown";
    // An unknown epoch does not count as a failover.
    if (epoch === undefined) return;
    if ((this.#storedEpoch ?? this.#epoch ?? epoch) !== epoch) this.#changedSince = now;
    this.#storedEpoch = undefined;
    this.#epoch = epoch;
  }

  /** slurmd has new settings. The controller may drop the node for them before it was seen as registered. */
  reconfigured(): void {
    this.#isKnown = true;
    this.#restarts = 0;
  }

  /** slurmd is not running. It registers when it starts. */
  stopped(): void {
    this.#forgottenSince = undefined;
    this.#isDropped = false;
  }

  due(now: Instant): Registration | undefined {
    if (this.#isDropped) return "restart-unit";
    const waitMs = this.#timeouts.ms(FORGOTTEN_MS) * 2 ** Math.min(this.#restarts, FORGOTTEN_DOUBLINGS);
    if (this.#forgottenSince !== undefined && now - this.#forgottenSince >= waitMs) return "restart-unit";
    const areJobsDue = this.#isDueAfterFailover(now) || this.#isDueAfterBoot(now);
    return areJobsDue || this.#missedPing === "due" ? "reload-unit" : undefined;
  }

  /** Records that slurmd was restarted or reloaded. The next attempt waits at least as long. */
  markStarted(registration: Registration, now: Instant): void {
    if (this.#afterBoot && this.#isDueAfterBoot(now)) {
      const reloads = this.#afterBoot.reloads + 1;
      this.#afterBoot = reloads < RELOADS_AFTER_BOOT ? { reloads } : undefined;
    }
    if (registration === "restart-unit") {
      this.#forgottenSince = undefined;
      this.#isDropped = false;
      this.#restarts += 1;
    }
    // That reload may come too early for a new controller to count the node's jobs.
    if (this.#missedPing === "due") this.#missedPing = "responded";
    else if (registration === "restart-unit" || this.#isDueAfterFailover(now)) this.#changedSince = undefined;
  }

  #isDueAfterFailover(now: Instant): boolean {
    return this.#changedSince !== undefined && now - this.#changedSince >= this.#timeouts.ms(JOBS_COUNT_MS);
  }

  #isDueAfterBoot(now: Instant): boolean {
    const { reloads = 0, since } = this.#afterBoot ?? {};
    return since !== undefined && now - since >= this.#timeouts.ms(JOBS_COUNT_MS) * 2 ** reloads;
  }
}

function hasJobs({ states }: NonNullable<SlurmNodeStatus["view"]>): boolean {
  return states.includes("ALLOCATED") || states.includes("MIXED");
}

/**
 * A node that has not responded for SlurmdTimeout is DOWN, and slurmctld stops pinging it (src/slurmctld/ping_nodes.c). It would
 * stay down after the network has recovered, because slurmd registers only at its start.
 */
function isMarkedDown({ states }: NonNullable<SlurmNodeStatus["view"]>): boolean {
  return states.includes("DOWN") && states.includes("NOT_RESPONDING");
}
