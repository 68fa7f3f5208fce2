import type { NodeView, Queue } from "./command-output.ts";
import type { DesiredDrain } from "./desired-drain.ts";
import { drainOwner, isFailureReason, isScriptFailure } from "./drain-owner.ts";
import { planDrains, type DrainAction } from "./drains.ts";
import { isDuplicateJobDrain, planDuplicateJobs, type DuplicateJobAction } from "./duplicate-jobs.ts";

/** Long enough for the node's health check to report the cause. The wait doubles with each retry. */
const RETRY_MS = 30_000;
const MAX_RETRY_MS = 3_600_000;
/** A node or job that has not failed for this long starts with the shortest wait again. */
const FORGET_MS = 2 * MAX_RETRY_MS;
/** A job that keeps failing to launch may be the cause itself, and stays held. */
const MAX_RELEASES = 4;
/** In these states the failure persists. */
const STILL_FAILING = ["COMPLETING", "INVALID_REG", "NOT_RESPONDING", "DOWN"];
const OUT_OF_SERVICE = ["DRAIN", "DOWN", "FAIL"];

export interface DrainInputs {
  readonly desired: readonly DesiredDrain[];
  readonly nodes: readonly NodeView[];
  readonly queue: Queue;
  readonly slurmConf: string;
  /** Monotonic milliseconds. */
  readonly now: number;
}

/**
 * Decides all drains, resumes and releases. A node that SLURM drained after a failure gets the desired reason if there is one, and
 * is otherwise retried with backoff. A new controller starts with no history, which only shortens the waits.
 */
export class DrainRecovery {
  readonly #nodes = new Backoff<string>();
  readonly #jobs = new Backoff<number>();
  readonly #staleReasons = new Map<string, string>();
  #siteReasons = new Map<string, string>();

  plan({
    desired,
    nodes: seen,
    queue,
    slurmConf,
    now,
  }: DrainInputs): readonly (DrainAction | DuplicateJobAction)[] {
    const hasScripts = /^(Prolog|Epilog)=/im.test(slurmConf);
    const all = seen.map((node) => this.#withoutStaleReason(node));
    const restored = this.#restoreSiteReasons(all);
    const nodes = all.filter(({ name }) => !restored.some(({ node }) => node === name));
    const unexplained = nodes.filter(
      (node) =>
        drainOwner(node, hasScripts) === "slurm" &&
        !isDuplicateJobDrain(node) &&
        !node.states.some((state) => STILL_FAILING.includes(state)) &&
        !desired.some((drain) => drain.node === node.name),
    );
    const retried = this.#nodes.due(
      unexplained.map(({ name }) => name),
      now,
    );
    const changes = [
      ...planDrains(desired, nodes, hasScripts),
      ...retried.map((node) => ({ kind: "resume", node }) as const),
    ];
    // SLURM does not report which node rejected a job, and a site's Prolog may have done so on purpose.
    const isRejectedBySite = hasScripts && nodes.some(({ reason }) => isScriptFailure(reason));
    const released = this.#jobs.due(isRejectedBySite ? [] : queue.launchFailed, now, {
      isUrgent: changes.some(({ kind }) => kind === "resume"),
      limit: MAX_RELEASES,
    });
    const stillHeld = queue.launchFailed.filter((job) => !released.includes(job));
    return [
      ...restored,
      ...planDuplicateJobs(nodes, { ...queue, launchFailed: stillHeld }, desired),
      ...changes,
      ...released.map((job) => ({ kind: "release", job }) as const),
    ];
  }

  /** A resumed node can keep its reason (seen with 24.11.5), and slurmctld appends the next failure to it. */
  #withoutStaleReason(node: NodeView): NodeView {
    const { name, states, reason, reasonBy } = node;
    if (!states.some((state) => OUT_OF_SERVICE.includes(state))) {
      this.#staleReasons.set(name, reason);
      return { ...node, reason: "" };
    }
    const stale = this.#staleReasons.get(name);
    if (stale && reasonBy === "slurm" && `${reason} : `.startsWith(`${stale} : `))
      return { ...node, reason: reason.split(" : ").findLast(isFailureReason) ?? reason };
    this.#staleReasons.delete(name);
    return node;
  }

  /** slurmd overwrites the reason of a node that is drained already, after which an administrator's drain would look like its own. */
  #restoreSiteReasons(nodes: readonly NodeView[]): readonly DrainAction[] {
    const before = this.#siteReasons;
    this.#siteReasons = new Map();
    const actions: DrainAction[] = [];
    for (const node of nodes) {
      const earlier = before.get(node.name);
      if (earlier !== undefined && isFailureReason(node.reason)) {
        this.#siteReasons.set(node.name, earlier);
        actions.push({ kind: "drain", node: node.name, reason: earlier });
      } else if (node.reason !== "" && drainOwner(node, false) === "site")
        this.#siteReasons.set(node.name, node.reason);
    }
    return actions;
  }
}

class Backoff<Key> {
  readonly #entries = new Map<Key, { tries: number; since: number | undefined; seenAt: number }>();

  /** The failing keys that have waited long enough. Each counts as tried. */
  due(failing: readonly Key[], now: number, { isUrgent = false, limit = Infinity } = {}): readonly Key[] {
    const current = new Set(failing);
    for (const [key, entry] of this.#entries) {
      if (current.has(key)) continue;
      entry.since = undefined;
      if (now - entry.seenAt > FORGET_MS) this.#entries.delete(key);
    }
    return failing.filter((key) => {
      const { tries = 0, since = now } = this.#entries.get(key) ?? {};
      const waitMs = isUrgent ? 0 : Math.min(MAX_RETRY_MS, RETRY_MS * 2 ** tries);
      const isDue = tries < limit && now - since >= waitMs;
      this.#entries.set(key, { tries: tries + Number(isDue), since: isDue ? now : since, seenAt: now });
      return isDue;
    });
  }
}
