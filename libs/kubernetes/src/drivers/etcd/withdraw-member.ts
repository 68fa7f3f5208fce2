import type { ServerAddress } from "../../distribution.ts";
import { KubernetesError } from "../../errors.ts";
import { isMajorityWithout, memberOf, successor, withoutServer, type EtcdMember } from "../../plan/etcd.ts";
import type { Context } from "../context.ts";
import { healthyMemberIds, leaveEtcd } from "./leave.ts";
import { Etcd, type EtcdAccess } from "./etcd.ts";
import { readPlacement } from "../kubeadm/host-setup.ts";
import { pollOn } from "../host/timeouts.ts";

/** How long to wait for a quorum. It is enough for a member whose node has just booted. */
const QUORUM_TIMEOUT_MS = 30_000;

/** The distribution-specific details of a server that joined an existing cluster. */
export interface JoinedServer {
  readonly etcd: EtcdAccess;
  /** Returns the etcd client URL of the server with this mesh address. */
  readonly urlAt: (meshAddress: string) => string;
  /** Starts the unit that runs the local member, if it is stopped. */
  readonly start: () => Promise<void>;
}

/**
 * Removes this node's etcd member before a failed join is wiped, while the member can still vote for its own removal. It may
 * already be a voter, and a two-voter cluster never regains its quorum after one voter is wiped. Throws if no quorum responds,
 * commits the removal or would remain afterwards, because the others may then need this node's data. `servers` are the current
 * servers.
 */
export async function withdrawMember(
  context: Context,
  server: JoinedServer,
  servers: readonly ServerAddress[],
  signal: AbortSignal,
): Promise<void> {
  const { nodeName, meshAddress } = await readPlacement(context);
  const etcd = await Etcd.open(context.host, server.etcd);
  if (!etcd) return;
  await server.start();
  const others = withoutServer(servers, nodeName).map(({ address }) => etcd.at(server.urlAt(address)));
  // Query the others first. They may have removed this node or been restored, and the local member would not know.
  const members = await membersFromQuorum(context, [...others, etcd], signal);
  const own = memberOf(members, { nodeName, address: meshAddress });
  if (!own) return;
  const healthy = await healthyMemberIds(etcd, members, signal);
  const nextLeader = successor(members, healthy, own);
  // etcd also rejects this (--strict-reconfig-check), but its error does not name the node.
  if (!nextLeader || !isMajorityWithout(members, healthy, own)) {
    throw new KubernetesError(
      `${nodeName} is an etcd voter, and the other reachable voters would have no quorum without it: its data is kept ` +
        "until another voter responds or is revoked",
    );
  }
  await leaveEtcd(etcd, own, nextLeader, signal);
}

/** Returns the member list from the first client that can reach a quorum. */
async function membersFromQuorum(
  { host }: Context,
  clients: readonly Etcd[],
  signal: AbortSignal,
): Promise<readonly EtcdMember[]> {
  const query = async (): Promise<readonly EtcdMember[] | undefined> => {
    for (const etcd of clients) {
      const members = await etcd.linearizableMembers(signal, 2000).catch(() => undefined);
      if (members) return members;
    }
    return undefined;
  };
  return pollOn(host, query, {
    what: "a response from an etcd quorum, which may depend on this node's vote",
    timeoutMs: QUORUM_TIMEOUT_MS,
    everyMs: 200,
    signal,
  });
}
