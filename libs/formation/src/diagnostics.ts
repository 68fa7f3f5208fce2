import type { Instant } from "@cluster-os/std";
import type { Diagnostic } from "./diagnostic.ts";

/** A condition expires if it is not reported again within this time. */
const EXPIRY_MS = 60_000;
const MAX_CONDITIONS = 100;

/** The active conditions. Each is announced once when it starts, not each time that it is observed. */
export class Diagnostics {
  readonly #active = new Map<string, { readonly diagnostic: Diagnostic; readonly until: Instant }>();

  /**
   * Records a condition and returns whether it is new. With `isLasting`, it stays active until the process
   * exits.
   */
  note(diagnostic: Diagnostic, now: Instant, isLasting = false): boolean {
    this.#expire(now);
    const name = nameOf(diagnostic);
    const isNew = !this.#active.has(name);
    if (isNew && this.#active.size >= MAX_CONDITIONS) return false;
    this.#active.set(name, { diagnostic, until: isLasting ? Infinity : now + EXPIRY_MS });
    return isNew;
  }

  list(now: Instant): readonly Diagnostic[] {
    this.#expire(now);
    return [...this.#active.values()].map(({ diagnostic }) => diagnostic);
  }

  #expire(now: Instant): void {
    for (const [name, { until }] of this.#active) if (until < now) this.#active.delete(name);
  }
}

/** Returns a condition's deduplication key: its kind and its subject. */
function nameOf(diagnostic: Diagnostic): string {
  switch (diagnostic.kind) {
    case "foreign-tag":
    case "incompatible-version":
    case "duplicate-identity":
      return `${diagnostic.kind} ${diagnostic.nodeId}`;
    case "other-cluster":
      return `${diagnostic.kind} ${diagnostic.clusterId}`;
    default:
      return diagnostic.kind;
  }
}
