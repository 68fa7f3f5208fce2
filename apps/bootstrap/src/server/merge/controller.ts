import { isDeepStrictEqual } from "node:util";
import type { MergeDecision, ClusterReportPayload } from "@cluster-os/admission";
import {
  mergeBlocker,
  mergeDecisionOf,
  MergePasses,
  ownClusterReport,
  planMerge,
  type MergeStep,
  type OtherCluster,
  type OwnClusterReport,
  type StoredMergeState,
} from "@cluster-os/formation";
import {
  describeError,
  toHex,
  type Clock,
  type Instant,
  type Logger,
  type Rng,
  type Timeouts,
} from "@cluster-os/std";
import type { MergeStateObject } from "./object.ts";

/** The other clusters with the same join key that this node's protocol has discovered. */
export interface OtherClusters {
  readonly discovered: () => readonly OtherCluster[];
  readonly announce: (report: OwnClusterReport) => Promise<void>;
  /** Signs this cluster's dissolution record, and gossips it to all members. */
  readonly dissolve: (into: string, wasUnused: boolean) => Promise<void>;
}

export interface MergeControllerOptions {
  readonly clusterId: string;
  readonly object: Pick<MergeStateObject, "read" | "decide">;
  readonly others: OtherClusters;
  /** How many nodes are admitted. */
  readonly nodeCount: () => number;
  /** Whether each joining host needs an administrator's approval. */
  readonly needsApproval: () => boolean;
  /** Describes user data in this cluster, or returns undefined if there is none. Throws if it cannot check. */
  readonly detectUsage: () => Promise<string | undefined>;
  /** Called each time the merge status changes. */
  readonly onStatus: (status: MergeStatus) => Promise<void>;
  readonly timeouts: Timeouts;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
}

/** This cluster's merge status, as shown to administrators. */
export type MergeStatus =
  | { readonly kind: "alone" }
  /** `unresponsive`: the other cluster was discovered but has not reported its state. `meets`: it has, and nothing is decided yet. */
  | { readonly kind: "unresponsive" | "meets" | "yields" | "merges" | "takes-in"; readonly other: string }
  /** `use` describes the user data in this cluster. */
  | { readonly kind: "both-in-use"; readonly other: string; readonly use: string }
  /** `host` is the cluster that requires approval for new nodes, which blocks the merge. */
  | { readonly kind: "barred"; readonly other: string; readonly host: string };

/** How long the result of a usage check is reused while no decision depends on it. */
const USAGE_CACHE_MS = 10_000;

/**
 * Merges this cluster with another one that was bootstrapped while the two could not reach each other. Runs on the leader.
 * `MergePasses` and `planMerge` decide, and each decision is written to etcd before it is announced.
 */
export class MergeController {
  readonly #options: MergeControllerOptions;
  readonly #passes: MergePasses;
  #lastUsage: { readonly use: string | undefined; readonly at: Instant } | undefined;
  #status: MergeStatus | undefined;

  constructor(options: MergeControllerOptions) {
    this.#options = options;
    this.#passes = new MergePasses(options.timeouts);
  }

  /** Clears the cached state, because another server may have been the leader in the meantime. */
  restart(): void {
    this.#passes.restart();
    this.#lastUsage = undefined;
  }

  /** The status as of the last pass; undefined before the first. */
  get status(): MergeStatus | undefined {
    return this.#status;
  }

  /**
   * Runs one reconcile pass. An error postpones the decision and is only logged: the leader's other work does not depend on it.
   */
  async round(): Promise<void> {
    try {
      await this.#round();
    } catch (error) {
      this.#options.logger.warn("could not decide whether to merge with other clusters", {
        error: describeError(error),
      });
    }
  }

  async #round(): Promise<void> {
    const { others, object, clock, clusterId, nodeCount, needsApproval } = this.#options;
    const discovered = others.discovered();
    if (this.#passes.isIdle(discovered)) return;
    const stored = await object.read();
    const pass = this.#passes.start(stored, discovered, clock.now());
    if (pass.kind === "dissolved") return others.dissolve(pass.into, !stored.isAbandoned);
    if (pass.kind === "drop-request") return this.#dropAbandonRequest(stored.decision);
    if (pass.kind === "alone") return this.#setStatus({ kind: "alone" });
    const use = await this.#checkUsage(stored);
    const facts = { isInUse: use !== undefined, nodes: nodeCount(), needsApproval: needsApproval() };
    const own = { clusterId, ...ownClusterReport(stored, facts) };
    const next = await this.#decide(planMerge({ own, ...pass.observed }), stored);
    await others.announce(ownClusterReport({ ...stored, decision: next }, facts));
    await this.#setStatus(statusOf({ own, decision: next, discovered, use }));
    if (next?.kind === "dissolved") await others.dissolve(next.other, !stored.isAbandoned);
  }

  async #checkUsage({ decision, isAbandoned }: StoredMergeState): Promise<string | undefined> {
    const { clock, detectUsage } = this.#options;
    if (isAbandoned) return undefined;
    const isFresh = this.#lastUsage !== undefined && clock.now() - this.#lastUsage.at < USAGE_CACHE_MS;
    if (!isFresh || decision?.kind === "yields") {
      // An unreachable API may hold user data and may never recover, so count it as usage instead of waiting.
      const use = await detectUsage().catch((error) => `usage is unknown: ${describeError(error)}`);
      this.#lastUsage = { use, at: clock.now() };
    }
    return this.#lastUsage?.use;
  }

  /** Stores the step's decision and returns it. Returns the previous decision if another writer was first. */
  async #decide(step: MergeStep, stored: StoredMergeState): Promise<MergeDecision | undefined> {
    if (step.kind === "wait") return stored.decision;
    const { object, rng, logger } = this.#options;
    const next = mergeDecisionOf(step, toHex(rng.bytes(8)));
    if (!(await object.decide(next))) return stored.decision;
    logger.warn("made a merge decision about another cluster", { ...step });
    return next;
  }

  /** Rewriting the decision removes the request. */
  async #dropAbandonRequest(decision: MergeDecision | undefined): Promise<void> {
    const { object, logger } = this.#options;
    if (await object.decide(decision))
      logger.warn("not dissolving this cluster, because no other cluster has reported its state");
  }

  async #setStatus(status: MergeStatus): Promise<void> {
    const hasChanged = !isDeepStrictEqual(status, this.#status);
    this.#status = status;
    if (hasChanged) await this.#options.onStatus(status);
  }
}

function statusOf(seen: {
  readonly own: ClusterReportPayload;
  readonly decision: MergeDecision | undefined;
  readonly discovered: readonly OtherCluster[];
  readonly use: string | undefined;
}): MergeStatus {
  const { own, decision, discovered, use } = seen;
  if (decision?.kind === "yields") return { kind: "yields", other: decision.other };
  if (decision?.kind === "dissolved") return { kind: "merges", other: decision.other };
  const rival = discovered.find(({ standing: report }) => report?.isInUse === true);
  if (rival && use !== undefined) return { kind: "both-in-use", other: rival.clusterId, use };
  const [first] = discovered;
  if (!first) return { kind: "alone" };
  const taken = discovered.find(
    ({ clusterId }) => decision?.kind === "stays" && decision.other === clusterId,
  );
  if (taken) return { kind: "takes-in", other: taken.clusterId };
  for (const { clusterId, standing: report } of discovered) {
    const host = report && mergeBlocker(own, report);
    if (host !== undefined) return { kind: "barred", other: clusterId, host };
  }
  const unresponsive = discovered.find(({ standing: report }) => report === undefined);
  return unresponsive
    ? { kind: "unresponsive", other: unresponsive.clusterId }
    : { kind: "meets", other: first.clusterId };
}
