/** Released names of exports that were renamed. Only index.ts imports this file. */
export {
  /** @deprecated Use `scaledMembershipConfig`. */
  scaledMembershipConfig as patientMembership,
} from "./config.ts";
export {
  /** @deprecated Use `warmUp`. */
  warmUp as rehearse,
} from "./warm-up.ts";
export {
  /** @deprecated Use `MisconductReport`. */
  type MisconductReport as Misdeed,
} from "./wire/misconduct.ts";
export {
  /** @deprecated Use `ClusterRecord`. */
  type ClusterRecord as Fact,
} from "./protocol.ts";
