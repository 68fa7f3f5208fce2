import type { Focus, Variation } from "../../src/index.ts";

/** The cores with one injected bug. If the simulator misses it, its checks have a gap. */
export interface Mutant {
  readonly name: string;
  readonly nodes: number;
  readonly focus: Focus;
  readonly variation: Variation;
  /** The violation that one of the first 200 seeds must report. */
  readonly violation: RegExp;
  /** The seed that detected it in the last search. It is tried first, so that a rerun takes seconds. */
  readonly seed?: number;
  /** Injects a bug that no option can express, and returns a function that undoes it. */
  readonly install?: () => () => void;
}
