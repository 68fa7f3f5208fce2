import { ENVIRONMENTS_LABEL, ENVIRONMENTS_LABEL_VALUE } from "../environments/names.ts";
import type { ResourcePage } from "../resources/resource-definition.ts";
import { STORAGE_LABEL, STORAGE_LABEL_VALUE } from "../storage/names.ts";
import { PRODUCT_ANNOTATION } from "./node-product.ts";
import { APPLY_ROLES_ANNOTATION, NODE_ROLES } from "./node-roles.ts";

export const CLUSTER_NODE_PAGE: ResourcePage = {
  introduction: [
    "bootstrap on the servers creates it when a node is admitted. node-agent on that node updates its status, and " +
      "cannot change any other node's. The servers store the PC's make, model and serial number in the annotation " +
      `\`${PRODUCT_ANNOTATION}\`.`,
  ],
  sections: [
    "## Conditions",
    {
      head: ["type", "writer", "True means"],
      rows: [
        [
          "Ready",
          "clusternode-operator",
          "node-agent renews its Lease, the mesh is connected, and the Kubernetes Node is Ready in the current boot (otherwise the reason is KubernetesNodeMissing, KubernetesNodeNotReady or KubernetesNodeStale). Unknown once the Lease has expired",
        ],
        [
          "SpecApplied",
          "clusternode-operator",
          "labels, taints, cordon and roles are in effect. With the reason RolesNotApplied, the message shows which role is not, and why",
        ],
        [
          "Member",
          "servers' bootstrap",
          "the node has not left and is not waiting for approval. With the reason Awaited, it has not [returned](../guides/power.md#start-again) since the cluster started",
        ],
        ["IdentityVerified", "servers' bootstrap", "the node proved that it has the admitted key"],
        [
          "RootKeysExposed",
          "servers' bootstrap",
          "a server was revoked, and the keys it had are still in use ([guide](../guides/revoking-nodes.md)); on servers only, and absent otherwise",
        ],
        [
          "HostConfigured",
          "servers' bootstrap",
          "the node has applied its [packages, files and scripts](../guides/packages-and-files.md). Otherwise the reason is Pending, Applying, CatchingUp or Failed. Absent if no entry selects the node",
        ],
        [
          "MeshConnected",
          "node-agent",
          "at least half of the live peers had a handshake within three minutes; a missing interface is reported after two " +
            "consecutive checks",
        ],
        ["KubernetesReady", "node-agent", "the kubelet passes its health check"],
        [
          "ClockSynchronized",
          "node-agent",
          "the clock (in a container, the host's) is within half a second of the cluster's time source",
        ],
        [
          "SlurmRegistered",
          "node-agent",
          "the node is registered in SLURM and accepts jobs, or is only drained (`Drained`, with the reason); Unknown with " +
            "`NoAnswer` after a minute without a response",
        ],
        [
          "StorageMounted",
          "node-agent",
          "the node uses the shared /home. Otherwise the reason is Starting (local homes are still in use), MountFailed (a fault of " +
            `this node) or Unavailable (the file system is down). The Node has the label \`${STORAGE_LABEL}=${STORAGE_LABEL_VALUE}\` ` +
            "while this is True, and keeps it during Unavailable and while the status is Unknown",
        ],
        [
          "EnvironmentsReady",
          "node-agent",
          "the node has mounted the default version of every software environment. The Node has the label " +
            `\`${ENVIRONMENTS_LABEL}=${ENVIRONMENTS_LABEL_VALUE}\` while this is True`,
        ],
      ],
    },
    "There is no `phase`. Each condition has `observedGeneration`, and `lastTransitionTime` changes only when the status does.",
    "## Roles",
    "A node with an empty `spec.roles` can have every role. Otherwise it gets `slurm-worker`, `slurm-controller` and " +
      "`storage` only if the list names them. Pods run on every node, whatever its roles.",
    {
      head: ["role", "meaning"],
      rows: Object.entries(NODE_ROLES).map(([name, meaning]) => [`\`${name}\``, meaning]),
    },
    {
      shell: `kubectl patch clusternode NAME --type=merge --patch='{"spec":{"roles":["worker","slurm-worker"]}}'`,
    },
    `The list affects SLURM and the control plane only if the ClusterNode has the annotation \`${APPLY_ROLES_ANNOTATION}=true\`. ` +
      "The servers set it on every node without a list. If a node had a list before the cluster was upgraded, check the list " +
      "and then set the annotation yourself.",
  ],
  statusNotes: [
    "Validation: `nodeID` cannot be changed or removed once it is set.",
    "Handshake ages and byte counts are in the [local API](local-api.md) instead, because they change constantly and " +
      "each change would be a write to etcd.",
  ],
};
