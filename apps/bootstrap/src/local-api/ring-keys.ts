import type { GossipKeyReport } from "@cluster-os/api";
import { ringKeyNumber } from "@cluster-os/admission";
import type { NodeProtocolStatus } from "@cluster-os/formation";
import { nodeName } from "@cluster-os/identity";
import { PeerApiError } from "../peer-api/protocol.ts";
import { healthOf } from "./reports.ts";
import type { View } from "../view.ts";

/** Builds `GET /v1/ring-keys`: the newest gossip encryption key, and which members have it. */
export function ringKeyReport(view: View, { ringKey }: NodeProtocolStatus): GossipKeyReport {
  if (!ringKey) throw new PeerApiError(503, "this node is not in a cluster yet");
  return {
    number: ringKeyNumber(ringKey.newest),
    stage: ringKey.stage,
    ...(ringKey.madeAt !== undefined && { madeAtMs: ringKey.madeAt }),
    members: view.roster().map(({ nodeId }) => {
      const member = view.find(nodeId)?.member;
      const keyId = member?.description?.ringKeyId;
      return {
        name: nodeName(nodeId),
        status: healthOf(member?.status ?? "failed"),
        ...(keyId !== undefined && { number: ringKeyNumber(keyId) }),
        isNewest: keyId !== undefined && keyId >= ringKey.newest,
      };
    }),
  };
}

/** Throws unless this node can create a gossip key. Only servers have the authority key, which signs the key's record. */
export function requireAuthority(view: View, { clusterId, hasAuthorityKey }: NodeProtocolStatus): void {
  if (clusterId === undefined) throw new PeerApiError(409, "this node is not in a cluster yet");
  if (hasAuthorityKey) return;
  const servers = view.servers.map(nodeName).join(", ");
  throw new PeerApiError(
    409,
    `this node is a worker, and only a server can create ring keys; run the command on one of ${servers}`,
  );
}
