import { backoffMs, type BackoffPolicy, type Rng } from "@cluster-os/std";
import type { KubeError } from "../client/error.ts";

/**
 * An informer's actions:
 * - list: fetch all objects at the latest version.
 * - watch: stream the changes after the last seen version.
 * - audit: fetch all objects at the last seen version. They match the store unless an event was missed.
 */
export type InformerAction = "list" | "watch" | "audit";

/** The result of an action. "stalled": a watch closed at once without events. "stale": a list was older than the store. */
export type ActionResult = "done" | "stalled" | "stale" | KubeError;

export interface NextAction {
  readonly action: InformerAction;
  /** The delay before the action, in milliseconds. */
  readonly afterMs: number;
  /** The number of consecutive failures. */
  readonly failures: number;
}

/** The first retry is quick, because most failures are a single broken connection. */
export const BACKOFF: BackoffPolicy = { initialMs: 100, maxMs: 30_000, factor: 2 };

/** After this many consecutive stale lists, the informer assumes a restore from a backup instead of a lagging server. */
export const STALE_LISTS = 5;

/** Chooses the informer's next action from the result of the last one. */
export function planNext(
  action: InformerAction,
  result: ActionResult,
  state: { readonly failures: number; readonly isAuditDue: boolean; readonly backoff: BackoffPolicy },
  rng: Rng,
): NextAction {
  if (result === "done") {
    // A successful list does not reset the failures. Otherwise lists and failing watches would alternate without backoff.
    if (action !== "watch") return { action: "watch", afterMs: 0, failures: state.failures };
    return { action: state.isAuditDue ? "audit" : "watch", afterMs: 0, failures: 0 };
  }
  const failures = state.failures + 1;
  const afterMs = backoffMs(state.backoff, failures, rng);
  if (result === "stalled") return { action: "watch", afterMs, failures };
  if (result === "stale") return { action: "list", afterMs, failures };
  // The requested version has been compacted, so list again. The first attempt needs no delay.
  if (result.isExpired) return { action: "list", afterMs: failures === 1 ? 0 : afterMs, failures };
  const wait = Math.max(afterMs, result.retryAfterMs ?? 0);
  if (action === "list") return { action: "list", afterMs: wait, failures };
  // If every watch is cut off, for example by a proxy with a one-minute limit, none ends cleanly, so audit after those too. Do
  // not add an audit to the load of a server that returns errors. A failed audit waits for the next interval, because the watch
  // matters more.
  const isCut = action === "watch" && result.status === undefined;
  return { action: isCut && state.isAuditDue ? "audit" : "watch", afterMs: wait, failures };
}

/**
 * Returns whether `version` is at or before `seen`. Resource versions are integers that increase with every write. Versions
 * that are not integers cannot be compared and count as new.
 */
export function isSeen(version: string | undefined, seen: string | undefined): boolean {
  if (version === undefined || seen === undefined) return false;
  if (!NUMBER.test(version) || !NUMBER.test(seen)) return false;
  return version.length === seen.length ? version <= seen : version.length < seen.length;
}

const NUMBER = /^(0|[1-9][0-9]*)$/;
