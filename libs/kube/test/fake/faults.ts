import { randomInteger, type Rng } from "@cluster-os/std";

/** A fault that is injected before the response starts. */
export type RequestFault =
  | { readonly kind: "reset" }
  | { readonly kind: "status"; readonly code: number; readonly retryAfterSeconds?: number }
  /** Returns a list that is this many versions old. */
  | { readonly kind: "stale"; readonly versions: number }
  | { readonly kind: "slow"; readonly ms: number };

/** A fault that is injected into an open watch. */
export type WatchFault =
  | { readonly kind: "reset" }
  /** Closes the connection cleanly in the middle of a line. */
  | { readonly kind: "truncate" }
  | { readonly kind: "error"; readonly code: number }
  /** Sends the last events again. */
  | { readonly kind: "replay"; readonly count: number }
  /** Stops sending, but leaves the connection open. */
  | { readonly kind: "silence" }
  | { readonly kind: "end" };

/** Chooses the faults to inject. Undefined means no fault. */
export interface Faults {
  request(verb: string): RequestFault | undefined;
  /** Called after each event that is sent. */
  watch(): WatchFault | undefined;
}

export const NO_FAULTS: Faults = { request: () => undefined, watch: () => undefined };

/** Injects random faults into one in `readsPer` reads and one in `eventsPer` watch events. The seed makes them repeatable. */
export function randomFaults(
  rng: Rng,
  { readsPer, eventsPer }: { readonly readsPer: number; readonly eventsPer: number },
): Faults {
  const pick = <T>(items: readonly T[]): T => items[randomInteger(rng, items.length)] as T;
  return {
    request: (verb) => {
      if (rng.fraction() >= 1 / readsPer) return undefined;
      const faults: RequestFault[] = [
        { kind: "reset" },
        { kind: "status", code: 410 },
        { kind: "status", code: 429, retryAfterSeconds: 0 },
        { kind: "status", code: 500 },
        { kind: "status", code: 503 },
        { kind: "slow", ms: 20 },
      ];
      return pick(verb === "list" ? [...faults, { kind: "stale", versions: 400 }] : faults);
    },
    watch: () => {
      if (rng.fraction() >= 1 / eventsPer) return undefined;
      return pick<WatchFault>([
        { kind: "reset" },
        { kind: "truncate" },
        { kind: "error", code: 410 },
        { kind: "error", code: 500 },
        { kind: "replay", count: 10 },
        { kind: "silence" },
        { kind: "end" },
      ]);
    },
  };
}
