import { isOpenPort, MAX_OPEN_PORTS, OPEN_PORT, TIME_ZONE, TIME_ZONE_RULE } from "@cluster-os/config";
import { z } from "zod";
import { AlertSettings } from "../alerts.ts";
import { BackupSettings } from "../backup/settings.ts";
import { DebianUpdateSettings } from "../debian-updates.ts";
import { EnvironmentSettings, ProxySettings } from "../environments/settings.ts";
import { HostEntries } from "../hosts.ts";
import { ImportedImages, RegistrySettings } from "../images/index.ts";
import { Mounts } from "../mounts/spec.ts";
import { ApiAccess } from "../users/api-access.ts";
import { Condition } from "../resources/condition.ts";
import { boundedDuration } from "../resources/duration.ts";
import { listMap } from "../resources/lists.ts";
import type { ResourceMetadata } from "../resources/metadata.ts";
import { apiVersionOf, type ResourceDefinition } from "../resources/resource-definition.ts";
import { matching, withRules } from "../resources/rules.ts";
import { SEEDING_FIELDS } from "./seeding-fields.ts";

/** The name of the one ClusterConfiguration. */
export const CLUSTER_CONFIGURATION_NAME = "cluster";

const Admission = z.object({
  mode: z
    .enum(["Open", "Approve"])
    .default("Open")
    .describe(
      "`Open`: nodes with the join key are admitted automatically. `Approve`: each node waits until an administrator approves it, with `cluster-os approve` or in its ClusterNode.",
    ),
});

const Thresholds = withRules(
  z.object({
    three: z
      .int()
      .min(3)
      .max(4096)
      .default(3)
      .describe("The cluster size from which there are three control-plane nodes."),
    five: z
      .int()
      .min(5)
      .max(4096)
      .default(7)
      .describe("The cluster size from which there are five control-plane nodes."),
  }),
  [
    {
      cel: "self.three < self.five",
      holds: ({ three, five }) => three < five,
      message: "thresholds.five must be greater than thresholds.three",
    },
  ],
);

const FailedServerGrace = boundedDuration(
  { leastS: 1 },
  "must be a duration of at least 1s in hours, minutes and seconds, for example 90s, 5m or 1h30m",
);

const Servers = z.object({
  maximum: withRules(z.int(), [
    {
      cel: "self in [1, 3, 5]",
      holds: (count) => [1, 3, 5].includes(count),
      message: "write 1, 3 or 5: an even number tolerates no more failures than the odd number below it",
    },
  ])
    .default(5)
    .describe("The maximum number of control-plane nodes."),
  thresholds: Thresholds.prefault(Thresholds.parse({})).describe(
    "The cluster sizes at which the control plane grows. Retiring nodes are not counted.",
  ),
  failedServerGrace: FailedServerGrace.default("5m").describe(
    "How long a control-plane node must be unreachable before another node replaces it.",
  ),
  zones: z
    .enum(["Spread", "Ignore"])
    .default("Spread")
    .describe(
      "`Spread`: no zone holds a majority of the control-plane nodes if that can be avoided. A node's zone is the label topology.kubernetes.io/zone in the spec of its ClusterNode. `Ignore`: zones do not affect the choice.",
    ),
});

const CertificateLife = boundedDuration(
  { leastS: 86_400 },
  "must be a duration of at least 24h in hours, minutes and seconds, for example 2160h",
);
const SnapshotInterval = boundedDuration(
  { leastS: 1 },
  "must be a duration of at least 1s in hours, minutes and seconds, for example 15m or 1h",
);

// One call on `self`: the API server cannot estimate the cost of chained string functions.
const PORTS = "self.findAll('[0-9]+')";
const OpenPort = withRules(z.string().max(32), [
  {
    cel:
      `self.matches(r"${OPEN_PORT.source}") && int(${PORTS}[0]) <= 65535 && ` +
      `(!self.contains('-') || (int(${PORTS}[0]) <= int(${PORTS}[1]) && int(${PORTS}[1]) <= 65535))`,
    holds: isOpenPort,
    message:
      "must be a port from 1 to 65535 or an ascending range, with its protocol, for example 443/tcp or 60000-61000/udp",
  },
]);

const TimeZone = withRules(z.string().max(64), [
  matching(TIME_ZONE, `must be ${TIME_ZONE_RULE}`),
  // getHours fails for a name that the API server's time zone database lacks.
  { cel: "timestamp('2000-01-01T00:00:00Z').getHours(self) >= 0", message: `must be ${TIME_ZONE_RULE}` },
]);

export const ClusterConfigurationSpecSchema = z.object({
  admission: Admission.prefault({}).describe("How new nodes are admitted."),
  servers: Servers.prefault({}).describe("How autopilot chooses the control-plane nodes (servers)."),
  certificateLife: CertificateLife.default("8760h").describe(
    "The lifetime of control-plane certificates from their next renewal on (kubeadm only). A node renews its certificates when a third of the lifetime is left and the other control-plane nodes are healthy.",
  ),
  snapshotInterval: SnapshotInterval.default("1h").describe(
    "How often an etcd snapshot is taken. Two other nodes store an encrypted copy.",
  ),
  timeZone: TimeZone.optional().describe(
    "The time zone of shells, jobs and notebooks on every node, such as `Europe/Berlin`. Schedules do not follow it. If absent, each node keeps its zone.",
  ),
  openPorts: z
    .array(OpenPort)
    .max(MAX_OPEN_PORTS)
    .optional()
    .describe(
      "Ports or port ranges that every node opens to the local network, for example `30080/tcp` for a NodePort or `60000-61000/udp`. Each node also opens the `openPorts` of its own config file. Changes take effect within 30 seconds.",
    ),
  apiAccess: ApiAccess.optional().describe(
    "If present, the servers offer the Kubernetes API to the LAN on port 16443. `cluster-os kubeconfig` sets it, and adds the port to `openPorts`.",
  ),
  monitoring: z
    .boolean()
    .optional()
    .describe("Whether every server runs Prometheus with the cluster's alert rules. Absent means false."),
  alerts: AlertSettings.optional().describe(
    "Where alerts are sent, and additional rules. If present, monitoring is on. Logins and URLs are in the Secret `alerts` of the namespace `cluster-os`. `cluster-os alerts setup` writes both.",
  ),
  backup: BackupSettings.optional().describe(
    "The daily backup. Its credentials are in the Secret `cluster-os-backup` of the namespace `kube-system`. `cluster-os backup setup` writes both.",
  ),
  debianUpdates: DebianUpdateSettings.optional().describe("When and from where nodes get Debian's updates."),
  hosts: HostEntries,
  loadBalancers: z
    .enum(["Enabled", "Disabled"])
    .optional()
    .describe(
      "Whether Services of type LoadBalancer get the nodes' LAN addresses and open their ports. New clusters start with `Enabled`. Absent means `Disabled`.",
    ),
  ingress: z
    .enum(["Enabled", "Disabled"])
    .optional()
    .describe(
      "Whether Traefik serves Ingresses on ports 80 and 443 of every node. New clusters start with `Enabled`. Absent means `Disabled`.",
    ),
  networkPolicies: z
    .enum(["Enabled", "Disabled"])
    .optional()
    .describe(
      "Whether NetworkPolicies are enforced. New clusters start with `Enabled`. Absent means `Disabled`.",
    ),
  proxy: ProxySettings.optional().describe(
    "The proxy for downloads from outside the cluster. Image pulls, Debian updates and builds of software environments use it. A change restarts the container runtime; pods keep running.",
  ),
  registries: RegistrySettings.optional().describe("How nodes reach container registries."),
  importedImages: ImportedImages,
  mounts: Mounts,
  environments: EnvironmentSettings.optional().describe("How software environments are built and kept."),
});
export type ClusterConfigurationSpec = z.output<typeof ClusterConfigurationSpecSchema>;

/** The default spec, fully expanded as {@link ResourceDefinition} requires. */
export const CLUSTER_CONFIGURATION_DEFAULTS: ClusterConfigurationSpec = ClusterConfigurationSpecSchema.parse(
  {},
);

const Status = z
  .object({
    servers: z
      .object({
        wanted: z.int().min(0).describe("The desired number for a cluster of this size."),
        answering: z.int().min(0).describe("The number that are etcd voters and reachable."),
      })
      .optional()
      .describe("The number of control-plane nodes."),
    conditions: listMap(
      Condition,
      ["type"],
      32,
      "Ready (the spec is in effect), IngressesServed (every Ingress works), NetworkPoliciesEnforced (on every Ready node), ServersSettled (autopilot plans no change) and OnlyCluster (no other cluster with the same join key is on the network).",
    ),
    observedGeneration: z
      .int()
      .min(0)
      .optional()
      .describe("The generation of the spec that the leader last observed."),
  })
  .describe("The observed state of the cluster.");
export type ClusterConfigurationStatus = z.infer<typeof Status>;

/**
 * The ClusterConfiguration conditions that the leader's bootstrap writes. Each condition has only one writer.
 */
export const CLUSTER_CONFIGURATION_CONDITIONS = ["Ready", "ServersSettled", "OnlyCluster"] as const;
export type ClusterConfigurationCondition = (typeof CLUSTER_CONFIGURATION_CONDITIONS)[number];

export const ClusterConfiguration = {
  group: "cluster-os.dev",
  version: "v1alpha1",
  kind: "ClusterConfiguration",
  plural: "clusterconfigurations",
  singular: "clusterconfiguration",
  shortNames: ["cc"],
  categories: ["cluster-os"],
  scope: "Cluster",
  description: "The settings that all nodes of the cluster share.",
  spec: ClusterConfigurationSpecSchema,
  specDefault: CLUSTER_CONFIGURATION_DEFAULTS,
  status: Status,
  rules: [
    {
      rule: `self.metadata.name == '${CLUSTER_CONFIGURATION_NAME}'`,
      message: `there is one ClusterConfiguration, and its name is ${CLUSTER_CONFIGURATION_NAME}`,
    },
  ],
  columns: [
    {
      name: "Admission",
      type: "string",
      jsonPath: ".spec.admission.mode",
      description: "How new nodes are admitted.",
    },
    {
      name: "Servers",
      type: "integer",
      jsonPath: ".status.servers.answering",
      description: "Reachable control-plane nodes.",
    },
    {
      name: "Wanted",
      type: "integer",
      jsonPath: ".status.servers.wanted",
      description: "Desired control-plane nodes.",
    },
    {
      name: "Ready",
      type: "string",
      jsonPath: '.status.conditions[?(@.type=="Ready")].status',
      description: "Whether the spec is in effect.",
    },
    {
      name: "Age",
      type: "date",
      jsonPath: ".metadata.creationTimestamp",
      description: "Time since creation.",
    },
    {
      name: "Autopilot",
      type: "string",
      jsonPath: '.status.conditions[?(@.type=="ServersSettled")].message',
      description: "The change that autopilot plans, or why it is waiting.",
      isWide: true,
    },
  ],
  page: {
    introduction: [
      `There is one, \`${CLUSTER_CONFIGURATION_NAME}\`. The leading server creates it from its own config file. From then on administrators edit it, every server applies a change within seconds, and those fields of the file are ignored. If it is deleted, the leader recreates it with the last known values.`,
      {
        shell: `kubectl edit clusterconfiguration ${CLUSTER_CONFIGURATION_NAME}\nkubectl patch clusterconfiguration ${CLUSTER_CONFIGURATION_NAME} --type=merge --patch='{"spec":{"admission":{"mode":"Approve"}}}'`,
      },
      "## Config file fields that only set its initial values",
      {
        head: ["[file](config-file.md)", "here"],
        rows: Object.entries(SEEDING_FIELDS).map(([name, path]) => [`\`${name}\``, `\`spec.${path}\``]),
      },
      "All other fields of the config file apply to one node and are always read from the file.",
    ],
    sections: [
      "## Conditions",
      {
        head: ["type", "writer", "True means"],
        rows: [
          ["Ready", "servers' bootstrap", "the servers have applied the current spec"],
          [
            "ServersSettled",
            "servers' bootstrap",
            "autopilot plans no change to the servers; otherwise the message gives the change or what it is waiting for",
          ],
          ["OnlyCluster", "servers' bootstrap", "no other cluster with the same join key is discovered"],
        ],
      },
    ],
  },
} as const satisfies ResourceDefinition;

export const CLUSTER_CONFIGURATION_API_VERSION: string = apiVersionOf(ClusterConfiguration);

/**
 * The ClusterConfiguration as stored in the API. Parse its spec with {@link ClusterConfigurationSpecSchema}.
 */
export interface ClusterConfigurationObject {
  readonly apiVersion: string;
  readonly kind: "ClusterConfiguration";
  readonly metadata: ResourceMetadata;
  readonly spec?: unknown;
  readonly status?: ClusterConfigurationStatus;
}
