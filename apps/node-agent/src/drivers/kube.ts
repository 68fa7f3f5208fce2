import {
  AGENT_LEASE_SECONDS,
  agentLeaseHolder,
  agentLeaseName,
  CLUSTER_NODE_API_VERSION,
  ClusterNode,
  NAMESPACE,
  type ClusterNodeObject,
} from "@cluster-os/api";
import { KubeClient, microTime, resourceOfDefinition, RESOURCES } from "@cluster-os/kube";
import { Timeouts } from "@cluster-os/std";
import type { Credentials } from "../access.ts";
import type { AgentKube, ObservedNode } from "../kube.ts";

/** node-agent's field manager. The servers write their conditions with a different one. */
export const FIELD_MANAGER = "cluster-os-node-agent";

/** The Lease lasts three times as long, so a call that hangs loses one renewal but does not expire the Lease. */
const CALL_TIMEOUT_MS = 4000;

const CLUSTER_NODES = resourceOfDefinition<ClusterNodeObject>(ClusterNode);

export interface OpenOptions {
  readonly timeouts?: Timeouts;
  /** The kernel's boot ID. With it, clusternode-operator recognizes a Node status from before a reboot. */
  readonly bootId?: string | undefined;
}

/** Connects to the API with an in-memory certificate. */
export function openKube(credentials: Credentials, options: OpenOptions): AgentKube {
  const { timeouts = Timeouts.DEFAULT, bootId } = options;
  const { server, caPem, certificatePem, keyPem, nodeName: name } = credentials;
  const client = new KubeClient(
    { server, ca: caPem, credentials: { cert: certificatePem, key: keyPem } },
    { timeoutMs: timeouts.ms(CALL_TIMEOUT_MS), timeouts, userAgent: FIELD_MANAGER },
  );
  const node = { apiVersion: CLUSTER_NODE_API_VERSION, kind: ClusterNode.kind, metadata: { name } };
  const lease = { name: agentLeaseName(name), namespace: NAMESPACE };
  return {
    client,
    readNode: async (signal) => toObservedNode(await client.get(CLUSTER_NODES, { name }, { signal })),
    applyStatus: async (status, signal) => {
      const options = { fieldManager: FIELD_MANAGER, force: true, subresource: "status", signal };
      return toObservedNode(await client.apply(CLUSTER_NODES, { ...node, status }, options));
    },
    renewLease: async (wallTimeMs, signal) => {
      const renewTime = microTime(wallTimeMs);
      const leaseDurationSeconds = timeouts.seconds(AGENT_LEASE_SECONDS);
      const spec = { holderIdentity: agentLeaseHolder(name, bootId), leaseDurationSeconds, renewTime };
      await client.patch(RESOURCES.lease, lease, { spec }, { signal });
    },
    [Symbol.dispose]: () => client[Symbol.dispose](),
  };
}

function toObservedNode({ metadata, status }: ClusterNodeObject): ObservedNode {
  return { generation: metadata.generation ?? 0, status };
}
