/** Released names of exports that were renamed. Only index.ts imports this file. */
export {
  /** @deprecated Use `TimeNode`. */
  type TimeNode as TimePlace,
} from "./config.ts";
export {
  /** @deprecated Use `ClockCondition`. */
  type ClockCondition as ClockJudgement,
  /** @deprecated Use `evaluateClock`. */
  evaluateClock as judgeClock,
} from "./clock-condition.ts";
export {
  /** @deprecated Use `DesiredChronyConfig`. */
  type DesiredChronyConfig as TimeWish,
} from "./plan.ts";
