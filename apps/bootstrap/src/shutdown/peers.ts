import { decodeCbor, encodeCbor, nodeName, type NodeId } from "@cluster-os/identity";
import type { ModuleContext } from "../module.ts";
import { PeerApiError, type PeerHandler } from "../peer-api/protocol.ts";
import type { RosterEntry } from "../view.ts";

/** A node of the cluster, which may be this one. */
export interface Peer {
  readonly nodeId: NodeId;
  readonly name: string;
  readonly isServer: boolean;
  /** False once gossip has declared it failed, and if no gossip was ever received from it. */
  readonly mayBeUp: () => boolean;
  readonly request: (topic: string, body: object, signal: AbortSignal) => Promise<unknown>;
}

/** Requests to this node go straight to `handlers`, so they work without the mesh. */
export function peersOf(
  { view, peers, self }: ModuleContext,
  nodes: readonly RosterEntry[],
  handlers: Readonly<Record<string, PeerHandler>>,
): readonly Peer[] {
  const send = (to: NodeId, topic: string, body: Uint8Array, signal: AbortSignal): Promise<Uint8Array> => {
    const own = to === self ? handlers[topic] : undefined;
    if (own) return own(self, body, signal);
    const address = view.find(to)?.meshAddress;
    if (address === undefined) throw new PeerApiError(503, "it is off or unreachable");
    return peers.request({ to, address, topic, body, signal });
  };
  return nodes.map(({ nodeId }) => ({
    nodeId,
    name: nodeName(nodeId),
    isServer: view.isServer(nodeId),
    mayBeUp: () => ["alive", "suspect"].includes(view.find(nodeId)?.member.status ?? ""),
    request: async (topic, body, signal) => decodeCbor(await send(nodeId, topic, encodeCbor(body), signal)),
  }));
}

/** Whether the peer runs a release that does not have the topic. */
export function isTooOld(error: unknown): boolean {
  return error instanceof PeerApiError && error.status === 404;
}
