import type { NodeId } from "@cluster-os/identity";
import {
  clusterIdOf,
  KeyRing,
  openAdmission,
  openGenesis,
  openRevocation,
  type Genesis,
  type RingContents,
} from "@cluster-os/admission";
import { backoffMs, compareText, randomInteger, type Instant } from "@cluster-os/std";
import type { Address } from "@cluster-os/membership";
import { openJoinResponse, sealJoinRequest, signJoinRequest } from "./join-messages.ts";
import type { FormationContext } from "../context.ts";
import { frame } from "../records/frame.ts";
import type { Neighbour } from "../discovery/neighbours.ts";

/** The verified content of a join response. */
export interface Admitted {
  readonly genesis: Genesis;
  readonly admission: Uint8Array | undefined;
  readonly ring: RingContents;
  readonly revocations: readonly Uint8Array[];
  /** The source address of the response, which is the first gossip seed. */
  readonly from: Address;
}

/** Only members whose last beacon is within this many beacon periods get requests. */
const MEMBER_BEACONS = 3;
/**
 * The number of attempts per cluster before the next one is tried. A cluster may lack a quorum, or its
 * beacons may be replays.
 */
const TRIES_PER_CLUSTER = 3;

/** Sends join requests to one member after another, with backoff, until one responds. */
export class JoinRequester {
  readonly #context: FormationContext;
  #nonce: Uint8Array | undefined;
  #requestAt: Instant | undefined;
  #tries = 0;
  #lastTarget: NodeId | undefined;

  constructor(context: FormationContext) {
    this.#context = context;
  }

  get wakeAt(): Instant {
    return this.#requestAt ?? Infinity;
  }

  /** Whether a cluster was found and sent a request. */
  get isApplying(): boolean {
    return this.#tries > 0;
  }

  drive(now: Instant): void {
    const members = this.#members(now);
    const clusters = clustersBySize(members);
    const cluster = clusters[Math.floor(this.#tries / TRIES_PER_CLUSTER) % clusters.length];
    if (cluster === undefined) {
      this.#requestAt = undefined;
      this.#tries = 0;
      return;
    }
    // Many nodes discover a new cluster at the same time, so spread their first requests.
    const { config, rng } = this.#context;
    this.#requestAt ??= now + config.applicationMs * 0.5 * rng.fraction();
    if (now < this.#requestAt) return;
    this.#sendRequest(this.#choose(cluster));
    this.#tries += 1;
    const policy = { initialMs: config.applicationMs, maxMs: config.applicationMaxMs, factor: 2 };
    this.#requestAt = now + backoffMs(policy, Math.ceil(this.#tries / members.length), rng);
  }

  /** Verifies a join response. Returns undefined if it is not for this node, and throws if a record is invalid. */
  receive(bytes: Uint8Array, from: Address): Admitted | undefined {
    const { sealing, joinKey, identity } = this.#context;
    if (!this.#nonce) return undefined;
    const response = openJoinResponse(bytes, sealing, this.#nonce, joinKey);
    if (!response) return undefined;
    const genesis = openGenesis(response.genesis);
    if (!mayJoin(this.#context, genesis.clusterId)) return undefined;
    const isInitialMember = genesis.payload.founders.some(({ nodeId }) => nodeId === identity.nodeId);
    const authority = { clusterId: genesis.clusterId, authorityKey: genesis.payload.authorityKey };
    if (!isInitialMember) {
      if (!response.admission) return undefined;
      if (openAdmission(response.admission, authority).payload.nodeId !== identity.nodeId) return undefined;
    }
    const ring = new KeyRing(authority, { keys: response.ringKeys, records: response.ringRecords }).contents;
    for (const revocation of response.revocations) openRevocation(revocation, authority);
    return { genesis, admission: response.admission, ring, revocations: response.revocations, from };
  }

  #sendRequest(member: Neighbour): void {
    const { identity, wireguardKey, sealing, joinKey, rng, emit } = this.#context;
    this.#nonce ??= rng.bytes(16);
    const request = {
      clusterId: member.beacon.clusterId as string,
      wireguardKey,
      sealingKey: sealing.publicKey,
      nonce: this.#nonce,
    };
    const record = signJoinRequest(request, identity, joinKey);
    const bytes = frame(sealJoinRequest(record, member.beacon.sealingKey, identity, rng));
    emit({ kind: "send", to: member.address, bytes });
  }

  /** Picks a random member other than the last one, so that joining nodes spread their requests. */
  #choose(members: readonly Neighbour[]): Neighbour {
    const others = members.filter(({ beacon }) => beacon.nodeId !== this.#lastTarget);
    const choice = others.length > 0 ? others : members;
    const chosen = choice[randomInteger(this.#context.rng, choice.length)] as Neighbour;
    this.#lastTarget = chosen.beacon.nodeId;
    return chosen;
  }

  /** Lists the members of clusters that this node may join. */
  #members(now: Instant): readonly Neighbour[] {
    const { neighbours, joinKey, config, dissolutions } = this.#context;
    const wanted = wantedCluster(this.#context);
    return neighbours.seenSince(
      now - MEMBER_BEACONS * config.memberBeaconMs,
      ({ keyRelation, clusterId }) => {
        if (clusterId === undefined || (wanted !== undefined && clusterId !== wanted)) return false;
        if (dissolutions.of(clusterId)) return false;
        return keyRelation === "same-key" || !joinKey.isPresent;
      },
    );
  }
}

/** The cluster that this node has learned of, or else the configured one unless that has merged into another. */
function wantedCluster({ store, requiredClusterId, dissolutions }: FormationContext): string | undefined {
  if (store.state.genesis) return clusterIdOf(store.state.genesis);
  return requiredClusterId !== undefined && !dissolutions.of(requiredClusterId)
    ? requiredClusterId
    : undefined;
}

export function mayJoin(context: FormationContext, clusterId: string): boolean {
  return (wantedCluster(context) ?? clusterId) === clusterId;
}

/** Groups members by cluster, the largest first. The lowest cluster ID breaks ties. */
function clustersBySize(members: readonly Neighbour[]): readonly (readonly Neighbour[])[] {
  const clusters = Map.groupBy(members, ({ beacon }) => beacon.clusterId ?? "");
  return [...clusters]
    .sort(([leftId, left], [rightId, right]) => right.length - left.length || compareText(leftId, rightId))
    .map(([, cluster]) => cluster);
}
