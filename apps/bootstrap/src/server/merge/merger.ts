import { isDeepStrictEqual } from "node:util";
import type { MergerDecision, StandingPayload } from "@cluster-os/admission";
import {
  barredBy,
  planMerger,
  type MergerStep,
  type OtherCluster,
  type OwnStanding,
} from "@cluster-os/formation";
import { describeError, toHex, type Clock, type Instant, type Logger, type Rng } from "@cluster-os/std";
import type { MergerObject, StoredMerger } from "./object.ts";

/** Other clusters under the same join key, as this machine's protocol hears them. */
export interface OtherClusters {
  readonly heard: () => readonly OtherCluster[];
  readonly tell: (standing: OwnStanding) => Promise<void>;
  /** Signs that this cluster is no more, and has all members told. */
  readonly dissolve: (into: string) => Promise<void>;
}

export interface MergerOptions {
  readonly clusterId: string;
  readonly object: Pick<MergerObject, "read" | "decide">;
  readonly others: OtherClusters;
  /** How many nodes are admitted. */
  readonly nodeCount: () => number;
  /** Whether a person decides on each machine that wants in here. */
  readonly needsApproval: () => boolean;
  /** What a user made here, in words; undefined where nobody did. Throws where that cannot be told. */
  readonly lookForUse: () => Promise<string | undefined>;
  /** Hears how things stand, each time that it changes. */
  readonly tell: (verdict: MergerVerdict) => Promise<void>;
  /** How many times slower than usual the machines are. */
  readonly patience: number;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
}

/** How this cluster stands to others, for people. */
export type MergerVerdict =
  | { readonly kind: "alone" }
  /** `silent`: the other one is heard, and does not say how it stands. `meets`: it did, and nothing follows yet. */
  | { readonly kind: "silent" | "meets" | "yields" | "dissolves" | "takes-in"; readonly other: string }
  /** `use`: by what this one is. */
  | { readonly kind: "both-in-use"; readonly other: string; readonly use: string }
  /** `host`: the one of the two that lets no machine in unattended, so that neither goes. */
  | { readonly kind: "barred"; readonly other: string; readonly host: string };

/** All API servers refuse new objects so long after that was decided, in milliseconds; it takes them less than one second. */
const SETTLE_MS = 8_000;
/** What is looked at before nothing depends on it is looked at again after so long. */
const LOOK_MS = 10_000;

/**
 * On the server that leads: what becomes of this cluster and another one that was founded while the two did not hear each other.
 * `planMerger` decides, and etcd has each decision before anybody hears of it.
 */
export class Merger {
  readonly #options: MergerOptions;
  /** Whether no other cluster was heard in the last round, and nothing was left to be done. */
  #isAlone = false;
  /** Since when this server knows of the decision in force. */
  #known: { readonly id: string; readonly since: Instant } | undefined;
  #looked: { readonly use: string | undefined; readonly at: Instant } | undefined;
  #verdict: MergerVerdict | undefined;

  constructor(options: MergerOptions) {
    this.#options = options;
  }

  /** Forgets what was seen: another server may have led since. */
  restart(): void {
    this.#isAlone = false;
    this.#looked = undefined;
  }

  /** As of the last round; undefined until there was one. */
  get verdict(): MergerVerdict | undefined {
    return this.#verdict;
  }

  /** What else a leader does does not rest on it: while something cannot be told, nothing is decided. */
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
    const { others, object, clock, patience, clusterId } = this.#options;
    const heard = others.heard();
    if (heard.length === 0 && this.#isAlone) return;
    const stored = await object.read();
    const { decision } = stored;
    // Whoever decided it may not have come to say so.
    if (decision?.kind === "dissolved") return others.dissolve(decision.other);
    const partners = partnersOf(stored, heard);
    if (stored.isGivenUp && decision?.kind !== "yields" && (this.#isAlone || partners.length === 0))
      return this.#forgetWord(decision);
    this.#isAlone = heard.length === 0 && decision?.kind !== "yields";
    if (this.#isAlone) return this.#judge({ kind: "alone" });
    if (decision?.id !== this.#known?.id) this.#known = decision && { id: decision.id, since: clock.now() };
    // Before the look, which then sees all that got in.
    const isSettled = this.#known !== undefined && clock.now() - this.#known.since >= SETTLE_MS * patience;
    const use = await this.#lookForUse(stored);
    const standing = this.#standing(stored, use);
    const own = { clusterId, ...standing, ...(decision && { decision }) };
    const step = planMerger({ own, others: partners, isSettled, isGivenUp: stored.isGivenUp });
    const next = await this.#decide(step, stored);
    await others.tell({ ...standing, ...(next && { decision: next }) });
    await this.#judge(verdictOf({ own, decision: next, heard, use }));
    if (next?.kind === "dissolved") await others.dissolve(next.other);
  }

  #standing({ isGivenUp }: StoredMerger, use: string | undefined): Omit<OwnStanding, "decision"> {
    const { nodeCount, needsApproval } = this.#options;
    // Who is given up stands behind every other cluster.
    const nodes = isGivenUp ? 0 : nodeCount();
    return { isInUse: use !== undefined, nodes, ...(needsApproval() && { needsApproval: true }) };
  }

  async #lookForUse({ decision, isGivenUp }: StoredMerger): Promise<string | undefined> {
    const { clock, lookForUse } = this.#options;
    if (isGivenUp) return undefined;
    const isFresh = this.#looked !== undefined && clock.now() - this.#looked.at < LOOK_MS;
    if (!isFresh || decision?.kind === "yields") {
      // What does not answer may hold something, and may never answer: nothing is to wait for it.
      const use = await lookForUse().catch((error) => `usage is unknown: ${describeError(error)}`);
      this.#looked = { use, at: clock.now() };
    }
    return this.#looked?.use;
  }

  /** What is in force afterwards; what was, if somebody was faster. */
  async #decide(step: MergerStep, stored: StoredMerger): Promise<MergerDecision | undefined> {
    if (step.kind === "wait") return stored.decision;
    const { object, rng, logger } = this.#options;
    const next = decisionOf(step, toHex(rng.bytes(8)));
    if (!(await object.decide(next))) return stored.decision;
    logger.warn("made a merge decision about another cluster", { ...step });
    return next;
  }

  /** A person gave this cluster up while no other one said how it stands. It counts at once or never: by the next time much may be in here. */
  async #forgetWord(decision: MergerDecision | undefined): Promise<void> {
    const { object, logger } = this.#options;
    if (await object.decide(decision))
      logger.warn("not dissolving this cluster, because no other cluster has reported its state");
  }

  async #judge(verdict: MergerVerdict): Promise<void> {
    const isNews = !isDeepStrictEqual(verdict, this.#verdict);
    this.#verdict = verdict;
    if (isNews) await this.#options.tell(verdict);
  }
}

/** Those that it may go to, or take in. A person gives it up for the one that it then yields to, and for none that comes later. */
function partnersOf(
  { decision, isGivenUp }: StoredMerger,
  heard: readonly OtherCluster[],
): readonly StandingPayload[] {
  const told = heard.flatMap(({ standing }) => standing ?? []);
  if (!isGivenUp || decision?.kind !== "yields") return told;
  return told.filter(({ clusterId }) => clusterId === decision.other);
}

function decisionOf(step: Exclude<MergerStep, { kind: "wait" }>, id: string): MergerDecision | undefined {
  switch (step.kind) {
    case "yield":
      return { kind: "yields", id, other: step.to };
    case "stay":
      return { kind: "stays", id, other: step.other, answers: step.answers };
    case "dissolve":
      return { kind: "dissolved", id, other: step.into };
    case "resume":
      return undefined;
    default:
      return step satisfies never;
  }
}

function verdictOf(seen: {
  readonly own: StandingPayload;
  readonly decision: MergerDecision | undefined;
  readonly heard: readonly OtherCluster[];
  readonly use: string | undefined;
}): MergerVerdict {
  const { own, decision, heard, use } = seen;
  if (decision?.kind === "yields") return { kind: "yields", other: decision.other };
  if (decision?.kind === "dissolved") return { kind: "dissolves", other: decision.other };
  const rival = heard.find(({ standing }) => standing?.isInUse === true);
  if (rival && use !== undefined) return { kind: "both-in-use", other: rival.clusterId, use };
  const [first] = heard;
  if (!first) return { kind: "alone" };
  const taken = heard.find(({ clusterId }) => decision?.kind === "stays" && decision.other === clusterId);
  if (taken) return { kind: "takes-in", other: taken.clusterId };
  for (const { clusterId, standing } of heard) {
    const host = standing && barredBy(own, standing);
    if (host !== undefined) return { kind: "barred", other: clusterId, host };
  }
  const silent = heard.find(({ standing }) => standing === undefined);
  return silent ? { kind: "silent", other: silent.clusterId } : { kind: "meets", other: first.clusterId };
}
