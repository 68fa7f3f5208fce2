import { z } from "zod";
import { MANAGED_BY, NAMESPACE } from "../objects/names.ts";
import type { PlainObject } from "../objects/kubernetes-object.ts";
import { slurmConfigName } from "./names.ts";

/** How one node registers with slurmctld: `slurmd -Z --conf`. */
export const SlurmNodeSettings = z.object({
  cpus: z.int().min(1).describe("Logical CPUs that jobs may use."),
  memoryMib: z.int().min(1).describe("Memory that jobs may use, in MiB."),
  tmpDiskMib: z.int().min(1).optional().describe("The most that a job can request with --tmp, in MiB."),
  features: z
    .array(z.string())
    .describe("SLURM features, sorted: the node's architecture and those that assign it to partitions."),
  gres: z.string().optional().describe("Generic resources, for example gpu:2."),
  cores: z
    .object({
      sockets: z.int().min(1),
      perSocket: z.int().min(1),
      threads: z.int().min(1),
      withheld: z.int().min(0),
    })
    .optional()
    .describe(
      "The node's CPU topology, and how many of its cores jobs may not use. Only with job confinement.",
    ),
  renderDevices: z.array(z.string()).optional().describe("Files of the AMD or Intel GPUs that jobs may use."),
  reserved: z
    .object({ milliCpus: z.int().min(0), memoryMib: z.int().min(0) })
    .optional()
    .describe(
      "What pods may not use: the shares of jobs, the system and storage. If absent, the jobs' share alone.",
    ),
  pool: z
    .object({
      hostMib: z.int().min(0).describe("Memory for the host's daemons."),
      allowanceMib: z.int().min(0).describe("Memory that pods can request without a loan."),
      partition: z.string().describe("The partition in which loans queue."),
      maxTime: z.string().describe("That partition's time limit."),
    })
    .optional()
    .describe("Present if pods borrow from SLURM. It then replaces `reserved`."),
});
export type SlurmNodeSettings = z.infer<typeof SlurmNodeSettings>;

/** A rendered configuration. */
export interface SlurmConfig {
  /** The hash of the files that slurmctld reads. New nodes register dynamically and do not change it. */
  readonly hash: string;
  /** slurm.conf and the files beside it on the controller's node, by name. */
  readonly files: Readonly<Record<string, string>>;
  /** Indexed by node name. */
  readonly nodes: Readonly<Record<string, SlurmNodeSettings>>;
}

/** Whether slurmrestd is to run. slurm-operator decides that from the SlurmCluster and the JupyterHub. */
export function hasRestApi({ files }: SlurmConfig): boolean {
  return /^AuthAltTypes=auth\/jwt$/m.test(files["slurm.conf"] ?? "");
}

const HASH_ANNOTATION = "cluster-os.dev/config-hash";
const NODES_KEY = "nodes.json";

/** Builds the ConfigMap from which node-agents read the configuration. */
export function slurmConfigObject(cluster: string, { hash, files, nodes }: SlurmConfig) {
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: {
      name: slurmConfigName(cluster),
      namespace: NAMESPACE,
      labels: MANAGED_BY,
      annotations: { [HASH_ANNOTATION]: hash },
    },
    data: { ...files, [NODES_KEY]: JSON.stringify(nodes) },
  } satisfies PlainObject;
}

const ConfigMapShape = z.object({
  metadata: z.object({ annotations: z.object({ [HASH_ANNOTATION]: z.string() }) }),
  data: z.looseObject({ [NODES_KEY]: z.string() }).catchall(z.string()),
});
const Nodes = z.record(z.string(), SlurmNodeSettings);

/** Parses the output of {@link slurmConfigObject}. Returns undefined if it is malformed. */
export function readSlurmConfig(configMap: unknown): SlurmConfig | undefined {
  const { data: parsed } = ConfigMapShape.safeParse(configMap);
  if (!parsed) return undefined;
  const { [NODES_KEY]: text, ...files } = parsed.data;
  const nodes = Nodes.safeParse(jsonOf(text));
  if (!nodes.success) return undefined;
  return {
    hash: parsed.metadata.annotations[HASH_ANNOTATION],
    files,
    nodes: nodes.data,
  };
}

function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
