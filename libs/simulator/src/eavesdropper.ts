import { decodeNodeState } from "@cluster-os/formation";
import { Membership, MEMBERSHIP_KIND } from "@cluster-os/membership";
import { invariant, seededRng } from "@cluster-os/std";
import type { SimulatedNode } from "./simulated-node.ts";

/**
 * Captures every message on the network and tries one node's ring keys on it, even if that node is revoked.
 */
export class Eavesdropper {
  readonly #owner: SimulatedNode;
  readonly #membership: Membership;
  overheard = 0;
  opened = 0;

  /** `member` supplies the cluster ID. */
  constructor(owner: SimulatedNode, member: SimulatedNode) {
    const { identity, disk } = owner;
    const clusterId = member.protocol?.status.clusterId;
    const description = member.protocol?.members()[0]?.description;
    invariant(clusterId !== undefined && description, "a member knows its cluster");
    this.#owner = owner;
    this.#membership = new Membership({
      identity,
      rng: seededRng(1),
      clusterId,
      ringKeys: decodeNodeState(disk).ringKeys,
      bootCounter: 1,
      description,
      isAdmitted: () => true,
      verifyFact: () => undefined,
      now: 0,
    });
  }

  /**
   * Counts a message as decrypted if its key is known, because a key holder can also supply the datagram's
   * audience.
   */
  overhear(from: SimulatedNode, bytes: Uint8Array): void {
    if (from === this.#owner || bytes[0] !== MEMBERSHIP_KIND) return;
    this.overheard += 1;
    const before = this.#membership.counters().unknownKey;
    this.#membership.step({ kind: "datagram", from: from.address, bytes }, 0);
    if (this.#membership.counters().unknownKey === before) this.opened += 1;
  }
}
