import type { planIndex } from "@cluster-os/admission";
import type { FormationConfig, FormationRules } from "@cluster-os/formation";
import type { MembershipConfig, MembershipRules } from "@cluster-os/membership";
import type { Instant } from "@cluster-os/std";
import type { Focus } from "./faults.ts";

/** Components that tests replace with broken ones, to show that the bug is detected. */
export interface Variation {
  readonly rules?: Partial<FormationRules>;
  readonly membershipRules?: Partial<MembershipRules>;
  readonly membershipConfig?: Partial<MembershipConfig>;
  readonly formationConfig?: Partial<FormationConfig>;
  /** Maps the written state to the state that is read after a restart. */
  readonly readDisk?: (disk: Uint8Array | undefined) => Uint8Array | undefined;
  /** Delays persistence by this much relative to the effects that follow it. The correct value is 0. */
  readonly persistLateMs?: number;
  /** Whether a node wipes its Kubernetes state from a superseded bootstrap epoch. */
  readonly wipesStale?: boolean;
  /** Chooses the index of a joining node. */
  readonly planIndex?: typeof planIndex;
}

export interface SimulationOptions extends Variation {
  readonly seed: number;
  readonly machines: number;
  /** Defaults to "all". */
  readonly focus?: Focus;
}

export interface Outcome {
  /** Virtual time until the run ended with a healthy cluster. */
  readonly durationMs: Instant;
  /**
   * The run's longest virtual time from the end of a series of faults until all members agreed on which nodes
   * are alive.
   */
  readonly convergedMs: number;
  /** Likewise, until all nodes were members and Kubernetes was established. */
  readonly wellMs: number;
  readonly steps: number;
  readonly epochs: number;
  /** More than one only without `expect`. */
  readonly clusters: number;
  /** The initializer failed permanently at the one point after which only an administrator can recover. */
  readonly needsPerson: boolean;
}

/** A failed run. The message contains the seed that reproduces it and its last events. */
export class SimulationError extends Error {
  override readonly name = "SimulationError";
}
