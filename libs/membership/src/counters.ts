/** Monotonic counters of accepted and rejected messages and updates. */
export interface MembershipCounters {
  /** Messages that were processed. */
  accepted: number;
  /** Not a membership message, or of another protocol version. */
  malformed: number;
  /** Messages from another cluster. */
  foreign: number;
  /** Encrypted with a gossip key that this node lacks. Either the sender or this node is behind. */
  unknownKey: number;
  /**
   * Failed to decrypt: addressed to another node, encrypted with a different key than its ID names, or
   * modified.
   */
  unopened: number;
  /** Received before, or sent before the sender's last start. */
  replayed: number;
  /** Decrypted, but the sender's proof is invalid. */
  forged: number;
  /** Authentic, but the sender is not admitted. Its cluster records were still processed. */
  unadmitted: number;
  /** Updates that are malformed or not signed by the node that they describe. */
  badNews: number;
  /** Cluster records that `verifyFact` rejected. */
  badFacts: number;
  /** Updates that were skipped because their sender is rate-limited for invalid data. */
  unread: number;
  /** User messages to nodes whose address is unknown. */
  undeliverable: number;
  /**
   * Statements that are signed with this node's key but that it did not create. Either the disk was cloned
   * and both copies are running, or the boot counter was lost.
   */
  ownKeyElsewhere: number;
  /** How often this node refuted an accusation. */
  refutations: number;
  /** How often this process stalled. */
  stalls: number;
}

export function zeroCounters(): MembershipCounters {
  return {
    accepted: 0,
    malformed: 0,
    foreign: 0,
    unknownKey: 0,
    unopened: 0,
    replayed: 0,
    forged: 0,
    unadmitted: 0,
    badNews: 0,
    badFacts: 0,
    unread: 0,
    undeliverable: 0,
    ownKeyElsewhere: 0,
    refutations: 0,
    stalls: 0,
  };
}
