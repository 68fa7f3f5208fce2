/** Released names of exports that were renamed. Only index.ts imports this file. */
export {
  /** @deprecated Use `scaledFormationConfig`. */
  scaledFormationConfig as patientFormation,
} from "./config.ts";
export {
  /** @deprecated Use `JoiningNode`. */
  type JoiningNode as ApplicantView,
} from "./effect.ts";
export {
  /** @deprecated Use `OwnClusterReport`. */
  type OwnClusterReport as OwnStanding,
} from "./merge/report-exchange.ts";
export {
  /** @deprecated Use `compareClusterReports`. */
  compareClusterReports as compareStandings,
  /** @deprecated Use `mergeBlocker`. */
  mergeBlocker as barredBy,
  /** @deprecated Use `MergeObserved`. */
  type MergeObserved as MergerObserved,
  /** @deprecated Use `MergeStep`. */
  type MergeStep as MergerStep,
  /** @deprecated Use `planMerge`. */
  planMerge as planMerger,
} from "./merge/plan.ts";
