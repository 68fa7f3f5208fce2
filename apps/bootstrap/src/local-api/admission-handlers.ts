import type { JoinKeyList, PendingNodeEntry, Revocation, RevokeResponse } from "@cluster-os/api";
import { AUDIT_HEAD_KEY, joinKeyId, type NodeProtocol } from "@cluster-os/formation";
import { fromBase64, toBase64, type Clock } from "@cluster-os/std";
import type { LocalApiHandlers } from "./server.ts";
import type { PendingNode } from "../server/admission/pending-nodes.ts";
import type { AdmissionService } from "../server/admission/admission-service.ts";

export interface AdmissionHandlersOptions {
  /** Throws a PeerApiError unless this node is a ready server. */
  readonly admission: () => AdmissionService;
  readonly protocol: NodeProtocol;
  /** The join key from the config file, in base64. */
  readonly configuredKey: string | undefined;
  /** The actor that is recorded for administrators' decisions on this node. */
  readonly decidedBy: string;
  /** Called after a decision that the leader has to act on. */
  readonly changed: () => void;
  readonly clock: Clock;
}

/** Returns the local API's handlers for node admission, revocation, join keys and the audit log. */
export function admissionHandlers(
  options: AdmissionHandlersOptions,
): Pick<LocalApiHandlers, "revoke" | "pending" | "approve" | "joinKeys" | "rotateJoinKey" | "audit"> {
  const { admission, protocol, configuredKey, decidedBy, changed, clock } = options;
  const joinKeys = (): JoinKeyList => {
    const active = protocol.joinKeyInForce?.key;
    const keys = [
      ...(active ? [toBase64(active)] : []),
      ...(configuredKey === undefined ? [] : [configuredKey]),
    ];
    return [...new Set(keys)].map((joinKey) => {
      const id = joinKeyId(fromBase64(joinKey));
      return { id, joinKey, isRetired: protocol.isRetired(id), isGiven: joinKey === configuredKey };
    });
  };
  return {
    revoke: async ({ node }) =>
      revokeResponse(await admission().revocations.revoke(node, decidedBy, clock.wallTime())),
    pending: async () => (await admission().pendingNodes.list()).map(pendingEntry),
    approve: async ({ node }) => {
      const approved = await admission().pendingNodes.approve(node, clock.wallTime());
      changed();
      return pendingEntry(approved);
    },
    joinKeys: () => Promise.resolve(joinKeys()),
    rotateJoinKey: async () => {
      await admission().joinKey.rotate(clock.wallTime());
      changed();
      return joinKeys();
    },
    audit: async () => {
      const { genesis, entries } = await admission().audit();
      const head = protocol.facts().get(AUDIT_HEAD_KEY)?.bytes;
      return {
        genesis: toBase64(genesis.bytes),
        entries: entries.map((entry) => (entry ? toBase64(entry) : null)),
        ...(head && { head: toBase64(head) }),
      };
    },
  };
}

function pendingEntry({ name, nodeId, appliedAt, isApproved }: PendingNode): PendingNodeEntry {
  return { name, nodeId, appliedAt, isApproved };
}

function revokeResponse({ nodeName: name, nodeId, revokedAt, ...rest }: Revocation): RevokeResponse {
  const { wasServer, retiredJoinKeys } = rest;
  return {
    name,
    nodeId,
    revokedAt: new Date(revokedAt).toISOString(),
    wasServer,
    retiredJoinKeys: [...retiredJoinKeys],
  };
}
