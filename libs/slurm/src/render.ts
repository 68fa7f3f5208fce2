import { createHash } from "node:crypto";
import {
  SLURM_CONTROLLER_ALIAS,
  SlurmClusterSpecSchema,
  storageCacheMib,
  type SlurmClusterSpec,
  type SlurmConfig,
  type SlurmNodeSettings,
} from "@cluster-os/api";
import { compareText, Timeouts } from "@cluster-os/std";
import ejs from "ejs";
import { isConfined } from "./confinement.ts";
import { gpuSettings, gresLines, WITHHELD_GRES } from "./gpus.ts";
import { selectNodes, type SlurmNode } from "./nodes.ts";
import { parametersOf } from "./parameters.ts";
import { featuresOf, nodeSetsOf, partitionLines } from "./partitions.ts";
import { pooledShareOf, type PooledShare } from "./pool/share.ts";
import { memoryPerCpu, shareOf } from "./share.ts";
import { isPooled } from "./sharing.ts";
import { CGROUP_CONF, GRES_CONF, PLUGSTACK_CONF, SLURM_CONF, TOPOLOGY_CONF } from "./templates/slurm-conf.ts";
import { switchesOf } from "./topology.ts";

/** The number of possible node indexes. SLURM allocates its node table at startup. */
const MAX_NODES = 4096;

export const AUTH = {
  munge: { type: "auth/munge", credentials: "cred/munge", info: undefined },
  // sackd signs for clients instead of slurmd, which waits for their messages during a reload but signs none (docs/adr/0041).
  slurm: { type: "auth/slurm", credentials: "auth/slurm", info: "use_client_ids,disable_sack" },
} as const;

/** A spec cannot be rendered. The API server rejects such specs too, so this is a second line of defense. */
export class ConfigurationError extends Error {
  override readonly name = "ConfigurationError";
}

/**
 * Renders the configuration files of a SLURM cluster and each node's registration settings. The result does not depend on the
 * order of the nodes. Throws a {@link ConfigurationError} that names the field if the spec is invalid.
 *
 * `controller` is the node that runs slurmctld. It is included regardless of its labels until it has handed over.
 */
export function renderConfig(
  cluster: string,
  rawSpec: unknown,
  known: readonly SlurmNode[],
  controller?: string,
  timeouts = Timeouts.DEFAULT,
): SlurmConfig {
  const spec = parseSpec(rawSpec);
  const nodes = selectNodes(known, spec.nodeLabels, controller);
  for (const { name } of nodes) checkWord(name, "a node name");
  const files = filesOf(cluster, spec, nodes, timeouts);
  return {
    hash: hashOfFiles(files),
    files,
    nodes: Object.fromEntries(nodes.map((node) => [node.name, settingsOf(node, spec)])),
  };
}

function filesOf(
  cluster: string,
  spec: SlurmClusterSpec,
  nodes: readonly SlurmNode[],
  timeouts: Timeouts,
): Record<string, string> {
  const switches = spec.topology && switchesOf(nodes, spec.topology.label);
  const shares = nodes.map((node) => shareIn(node, spec).jobs);
  return {
    "cgroup.conf": fill(CGROUP_CONF, { isConfined: isConfined(spec) }),
    "gres.conf": fill(GRES_CONF, { lines: gresLines(nodes, spec) }),
    "plugstack.conf": fill(PLUGSTACK_CONF, {}),
    "slurm.conf": fill(SLURM_CONF, {
      cluster,
      isPooled: isPooled(spec),
      scalesCaches: spec.storageCaches === "Scaled",
      clusterName: spec.clusterName,
      alias: SLURM_CONTROLLER_ALIAS,
      auth: AUTH[spec.auth],
      rest: spec.rest.enabled,
      withheld: WITHHELD_GRES,
      hasShards: spec.resources.shardsPerGpu !== undefined,
      maxNodes: MAX_NODES,
      database: spec.database,
      isTree: switches !== undefined,
      parameters: parametersOf(
        spec.extraConfiguration,
        memoryPerCpu(shares),
        {
          hasStorage: nodes.some(({ hasStorage }) => hasStorage === true),
          isConfined: isConfined(spec),
        },
        timeouts,
      ),
      nodeSets: nodeSetsOf(spec.partitions),
      partitions: partitionLines(spec.partitions, isPooled(spec)),
    }),
    ...(switches && { "topology.conf": fill(TOPOLOGY_CONF, { switches }) }),
  };
}

/** Unconfined jobs are not bound to cores, so their share ignores the topology. */
function shareIn({ topology, ...node }: SlurmNode, spec: SlurmClusterSpec): PooledShare {
  const cacheMib = spec.storageCaches === "Scaled" ? storageCacheMib(node.memoryMib) : 0;
  const divided = { ...node, cacheMib, ...(isConfined(spec) && topology && { topology }) };
  return pooledShareOf(divided, spec) ?? shareOf(divided, spec.resources);
}

function settingsOf(node: SlurmNode, spec: SlurmClusterSpec): SlurmNodeSettings {
  const { jobs, cores, reserved, pool } = shareIn(node, spec);
  return {
    ...jobs,
    ...(node.tmpDiskMib !== undefined && { tmpDiskMib: node.tmpDiskMib }),
    features: [...featuresOf(node, spec)],
    ...gpuSettings(node, spec),
    ...(cores && { cores }),
    ...(reserved && { reserved }),
    ...(pool && { pool }),
  };
}

function parseSpec(rawSpec: unknown): SlurmClusterSpec {
  const { data, error } = SlurmClusterSpecSchema.safeParse(rawSpec ?? {});
  if (data) return data;
  const [issue] = error.issues;
  throw new ConfigurationError(`spec.${(issue?.path ?? []).join(".")}: ${issue?.message ?? "is not valid"}`);
}

/** Validates a value that is not part of the spec, and so is not covered by its schema. */
function checkWord(text: string, what: string): void {
  if (!/^[A-Za-z0-9][A-Za-z0-9._-]*$/.test(text))
    throw new ConfigurationError(
      `${what} must contain only letters, digits, dots and -, but is ${JSON.stringify(text)}`,
    );
}

/** Renders a template without HTML escaping. The values must have been validated. */
export function fill(template: string, values: object): string {
  return ejs.render(template, values, { escape: String, cache: true, filename: template });
}

/** Hashes the files only. A new node registers dynamically, so slurmctld need not reload its configuration for it. */
export function hashOfFiles(files: Readonly<Record<string, string>>): string {
  const hash = createHash("sha256");
  for (const [name, text] of Object.entries(files).toSorted(([one], [other]) => compareText(one, other)))
    hash.update(JSON.stringify([name, text]));
  return hash.digest("hex").slice(0, 16);
}
