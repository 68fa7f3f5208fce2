import { openStanding, signStanding, type StandingPayload } from "@cluster-os/admission";
import { signingKeyFromSeed } from "@cluster-os/identity";
import { randomInteger, type Instant } from "@cluster-os/std";
import type { FormationContext } from "../context.ts";
import { frame } from "../records/frame.ts";
import type { Ledger } from "../records/ledger.ts";
import { openMeeting, signMeeting } from "./meeting-record.ts";
import type { Neighbour } from "../discovery/neighbours.ts";

/** How this cluster stands, by the server that leads. */
export type OwnStanding = Omit<StandingPayload, "clusterId">;

/** Another cluster under the same join key that is heard. */
export interface OtherCluster {
  readonly clusterId: string;
  /** What it said of itself lately; undefined while it says nothing, which it does only if its etcd answers. */
  readonly standing?: StandingPayload;
}

/** A member heard within this many of its beacon periods is near. */
const MEMBER_BEACONS = 3;
/** More clusters than this are not on one network by accident. */
const MAX_STANDINGS = 16;

/**
 * What clusters that hear each other say of themselves. The server that leads tells a member of the other cluster, at random; that
 * one hands it to its own servers.
 */
export class Meetings {
  readonly #context: FormationContext;
  readonly #ledger: Ledger;
  readonly #heard = new Map<string, { readonly standing: StandingPayload; readonly at: Instant }>();

  constructor(context: FormationContext, ledger: Ledger) {
    this.#context = context;
    this.#ledger = ledger;
  }

  others(now: Instant): readonly OtherCluster[] {
    const fresh = now - this.#context.config.standingFreshMs;
    return [...this.#near(now).keys()].map((clusterId) => {
      const heard = this.#heard.get(clusterId);
      return { clusterId, ...(heard && heard.at >= fresh && { standing: heard.standing }) };
    });
  }

  /** On the server that leads: this is how things stand here. */
  tell(standing: OwnStanding, now: Instant): void {
    const { store, identity, joinKeys, rng, emit } = this.#context;
    const seed = store.state.authoritySeed;
    if (!seed) return;
    const record = signStanding(this.#ledger.genesis, standing, signingKeyFromSeed(seed));
    for (const members of this.#near(now).values()) {
      const { beacon, address } = members[randomInteger(rng, members.length)] as Neighbour;
      const joinKey = joinKeys.find(beacon.tag);
      const bytes = joinKey && signMeeting(record, identity, joinKey);
      if (bytes) emit({ kind: "send", to: address, bytes: frame(bytes) });
    }
  }

  /** From a member of another cluster. Throws errors that name what is not genuine. */
  receive(bytes: Uint8Array, now: Instant): void {
    const { joinKeys, peers, emit } = this.#context;
    const accepted = joinKeys.all.filter(({ id }) => !this.#ledger.isRetired(id));
    const record = openMeeting(bytes, accepted);
    if (!record || !this.#note(record, now)) return;
    for (const { nodeId, isAlive, isServer } of peers())
      if (isAlive && isServer) emit({ kind: "tell", to: nodeId, topic: "formation/standing", body: record });
  }

  /** What another member of this cluster was told. */
  receiveRelayed(record: Uint8Array, now: Instant): void {
    this.#note(record, now);
  }

  #note(record: Uint8Array, now: Instant): boolean {
    const standing = openStanding(record);
    const { clusterId } = standing;
    if (clusterId === this.#ledger.genesis.clusterId) return false;
    this.#heard.delete(clusterId);
    this.#heard.set(clusterId, { standing, at: now });
    const oldest = this.#heard.keys().next().value;
    if (this.#heard.size > MAX_STANDINGS && oldest !== undefined) this.#heard.delete(oldest);
    return true;
  }

  /** Members of other clusters that hold a join key which lets machines in here, by their cluster. */
  #near(now: Instant): ReadonlyMap<string, readonly Neighbour[]> {
    const { neighbours, joinKeys, config } = this.#context;
    const members = neighbours.heardSince(
      now - MEMBER_BEACONS * config.memberBeaconMs,
      ({ standing, clusterId, tag }) => {
        if (standing !== "same-key" || clusterId === undefined) return false;
        const id = joinKeys.find(tag)?.id;
        return (
          clusterId !== this.#ledger.genesis.clusterId && id !== undefined && !this.#ledger.isRetired(id)
        );
      },
    );
    return Map.groupBy(members, ({ beacon }) => beacon.clusterId as string);
  }
}
