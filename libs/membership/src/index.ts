/**
 * Failure detection and gossip without I/O: SWIM (Das, Gupta, Motivala 2002) with Lifeguard's local health
 * (Dadgar, Phillips, Currey 2018). It spreads the nodes' own statements and signed cluster records, and decides only
 * which nodes are alive.
 */
export { hostOf } from "./address.ts";
export {
  defaultMembershipConfig,
  scaledMembershipConfig,
  plainSwimConfig,
  type MembershipConfig,
} from "./config.ts";
export type { Misconduct, MisconductReport } from "./wire/misconduct.ts";
export type { MembershipCounters } from "./counters.ts";
export { NodeDescription, type Address, type Member, type MemberStatus } from "./table/member.ts";
export { Membership } from "./membership.ts";
export type {
  Datagram,
  ClusterRecord,
  MembershipEffect,
  MembershipInput,
  MembershipOptions,
  RingKey,
} from "./protocol.ts";
export { warmUp } from "./warm-up.ts";
export { SOUND_RULES, type MembershipRules } from "./rules.ts";
export { MEMBERSHIP_KIND, WIRE_VERSION } from "./wire/sealing.ts";
export * from "./deprecated.ts";
