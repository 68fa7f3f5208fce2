import {
  apiVersionOf,
  APPLY_ROLES_ANNOTATION,
  CLUSTER_CONFIGURATION_NAME,
  ClusterConfiguration,
  ClusterNode,
  kubernetesSchema,
  NODE_ROLES,
  ENVIRONMENTS_LABEL,
  ENVIRONMENTS_LABEL_VALUE,
  STORAGE_LABEL,
  STORAGE_LABEL_VALUE,
  ROTATE_KEYS_ANNOTATION,
  SEEDING_FIELDS,
  SlurmCluster,
  SlurmToken,
  type PrinterColumn,
  type ResourceDefinition,
} from "@cluster-os/api";
import { fieldsOf, fieldTable, table } from "./fields.ts";
import { code, page } from "./pages.ts";

/** Renders a resource page's first paragraph: the description, and how to list the objects. */
export function opening(resource: ResourceDefinition): string {
  const { plural, shortNames, categories, description, scope } = resource;
  const where = scope === "Cluster" ? "cluster-wide" : "in a namespace";
  const short = shortNames.map((name) => `\`kubectl get ${name}\``).join(", ");
  return (
    `${description} API version \`${apiVersionOf(resource)}\`, ${where}. List with \`kubectl get ${plural}\` or ` +
    `${short}, or together with the other Cluster-OS resources with \`kubectl get ${categories.join("`, `")}\`.`
  );
}

export function columnTable(columns: readonly PrinterColumn[]): string {
  return table(
    ["column", "from", "meaning"],
    columns.map(({ name, jsonPath, description, isWide = false }) => [
      isWide ? `${name} (\`-o wide\`)` : name,
      `\`${jsonPath}\``,
      description,
    ]),
  );
}

export function clusterConfigurationPage(): string {
  const { kind, columns, spec, status } = ClusterConfiguration;
  return page(
    kind,
    opening(ClusterConfiguration),
    `There is one, \`${CLUSTER_CONFIGURATION_NAME}\`. The leading server creates it from its own config file. From then on administrators edit it, every server applies a change within seconds, and those fields of the file are ignored. If it is deleted, the leader recreates it with the last known values.`,
    code(
      "sh",
      `kubectl edit clusterconfiguration ${CLUSTER_CONFIGURATION_NAME}\nkubectl patch clusterconfiguration ${CLUSTER_CONFIGURATION_NAME} --type=merge --patch='{"spec":{"admission":{"mode":"Approve"}}}'`,
    ),
    "## Config file fields that only set its initial values",
    table(
      ["[file](config-file.md)", "here"],
      Object.entries(SEEDING_FIELDS).map(([name, path]) => [`\`${name}\``, `\`spec.${path}\``]),
    ),
    "All other fields of the config file apply to one node and are always read from the file.",
    "## Columns",
    columnTable(columns),
    "## Conditions",
    table(
      ["type", "writer", "True means"],
      [
        ["Ready", "servers' bootstrap", "the servers have applied the current spec"],
        [
          "ServersSettled",
          "servers' bootstrap",
          "autopilot plans no change to the servers; otherwise the message gives the change or what it is waiting for",
        ],
        ["OnlyCluster", "servers' bootstrap", "no other cluster with the same join key is discovered"],
      ],
    ),
    "## spec",
    fieldTable(fieldsOf(kubernetesSchema(spec))),
    "## status",
    fieldTable(fieldsOf(kubernetesSchema(status))),
  );
}

export function clusterNodePage(): string {
  const { kind, columns, spec, status } = ClusterNode;
  const statusSchema = kubernetesSchema(status);
  return page(
    kind,
    opening(ClusterNode),
    "bootstrap on the servers creates it when a node is admitted. node-agent on that node updates its status, and " +
      "cannot change any other node's.",
    "## Columns",
    columnTable(columns),
    "## Conditions",
    table(
      ["type", "writer", "True means"],
      [
        [
          "Ready",
          "clusternode-operator",
          "node-agent renews its Lease, the mesh is connected, and the Kubernetes Node is Ready in the current boot (otherwise the reason is KubernetesNodeMissing, KubernetesNodeNotReady or KubernetesNodeStale). Unknown once the Lease has expired",
        ],
        [
          "SpecApplied",
          "clusternode-operator",
          "labels, taints, cordon and roles are in effect. With the reason RolesNotApplied, the message says which role is not, and why",
        ],
        ["Member", "servers' bootstrap", "the node has not left and is not waiting for approval"],
        ["IdentityVerified", "servers' bootstrap", "the node proved that it has the admitted key"],
        [
          "RootKeysExposed",
          "servers' bootstrap",
          "a server was revoked, and the keys it had are still in use ([guide](../guides/revoking-nodes.md)); on servers only, and absent otherwise",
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
    ),
    "There is no `phase`. Each condition has `observedGeneration`, and `lastTransitionTime` changes only when the status does.",
    "## Roles",
    "A node with an empty `spec.roles` can have every role. Otherwise it gets `slurm-worker`, `slurm-controller` and " +
      "`storage` only if the list names them. Pods run on every node, whatever its roles.",
    table(
      ["role", "meaning"],
      Object.entries(NODE_ROLES).map(([name, meaning]) => [`\`${name}\``, meaning]),
    ),
    code(
      "sh",
      `kubectl patch clusternode NAME --type=merge --patch='{"spec":{"roles":["worker","slurm-worker"]}}'`,
    ),
    `The list affects SLURM and the control plane only if the ClusterNode has the annotation \`${APPLY_ROLES_ANNOTATION}=true\`. ` +
      "The servers set it on every node without a list. If a node had a list before the cluster was upgraded, check the list " +
      "and then set the annotation yourself.",
    "## spec",
    fieldTable(fieldsOf(kubernetesSchema(spec))),
    "## status",
    fieldTable(fieldsOf(statusSchema)),
    "Validation: `nodeID` cannot be changed or removed once it is set.",
    "Handshake ages and byte counts are in the [local API](local-api.md) instead, because they change constantly and " +
      "each change would be a write to etcd.",
  );
}

export function slurmClusterPage(): string {
  const { kind, columns, rules, spec, status } = SlurmCluster;
  return page(
    kind,
    opening(SlurmCluster),
    `${rules.map(({ message }) => message).join("; ")}. If none exists, slurm-operator creates one that includes ` +
      "every node. See the [example](../examples/slurmcluster.yaml).",
    "## Columns",
    columnTable(columns),
    "## Conditions",
    table(
      ["type", "True means"],
      [
        ["Ready", "a controller runs with the current configuration, and at least one node accepts jobs"],
        ["ControllerAvailable", "slurmctld runs on the node that was chosen for it"],
        ["StateReplicated", "a quorum of the replicas has all of the controller's saved state"],
        ["FailoverReady", "another node could take over now without losing saved state"],
        [
          "ConfigApplied",
          "slurmctld runs with the rendered configuration; if it rejects the configuration, the message has its error",
        ],
        ["KeysSynced", "every responding node has the current keys"],
      ],
    ),
    "All are written by slurm-operator. There is no `phase`.",
    "## Annotations",
    table(
      ["annotation", "meaning"],
      [[`\`${ROTATE_KEYS_ANNOTATION}\``, "any new value rotates the keys immediately"]],
    ),
    "## spec",
    fieldTable(fieldsOf(kubernetesSchema(spec))),
    "## status",
    fieldTable(fieldsOf(kubernetesSchema(status))),
  );
}

export function slurmTokenPage(): string {
  const { kind, columns, spec, status } = SlurmToken;
  return page(
    kind,
    opening(SlurmToken),
    "slurm-operator manages the Secret, of type `cluster-os.dev/slurm-token`, which is deleted with the SlurmToken. " +
      "See [how to use it](../guides/slurm.md#the-rest-api).",
    "Anyone who can create SlurmTokens can act as any SLURM user. Of the built-in Kubernetes roles, only " +
      "cluster-admin has that permission.",
    "## Columns",
    columnTable(columns),
    "## The Secret",
    table(
      ["entry", "what"],
      [
        ["`SLURM_JWT`", "the token, for header `X-SLURM-USER-TOKEN`"],
        ["`SLURM_USER_NAME`", "the token's user, for header `X-SLURM-USER-NAME`"],
        ["`SLURMRESTD_URL`", "the address of the REST API for pods"],
      ],
    ),
    "If a token must not be issued, an existing Secret is emptied.",
    "## Condition Ready",
    table(
      ["reason", "meaning"],
      [
        ["`Issuing`", "a token is being created"],
        [
          "`KeyPending`",
          "the Secret has a token, but slurmctld is not running or has not loaded its signing key yet, as for a few " +
            "seconds after a rotation",
        ],
        ["`Issued`", "the Secret has a token, and slurmctld accepts it"],
        ["`RestDisabled`", "`spec.rest.enabled` of the SlurmCluster is false"],
        ["`UserUnknown`", "there is no enabled user of that name"],
        ["`UserOfSystem`", "the user's UID is below 1000, which a SlurmCluster also rejects"],
        [
          "`NoSlurmCluster`, `NoKeys`",
          "there is no readable SlurmCluster, or it has no keys; the Secret is unchanged",
        ],
        ["`SpecInvalid`", "the message names the field"],
        [
          "`SecretRefused`",
          "the message has the API server's error, for example that a Secret of another type has the same name",
        ],
      ],
    ),
    "## spec",
    fieldTable(fieldsOf(kubernetesSchema(spec))),
    "## status",
    fieldTable(fieldsOf(kubernetesSchema(status))),
  );
}
