import type { BackoffPolicy } from "@cluster-os/std";

/** Timing and size parameters of the protocol. The defaults suit a LAN. */
export interface MembershipConfig {
  /** One member is probed in each interval, in milliseconds. */
  readonly probeIntervalMs: number;
  /** How long to wait for an ack before requesting indirect probes, in milliseconds. */
  readonly probeTimeoutMs: number;
  /** How many members relay an indirect probe. */
  readonly indirectProbes: number;
  /**
   * The minimum suspicion timeout for up to ten members, in milliseconds. It grows with log10 of the member
   * count.
   */
  readonly suspicionMs: number;
  /** An unconfirmed suspicion lasts this many times the minimum. */
  readonly suspicionMaxFactor: number;
  /** How many confirmations reduce a suspicion to the minimum timeout. */
  readonly suspicionConfirmations: number;
  /**
   * The local health score ranges from 0 (healthy) to one less than this. It scales intervals and timeouts
   * (Lifeguard).
   */
  readonly awarenessLimit: number;
  /** The interval at which queued updates are retransmitted, in milliseconds. */
  readonly gossipIntervalMs: number;
  /**
   * The minimum gap before a round with new updates, in milliseconds. After a quiet period, they are sent
   * immediately.
   */
  readonly newsIntervalMs: number;
  /** How many members receive each gossip round. */
  readonly gossipFanout: number;
  /**
   * How long failed members still receive gossip, in milliseconds. That is how they learn that they are
   * considered failed.
   */
  readonly gossipToFailedMs: number;
  /** Each update is sent this many times log10(member count + 1), rounded up. */
  readonly retransmitFactor: number;
  /**
   * The interval of full state comparisons with a random member, in milliseconds. It is longer above 32
   * members.
   */
  readonly pushPullIntervalMs: number;
  /**
   * An extra comparison runs 1 to 1.5 times this long after a member joins or a comparison finds a
   * difference, in milliseconds.
   */
  readonly joinPushPullMs: number;
  /** The initial and maximum backoff for redialing failed members and unresponsive seeds, in milliseconds. */
  readonly redialInitialMs: number;
  readonly redialMaxMs: number;
  /** Messages are packed up to this size in bytes. The driver sends larger ones over TCP. */
  readonly datagramBytes: number;
  /** Larger payloads are split into several messages. In bytes, and below the driver's limit of 4 MiB. */
  readonly streamBytes: number;
  /**
   * A step that runs this many milliseconds after `wakeAt` means that this node stalled. That time is not
   * counted.
   */
  readonly stallMs: number;
}

export const defaultMembershipConfig: MembershipConfig = {
  probeIntervalMs: 1_000,
  probeTimeoutMs: 500,
  indirectProbes: 3,
  suspicionMs: 2_500,
  suspicionMaxFactor: 4,
  suspicionConfirmations: 1,
  awarenessLimit: 8,
  gossipIntervalMs: 200,
  newsIntervalMs: 40,
  gossipFanout: 3,
  gossipToFailedMs: 10_000,
  retransmitFactor: 4,
  pushPullIntervalMs: 30_000,
  joinPushPullMs: 1_000,
  redialInitialMs: 1_000,
  redialMaxMs: 30_000,
  datagramBytes: 1_200,
  streamBytes: 1_048_576,
  stallMs: 500,
};

export function redialPolicy({ redialInitialMs, redialMaxMs }: MembershipConfig): BackoffPolicy {
  return { initialMs: redialInitialMs, maxMs: redialMaxMs, factor: 2 };
}

/**
 * Multiplies the response timeouts by `timeoutScale`, for slow hardware. Failures are detected that much
 * later, and slow members are not declared failed. The gossip interval does not change.
 */
export function scaledMembershipConfig(timeoutScale: number): Partial<MembershipConfig> {
  if (timeoutScale === 1) return {};
  const longer = [
    ...(["probeIntervalMs", "probeTimeoutMs", "suspicionMs", "gossipToFailedMs"] as const),
    ...(["redialInitialMs", "stallMs"] as const),
  ];
  return Object.fromEntries(longer.map((name) => [name, defaultMembershipConfig[name] * timeoutScale]));
}

/**
 * SWIM without Lifeguard, as a baseline for measurements: no local health score, a fixed suspicion timeout,
 * and no stall detection. A suspect is still notified first.
 */
export const plainSwimConfig: Partial<MembershipConfig> = {
  awarenessLimit: 1,
  suspicionMaxFactor: 1,
  stallMs: Infinity,
};
