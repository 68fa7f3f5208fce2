import { openClusterReport, signClusterReport, type ClusterReportPayload } from "@cluster-os/admission";
import { signingKeyFromSeed } from "@cluster-os/identity";
import { randomInteger, type Instant } from "@cluster-os/std";
import type { FormationContext } from "../context.ts";
import { frame } from "../records/frame.ts";
import type { Ledger } from "../records/ledger.ts";
import { openReportEnvelope, signReportEnvelope } from "./report-envelope.ts";
import type { Neighbour } from "../discovery/neighbours.ts";

/** This cluster's status, as the leading server reports it. */
export type OwnClusterReport = Omit<ClusterReportPayload, "clusterId">;

/** Another visible cluster that uses the same join key. */
export interface OtherCluster {
  readonly clusterId: string;
  /** Its recent status report, if any. A cluster reports only while its etcd responds. */
  readonly standing?: ClusterReportPayload;
}

/** A member is visible if its last beacon is within this many beacon periods. */
const MEMBER_BEACONS = 3;
/** More clusters than this on one network are not an accident. */
const MAX_REPORTS = 16;

/**
 * Exchanges status reports between clusters that see each other. The leading server sends its report to a
 * random member of the other cluster, which forwards it to its own servers.
 */
export class ReportExchange {
  readonly #context: FormationContext;
  readonly #ledger: Ledger;
  readonly #reports = new Map<string, { readonly report: ClusterReportPayload; readonly at: Instant }>();

  constructor(context: FormationContext, ledger: Ledger) {
    this.#context = context;
    this.#ledger = ledger;
  }

  others(now: Instant): readonly OtherCluster[] {
    const fresh = now - this.#context.config.standingFreshMs;
    return [...this.#near(now).keys()].map((clusterId) => {
      const received = this.#reports.get(clusterId);
      return { clusterId, ...(received && received.at >= fresh && { standing: received.report }) };
    });
  }

  /** On the leading server: sends this cluster's status to the other clusters. */
  report(own: OwnClusterReport, now: Instant): void {
    const { store, identity, joinKeys, rng, emit } = this.#context;
    const seed = store.state.authoritySeed;
    if (!seed) return;
    const record = signClusterReport(this.#ledger.genesis, own, signingKeyFromSeed(seed));
    for (const members of this.#near(now).values()) {
      const { beacon, address } = members[randomInteger(rng, members.length)] as Neighbour;
      const joinKey = joinKeys.find(beacon.tag);
      const bytes = joinKey && signReportEnvelope(record, identity, joinKey);
      if (bytes) emit({ kind: "send", to: address, bytes: frame(bytes) });
    }
  }

  /** Handles a report from a member of another cluster. Throws if it is invalid. */
  receive(bytes: Uint8Array, now: Instant): void {
    const { joinKeys, peers, emit } = this.#context;
    const accepted = joinKeys.all.filter(({ id }) => !this.#ledger.isRetired(id));
    const record = openReportEnvelope(bytes, accepted);
    if (!record || !this.#note(record, now)) return;
    for (const { nodeId, isAlive, isServer } of peers())
      if (isAlive && isServer)
        emit({ kind: "send-to-member", to: nodeId, topic: "formation/standing", body: record });
  }

  /** Handles a report that another member of this cluster relayed. */
  receiveRelayed(record: Uint8Array, now: Instant): void {
    this.#note(record, now);
  }

  #note(record: Uint8Array, now: Instant): boolean {
    const report = openClusterReport(record);
    const { clusterId } = report;
    if (clusterId === this.#ledger.genesis.clusterId) return false;
    this.#reports.delete(clusterId);
    this.#reports.set(clusterId, { report, at: now });
    const oldest = this.#reports.keys().next().value;
    if (this.#reports.size > MAX_REPORTS && oldest !== undefined) this.#reports.delete(oldest);
    return true;
  }

  /** Groups by cluster the members of other clusters whose join key is valid for this one. */
  #near(now: Instant): ReadonlyMap<string, readonly Neighbour[]> {
    const { neighbours, joinKeys, config } = this.#context;
    const members = neighbours.seenSince(
      now - MEMBER_BEACONS * config.memberBeaconMs,
      ({ keyRelation, clusterId, tag }) => {
        if (keyRelation !== "same-key" || clusterId === undefined) return false;
        const id = joinKeys.find(tag)?.id;
        return (
          clusterId !== this.#ledger.genesis.clusterId && id !== undefined && !this.#ledger.isRetired(id)
        );
      },
    );
    return Map.groupBy(members, ({ beacon }) => beacon.clusterId as string);
  }
}
