import { plainSwimConfig, type MembershipConfig } from "@cluster-os/membership";
import type { Conditions } from "@cluster-os/simulator";

/** The network conditions and process stalls of a simulation run. */
export interface Scenario {
  readonly name: string;
  readonly conditions: Conditions;
  /** If set, one member in four stalls repeatedly for 20 s. This is the mean time between its stalls, in milliseconds. */
  readonly awakeMs?: number;
}

const lossy = (loss: number): Conditions => ({ loss, duplication: 0, delayMs: [0.2, 2] });

export const SCENARIOS: readonly Scenario[] = [
  { name: "0 % loss", conditions: lossy(0) },
  { name: "5 % loss", conditions: lossy(0.05) },
  { name: "20 % loss", conditions: lossy(0.2) },
  { name: "stalls of 20 s, 40 s between", conditions: lossy(0), awakeMs: 40_000 },
  // Members run just long enough to suspect a peer, but not to receive its reply. Lifeguard was designed for this case (Dadgar et
  // al. 2018, section 5, where members run for as little as a millisecond).
  { name: "0.1 s between, 5 % loss", conditions: lossy(0.05), awakeMs: 100 },
  { name: "0.004 s between", conditions: lossy(0), awakeMs: 4 },
  { name: "0.004 s between, 5 % loss", conditions: lossy(0.05), awakeMs: 4 },
];

/** A variant of the failure detector. */
export interface Variant {
  readonly name: string;
  readonly config: Partial<MembershipConfig>;
}

export const VARIANTS: readonly [Variant, Variant, Variant] = [
  { name: "plain SWIM", config: plainSwimConfig },
  { name: "with Lifeguard", config: { stallMs: Infinity } },
  { name: "and local stall detection", config: {} },
];
