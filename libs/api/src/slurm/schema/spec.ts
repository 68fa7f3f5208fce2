import { z } from "zod";
import { boundedDuration } from "../../resources/duration.ts";
import { withRules, patternString } from "../../resources/rules.ts";
import { ExtraConfiguration } from "./configuration.ts";
import { ControllerPolicy } from "./controller.ts";
import { MailRelay } from "./mail.ts";
import { MpiNetwork } from "./node-checks.ts";
import { NodeLabelSelector, Partitions } from "./partition.ts";
import { UserLimits } from "./user-limits.ts";
import { Users } from "./user.ts";

/**
 * The jobs' share of a node: see `shareOf` in libs/slurm. CPU and memory have no schema default, because absent means automatic.
 * A SlurmCluster that release 0.1.0 created has 75 stored in both, so an upgrade does not change its split.
 */
const Resources = z.object({
  cpuPercent: z
    .int()
    .min(1)
    .max(100)
    .optional()
    .describe(
      "Percentage of a node's logical CPUs that jobs may use. Jobs get at least one CPU, and on a node with two or more, pods keep at least one. If absent, `sharing` decides; a fixed split gives jobs up to 75% of what the system, the control plane and storage leave.",
    ),
  memoryPercent: z
    .int()
    .min(1)
    .max(95)
    .optional()
    .describe(
      "Percentage of a node's memory that jobs may use. Pods and the system keep the rest: at least 2 GiB, or three quarters on a small node. If absent, `sharing` decides; a fixed split gives jobs 50% to 75% of what the system, the control plane and storage leave.",
    ),
  gpuPercent: z
    .int()
    .min(0)
    .max(100)
    .default(100)
    .describe(
      "Percentage of a node's GPUs that jobs may use, rounded up. Jobs get the GPUs with the lowest PCI addresses; assign only the others to pods.",
    ),
  shardsPerGpu: z
    .int()
    .min(2)
    .max(64)
    .optional()
    .describe(
      "Lets up to this many jobs share a GPU, each with `--gres=shard:1`. They share its memory without isolation. A job with `--gres=gpu:1` still gets a whole GPU. A new value drains each node with GPUs until its jobs have ended. Remove it only while no job has a shard: SLURM would consider that job's GPU free.",
    ),
});

const SHORTEST_S = 600;

const RotationInterval = boundedDuration(
  { leastS: SHORTEST_S },
  "an interval must be at least ten minutes, in hours, minutes and seconds, for example 720h or 1h30m",
);

const Keys = z.object({
  rotationInterval: RotationInterval.default("720h").describe(
    "Key rotation interval. The key is also rotated when a node is revoked, and when the annotation `cluster-os.dev/rotate-keys` changes.",
  ),
});

const Database = z.object({
  host: patternString(
    /^[A-Za-z0-9]([A-Za-z0-9.-]{0,251}[A-Za-z0-9])?$/,
    253,
    "host must be a host name or an IPv4 address",
  ).describe("Your MariaDB or MySQL server: an address, or a name that every node can resolve."),
  port: z.int().min(1).max(65_535).default(3306).describe("Port of the database server."),
  name: patternString(
    /^[A-Za-z][A-Za-z0-9_]{0,63}$/,
    64,
    "a database name must start with a letter and have up to 64 letters, digits and _",
  )
    .default("slurm_acct_db")
    .describe("Name of the database. It must exist; slurmdbd creates the tables."),
});

const Topology = z.object({
  label: patternString(
    /^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?\/)?[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$/,
    316,
    "a label's name has up to 63 letters, digits and -_. with an optional domain prefix and slash",
  ).describe(
    "Label in the ClusterNode spec that names the node's switch, for example topology.kubernetes.io/rack. SLURM places each job on as few switches as possible.",
  ),
});

export const SlurmClusterSpecSchema = withRules(
  z.object({
    clusterName: patternString(
      /^[a-z][a-z0-9]{0,39}$/,
      40,
      "a cluster name must start with a lowercase letter and have up to 40 lowercase letters and digits",
    )
      .default("cluster")
      .describe("ClusterName in slurm.conf. Immutable, because the saved state belongs to it."),
    nodeLabels: NodeLabelSelector.optional().describe(
      "Selects the nodes that run SLURM by the labels in their ClusterNode spec. Defaults to all nodes.",
    ),
    partitions: Partitions.describe("Partitions, in the order in which slurm.conf lists them."),
    auth: z
      .enum(["munge", "slurm"])
      .default("munge")
      .describe(
        "How SLURM messages are authenticated. munge: one key, which all nodes switch at the same time. slurm: auth/slurm, which accepts several keys during a rotation and does not need munge. Immutable, because running jobs would fail to authenticate. To change it, let all jobs finish, then delete and recreate the SlurmCluster.",
      ),
    keys: Keys.prefault(Keys.parse({})).describe("The keys that sign SLURM's messages."),
    controller: ControllerPolicy.prefault(ControllerPolicy.parse({})).describe(
      "Which node runs slurmctld, and when it fails over.",
    ),
    users: Users.describe("Users who get an account on every node."),
    userLimits: UserLimits.optional().describe(
      "Limits on what single users run at once. Further jobs wait with the reason `Licenses`, and a job that exceeds a limit alone is rejected. They need no accounting.",
    ),
    resources: Resources.prefault(Resources.parse({})).describe(
      "Share of each node that jobs may use. Pods get the rest.",
    ),
    sharing: z
      .enum(["Pool", "Fixed"])
      .optional()
      .describe(
        "Pool: jobs can use whole nodes and pods borrow from SLURM, unless `resources` sets a percentage of CPUs or memory. Jobs, SSH sessions and users' pods also get default limits. Fixed: each node is split between jobs and pods, without those limits. If absent, the current mode stays: Pool in a new cluster, Fixed in an upgraded one.",
      ),
    storageCaches: z
      .enum(["Scaled", "Minimal"])
      .optional()
      .describe(
        "Scaled: each node reserves a sixteenth of its memory above 8 GiB, at most 4 GiB, for the caches of shared storage, unless `resources.memoryPercent` is set. In the pool, a possible server reserves half as much again for backups. A change applies to running jobs, and drains those nodes in turn. If absent, the current mode stays: Scaled in a new cluster, Minimal in an upgraded one.",
      ),
    jobConfinement: z
      .enum(["Enabled", "Disabled"])
      .optional()
      .describe(
        "Whether each job is confined to the memory, cores and GPUs allocated to it. Nodes then also register their CPU topology and GPU types. A change drains all nodes and applies once no job runs. If absent, the current mode stays: Enabled in a new cluster, Disabled in one upgraded from 0.1.0.",
      ),
    integratedGpus: z
      .boolean()
      .optional()
      .describe("Whether a node without a usable graphics card offers its integrated graphics to jobs."),
    topology: Topology.optional().describe(
      "Network topology of the nodes. If absent, the network is treated as flat.",
    ),
    mpiNetwork: MpiNetwork.optional().describe(
      "Network for MPI's data. Mesh, the default: encrypted by WireGuard. Direct: the LAN, which is faster but unencrypted; TCP ports 61000-61999 open to the members' addresses. Change it while no MPI job runs.",
    ),
    gpuDetection: z
      .enum(["Reported", "NVML"])
      .default("Reported")
      .describe(
        "How SLURM discovers GPUs. Reported: from the ClusterNode status. NVML: through NVIDIA's library, which also detects links and CPU affinity and must be installed on the nodes.",
      ),
    rest: z
      .object({
        enabled: z
          .boolean()
          .default(false)
          .describe(
            "Whether slurmrestd runs on the controller's node. It also runs while a JupyterHub exists. Create a SlurmToken to access it.",
          ),
      })
      .prefault({})
      .describe("The SLURM REST API, reachable on the mesh only."),
    accounting: z
      .enum(["Managed", "None"])
      .default("Managed")
      .describe(
        "Managed: if the cluster has shared storage, it runs the database for sacct and sreport there. None: it stops that database and keeps its files. Ignored if `database` is set.",
      ),
    mail: MailRelay.optional().describe(
      "SMTP relay for `--mail-type`. If it needs a login, put `username` and `password` in Secret `slurm-default-mail` in namespace `cluster-os`. If absent, sbatch warns that no mail will be sent.",
    ),
    database: Database.optional().describe(
      "An external accounting database, used instead of the managed one. slurmdbd runs on the controller's node and logs in with `username` and `password` from Secret `slurm-default-database` in namespace `cluster-os`.",
    ),
    extraConfiguration: ExtraConfiguration.describe("Additional slurm.conf parameters."),
  }),
  [
    {
      cel: "self.auth == oldSelf.auth",
      message:
        "auth is immutable: running jobs would fail to authenticate; let all jobs finish, then delete the SlurmCluster and create it again",
    },
    {
      cel: "self.clusterName == oldSelf.clusterName",
      message: "clusterName is immutable, because SLURM's saved state belongs to it",
    },
  ],
);

/**
 * The default spec. It is fully expanded, because the API server validates a default before it applies nested
 * defaults.
 */
export const SLURM_CLUSTER_DEFAULTS = SlurmClusterSpecSchema.parse({});
export type SlurmClusterSpec = z.output<typeof SlurmClusterSpecSchema>;
export type SlurmDatabase = z.output<typeof Database>;
