/** The minimum cluster sizes for three and for five servers. */
export interface VoterThresholds {
  readonly three: number;
  readonly five: number;
}

export const DEFAULT_VOTER_THRESHOLDS: VoterThresholds = { three: 3, five: 7 };

/**
 * Returns the target number of control-plane servers for `size` members: 1, 3 or 5, and at most `most`. It is
 * always odd, because an even number tolerates no more failures than the odd number below it. Two nodes
 * therefore have one server, and its failure stops the API.
 */
export function voterCount(
  size: number,
  most = 5,
  { three, five }: VoterThresholds = DEFAULT_VOTER_THRESHOLDS,
): number {
  if (size < three) return 1;
  return Math.min(size < five ? 3 : 5, most);
}
