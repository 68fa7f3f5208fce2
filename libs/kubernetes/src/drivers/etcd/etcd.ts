import { KubernetesError } from "../../errors.ts";
import {
  decodeSnapshotLine,
  isMemberHealthy,
  MemberList,
  MemberStatus,
  type EtcdMember,
} from "../../plan/etcd.ts";
import { PATHS } from "../../settings.ts";
import type { Host, HttpsResponse } from "../host/host.ts";

/** The endpoint and client credentials for etcd. They differ between distributions. */
export interface EtcdAccess {
  /** The client URL of this node's member. */
  readonly url: string;
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
  /** Converts a listed member so that its name is the node name and its client URLs serve HTTP. */
  readonly normalizeMember: (member: EtcdMember) => EtcdMember;
}

/** Access to kubeadm's etcd, with the client certificate that kubeadm creates for health checks. */
export const KUBEADM_ETCD: EtcdAccess = {
  url: "https://127.0.0.1:2379",
  ca: `${PATHS.etcdPki}/ca.crt`,
  certificate: `${PATHS.etcdPki}/healthcheck-client.crt`,
  key: `${PATHS.etcdPki}/healthcheck-client.key`,
  normalizeMember: (member) => member,
};

/** The host methods that the etcd client needs. */
export type EtcdHost = Pick<Host, "readFile" | "request" | "download">;

/** A snapshot can be several hundred megabytes, and is base64-encoded in transit. */
const SNAPSHOT_TIMEOUT_MS = 300_000;

/** Defragmentation reads and writes up to two gigabytes. */
const DEFRAGMENT_TIMEOUT_MS = 120_000;

export async function saveSnapshot(
  { host }: { readonly host: Host },
  access: EtcdAccess,
  path: string,
  signal: AbortSignal,
): Promise<void> {
  const etcd = await Etcd.open(host, access);
  if (!etcd) throw new KubernetesError("only a server can take an etcd snapshot");
  await etcd.save(path, signal);
}

/** A client for one etcd member. It uses the JSON gateway of the gRPC API (etcd documentation, "gRPC gateway"). */
export class Etcd {
  readonly #host: EtcdHost;
  readonly #url: string;
  readonly #ca: string;
  readonly #client: { readonly certificate: string; readonly key: string };
  readonly #normalizeMember: EtcdAccess["normalizeMember"];

  private constructor(
    host: EtcdHost,
    url: string,
    ca: string,
    client: { readonly certificate: string; readonly key: string },
    normalizeMember: EtcdAccess["normalizeMember"],
  ) {
    this.#host = host;
    this.#url = url;
    this.#ca = ca;
    this.#client = client;
    this.#normalizeMember = normalizeMember;
  }

  /** Returns a client for the local member, or undefined if this node has no etcd certificates and so is not a server. */
  static async open(host: EtcdHost, access: EtcdAccess): Promise<Etcd | undefined> {
    const [ca, certificate, key] = await Promise.all(
      [access.ca, access.certificate, access.key].map((path) => host.readFile(path)),
    );
    if (ca === undefined || certificate === undefined || key === undefined) return undefined;
    return new Etcd(host, access.url, ca, { certificate, key }, access.normalizeMember);
  }

  /** Returns a client for another member, with the same credentials. */
  at(url: string): Etcd {
    return new Etcd(this.#host, url, this.#ca, this.#client, this.#normalizeMember);
  }

  async members(signal: AbortSignal, timeoutMs = 5000): Promise<readonly EtcdMember[]> {
    // The member's local view may be stale, but it is the only one available without a quorum.
    return this.#list(false, signal, timeoutMs);
  }

  /** Lists the members with a linearizable read. Throws without a quorum. */
  linearizableMembers(signal: AbortSignal, timeoutMs = 5000): Promise<readonly EtcdMember[]> {
    return this.#list(true, signal, timeoutMs);
  }

  /** Returns the member's status, or undefined if it is unhealthy or does not respond within a second. */
  async status(signal: AbortSignal): Promise<MemberStatus | undefined> {
    try {
      const status = MemberStatus.parse(await this.#query("maintenance/status", {}, signal, 1000));
      return isMemberHealthy(status) ? status : undefined;
    } catch {
      signal.throwIfAborted();
      return undefined;
    }
  }

  /** Returns another member's status. A member that never started has no client URL to query. */
  async statusOf(member: EtcdMember, signal: AbortSignal): Promise<MemberStatus | undefined> {
    const [url] = member.clientURLs;
    return url === undefined ? undefined : this.at(url).status(signal);
  }

  /** Adds a learner, which replicates data but does not vote. etcd allows one learner at a time. */
  async addLearner(peerUrl: string, signal: AbortSignal): Promise<void> {
    await this.#post("cluster/member/add", { peerURLs: [peerUrl], isLearner: true }, signal);
  }

  /** Promotes a learner to a voter. etcd rejects this until the learner has caught up. */
  async promote(member: EtcdMember, signal: AbortSignal): Promise<void> {
    await this.#post("cluster/member/promote", { ID: member.ID }, signal);
  }

  /** Removes a member. Returns false if it is already removed, for example by a call whose response was lost. */
  async remove(member: Pick<EtcdMember, "ID">, signal: AbortSignal): Promise<boolean> {
    const response = await this.#request("cluster/member/remove", { ID: member.ID }, signal, 10_000);
    if (response.status === 404) return false;
    this.#parse("cluster/member/remove", response);
    return true;
  }

  /** Transfers the leadership to `target`. This client's member must be the leader. */
  async transferLeadership(target: EtcdMember, signal: AbortSignal): Promise<void> {
    await this.#post("maintenance/transfer-leadership", { targetID: target.ID }, signal);
  }

  /** Compacts the history before `revision` on all members. Their database files do not shrink. */
  async compact(revision: string, signal: AbortSignal): Promise<void> {
    const response = await this.#request(
      "kv/compaction",
      { revision, physical: true },
      signal,
      DEFRAGMENT_TIMEOUT_MS,
    );
    // Another client may have compacted first.
    if (!response.body.includes("has been compacted")) this.#parse("kv/compaction", response);
  }

  /** Rewrites the member's database file to release compacted space. The member serves no requests meanwhile. */
  async defragment(signal: AbortSignal): Promise<void> {
    await this.#post("maintenance/defragment", {}, signal, DEFRAGMENT_TIMEOUT_MS);
  }

  /** Disarms a member's NOSPACE alarm. */
  async disarmNoSpaceAlarm(memberID: string, signal: AbortSignal): Promise<void> {
    await this.#post("maintenance/alarm", { action: "DEACTIVATE", memberID, alarm: "NOSPACE" }, signal);
  }

  /** Saves a snapshot of the member to a file (mode 0600). The file ends with a hash of its content. */
  async save(path: string, signal: AbortSignal): Promise<void> {
    const request = { method: "POST", url: `${this.#url}/v3/maintenance/snapshot`, body: "{}" } as const;
    const access = { ca: this.#ca, client: this.#client, timeoutMs: SNAPSHOT_TIMEOUT_MS };
    await this.#host.download({ ...request, ...access }, { path, decode: decodeSnapshotLine }, signal);
  }

  async #list(linearizable: boolean, signal: AbortSignal, timeoutMs: number): Promise<readonly EtcdMember[]> {
    const response = await this.#query("cluster/member/list", { linearizable }, signal, timeoutMs);
    return MemberList.parse(response).members.map(this.#normalizeMember);
  }

  /** Sends a read-only request, which is safe to retry. */
  async #query(call: string, body: object, signal: AbortSignal, timeoutMs: number): Promise<unknown> {
    return this.#parse(call, await this.#request(call, body, signal, timeoutMs, true));
  }

  async #post(call: string, body: object, signal: AbortSignal, timeoutMs = 10_000): Promise<unknown> {
    return this.#parse(call, await this.#request(call, body, signal, timeoutMs));
  }

  #request(
    call: string,
    body: object,
    signal: AbortSignal,
    timeoutMs: number,
    isProbe = false,
  ): Promise<HttpsResponse> {
    const request = { method: "POST", url: `${this.#url}/v3/${call}`, body: JSON.stringify(body) } as const;
    return this.#host.request(
      { ...request, ca: this.#ca, client: this.#client, timeoutMs, isLook: isProbe },
      signal,
    );
  }

  #parse(call: string, { status, body }: HttpsResponse): unknown {
    if (status === 200) return JSON.parse(body) as unknown;
    throw new KubernetesError(
      `etcd at ${this.#url} returned HTTP ${status} for ${call}: ${body.slice(0, 300)}`,
    );
  }
}
