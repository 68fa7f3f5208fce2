/** Released names of exports that were renamed. Only index.ts imports this file. */
export {
  /** @deprecated Use `canBeServer`. */
  canBeServer as canServe,
} from "./fitness.ts";
export {
  /** @deprecated Use `desiredVoters`. */
  desiredVoters as wantedVoters,
} from "./autopilot/plan.ts";
