import { z } from "zod";
import { admissionPolicy } from "./admission-policy.ts";
import type { PlainObject } from "./kubernetes-object.ts";
import {
  AGENTS_GROUP,
  agentUser,
  KEYS_REPLACED_ANNOTATION,
  kubeletUser,
  MANAGED_BY,
  NAMESPACE,
  REVOKED_LABEL,
  revocationName,
  SERVERS_GROUP,
  serverUser,
} from "./names.ts";

/** A node's revocation. It is recorded in the API first, because creation there is atomic. */
export interface Revocation {
  readonly nodeName: string;
  readonly nodeId: string;
  /** Unix milliseconds. */
  readonly revokedAt: number;
  /** IDs of the join keys that the node knew. */
  readonly retiredJoinKeys: readonly string[];
  /** Whether the node held the cluster's root keys. */
  readonly wasServer: boolean;
  /** The server that wrote it, and who requested it. */
  readonly decidedBy: string;
  /** For a former server, when an administrator confirmed that its keys were replaced. */
  readonly keysReplacedAt?: string;
}

const Data = z.object({
  nodeID: z.string().regex(/^ed25519:[0-9a-f]{64}$/),
  revokedAt: z.iso.datetime(),
  retiredJoinKeys: z.string().regex(/^([0-9a-f]{16}(,[0-9a-f]{16})*)?$/),
  wasServer: z.enum(["true", "false"]),
  decidedBy: z.string(),
});

/**
 * Builds an immutable object, because a revocation is permanent and every server must sign the same record.
 */
export function revocationObject(revocation: Revocation): PlainObject {
  const { nodeName, nodeId, revokedAt, retiredJoinKeys, wasServer, decidedBy } = revocation;
  const data: z.input<typeof Data> = {
    nodeID: nodeId,
    revokedAt: new Date(revokedAt).toISOString(),
    retiredJoinKeys: retiredJoinKeys.join(","),
    wasServer: wasServer ? "true" : "false",
    decidedBy,
  };
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: {
      name: revocationName(nodeName),
      namespace: NAMESPACE,
      labels: { ...MANAGED_BY, [REVOKED_LABEL]: nodeName },
    },
    data,
    immutable: true,
  };
}

/** Returns the revocation in an object, or undefined if the object is malformed. */
export function readRevocation(object: {
  readonly metadata: {
    readonly labels?: Readonly<Record<string, string>> | undefined;
    readonly annotations?: Readonly<Record<string, string>> | undefined;
  };
  readonly data?: Readonly<Record<string, string>> | undefined;
}): Revocation | undefined {
  const nodeName = object.metadata.labels?.[REVOKED_LABEL];
  const keysReplacedAt = object.metadata.annotations?.[KEYS_REPLACED_ANNOTATION];
  const data = Data.safeParse(object.data).data;
  if (nodeName === undefined || !data) return undefined;
  return {
    nodeName,
    nodeId: data.nodeID,
    revokedAt: Date.parse(data.revokedAt),
    retiredJoinKeys: data.retiredJoinKeys.split(",").filter((id) => id !== ""),
    wasServer: data.wasServer === "true",
    decidedBy: data.decidedBy,
    ...(keysReplacedAt !== undefined && { keysReplacedAt }),
  };
}

/**
 * Denies all writes by a revoked node, whose certificates stay valid. A node-agent loses its permissions with
 * its bindings, but kubelets and servers get theirs through groups, so they are denied by user name. This
 * also stops a running kubelet from registering again.
 */
export function revocationPolicyObjects(): readonly PlainObject[] {
  const name = `params.metadata.labels["${REVOKED_LABEL}"]`;
  const users = [kubeletUser(""), agentUser(""), serverUser("")].map((prefix) => `"${prefix}" + ${name}`);
  const groups = ["system:nodes", AGENTS_GROUP, SERVERS_GROUP];
  return admissionPolicy({
    name: "cluster-os-revoked-nodes",
    matchCondition: `${JSON.stringify(groups)}.exists(group, group in request.userInfo.groups)`,
    rules: [{ apiGroups: ["*"], resources: ["*/*"], operations: ["CREATE", "UPDATE", "DELETE"] }],
    params: { kind: "ConfigMap", namespace: NAMESPACE, label: REVOKED_LABEL },
    validations: [
      {
        expression: `!(request.userInfo.username in [${users.join(", ")}])`,
        message: "this node is revoked",
      },
    ],
  });
}
