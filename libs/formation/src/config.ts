import { Timeouts } from "@cluster-os/std";

/** All fields except the first are milliseconds. The defaults suit nodes on one LAN, and tests shorten them. */
export interface FormationConfig {
  /** The maximum number of servers in the genesis record. */
  readonly maxServers: number;
  /** The beacon interval of a node that is not a member, with 25% jitter. */
  readonly beaconMs: number;
  /** The beacon interval of a member. */
  readonly memberBeaconMs: number;
  /** A candidate expires this long after its last beacon. */
  readonly candidateFreshMs: number;
  /** How long a node listens for an existing cluster before it helps to bootstrap one. */
  readonly listenMs: number;
  /**
   * How long a node waits for a cluster whose beacons have stopped, for example because its only member
   * reboots.
   */
  readonly silentClusterMs: number;
  /** How long initial members wait for a DHCP lease if none of them has an IPv4 network or a configured address plan. */
  readonly leaseWaitMs: number;
  /** Without `expect`: how long the set of candidates must be stable before genesis. */
  readonly stableViewMs: number;
  /** Without `expect`: the same wait for a node that sees no other. */
  readonly aloneMs: number;
  /** How long a ballot waits for the remaining candidates once it has a quorum. */
  readonly quorumPatienceMs: number;
  /** The retransmission interval of ballot requests. */
  readonly ballotResendMs: number;
  /** An undecided ballot is abandoned after this time, and retried after a random delay. */
  readonly ballotTimeoutMs: number;
  /** The base of the random delay before a node that is not first in order proposes. */
  readonly ballotBackoffMs: number;
  /**
   * The initial delay before a join request is retried with another member. It doubles up to
   * `applicationMaxMs`.
   */
  readonly applicationMs: number;
  readonly applicationMaxMs: number;
  /** An initializer that was not seen alive for this long is replaced. */
  readonly initialiserGraceMs: number;
  /** The interval of a server's bootstrap epoch reports, until the cluster is established. */
  readonly epochReportMs: number;
  /** The delay between a revocation and the gossip key rotation, so that several revocations share one rotation. */
  readonly ringFollowMs: number;
  /** A staged gossip key becomes active once all live members have it, or at the latest after this time. */
  readonly ringActivateMs: number;
  /**
   * How long older gossip keys still decrypt after a newer one became active on this node. Then they are
   * deleted.
   */
  readonly ringRetireMs: number;
  /** The initial delay before a member requests a missing gossip key again. It doubles up to `ringAskMaxMs`. */
  readonly ringAskMs: number;
  readonly ringAskMaxMs: number;
  /** How long another cluster's status report stays valid. */
  readonly standingFreshMs: number;
  /** Changes that need not be stored before a response are batched and written after this delay. */
  readonly lazyPersistMs: number;
}

export const DEFAULT_FORMATION_CONFIG: FormationConfig = {
  maxServers: 5,
  beaconMs: 500,
  memberBeaconMs: 5_000,
  candidateFreshMs: 3_000,
  listenMs: 2_000,
  silentClusterMs: 180_000,
  leaseWaitMs: 12_000,
  stableViewMs: 10_000,
  aloneMs: 60_000,
  quorumPatienceMs: 1_000,
  ballotResendMs: 400,
  ballotTimeoutMs: 3_000,
  ballotBackoffMs: 2_000,
  applicationMs: 1_000,
  applicationMaxMs: 15_000,
  initialiserGraceMs: 10_000,
  epochReportMs: 1_000,
  ringFollowMs: 2_000,
  ringActivateMs: 15_000,
  ringRetireMs: 60_000,
  ringAskMs: 500,
  ringAskMaxMs: 5_000,
  standingFreshMs: 20_000,
  lazyPersistMs: 1_000,
};

/**
 * Multiplies the response timeouts by `timeoutScale`, for slow hardware. Otherwise every ballot could time
 * out there, and no cluster would ever form. Beacon and report intervals do not change.
 */
export function scaledFormationConfig(timeoutScale: number): Partial<FormationConfig> {
  if (timeoutScale === 1) return {};
  const timeouts = new Timeouts(timeoutScale);
  const longer = [
    ...(["candidateFreshMs", "quorumPatienceMs", "ballotResendMs", "ballotTimeoutMs"] as const),
    ...(["ballotBackoffMs", "applicationMs", "initialiserGraceMs", "standingFreshMs"] as const),
    ...(["leaseWaitMs", "silentClusterMs"] as const),
  ];
  const { applicationMs, applicationMaxMs } = DEFAULT_FORMATION_CONFIG;
  return {
    ...Object.fromEntries(longer.map((name) => [name, timeouts.ms(DEFAULT_FORMATION_CONFIG[name])])),
    // Not scaled in full: at ten times 15 s, a lost response would cost minutes.
    applicationMaxMs: Math.max(applicationMaxMs, timeouts.ms(2 * applicationMs)),
  };
}
