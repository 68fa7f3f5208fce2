/** Gathers the facts about shared storage, users, environments, JupyterHub and the split of resources. */
import {
  CLUSTER_CONFIGURATION_NAME,
  ClusterConfiguration,
  ClusterNode,
  SLURM_CLUSTER_NAME,
  SlurmCluster,
  type ClusterConfigurationObject,
  type ClusterNodeObject,
  type NodeStatus,
  type SlurmClusterObject,
  type SlurmClusterSpec,
} from "@cluster-os/api";
import { readObject } from "../cluster/api-objects.ts";
import { readEnvironments } from "../cluster/environments.ts";
import type { Host } from "../cluster/hosts.ts";
import { readJupyterHub } from "../cluster/jupyter.ts";
import { hasStorage, readFilesystem, readReport } from "../cluster/storage/read.ts";
import { gpusOf } from "./checks/gpus.ts";
import type { HostFacts } from "./facts.ts";

type WorkspaceFacts = Pick<
  HostFacts,
  | "storage"
  | "environments"
  | "accountProblems"
  | "configuration"
  | "gpus"
  | "jobConfinement"
  | "jobShare"
  | "jupyterHub"
  | "frontDoorProblems"
>;

export async function gatherWorkspace(host: Host, status: NodeStatus | undefined): Promise<WorkspaceFacts> {
  const isReady = status?.kubernetes.state === "ready";
  const [environments, storage, ofCluster] = await Promise.all([
    readEnvironments(host),
    gatherStorage(host, isReady ? status.role : undefined),
    isReady && status.role === "server" ? gatherAsAdministrator(host) : {},
  ]);
  return { storage, environments, ...ofCluster };
}

async function gatherStorage(host: Host, role: string | undefined): Promise<HostFacts["storage"]> {
  if (!(await hasStorage(host))) return undefined;
  const [report, filesystem] = await Promise.all([
    readReport(host),
    role === undefined ? undefined : readFilesystem(host, role).catch(() => undefined),
  ]);
  return { report, filesystem };
}

/** A failure of the API has a finding of its own. */
async function gatherAsAdministrator(host: Host): Promise<WorkspaceFacts> {
  const [nodes, slurm, configuration] = await Promise.all([
    readObject<{ readonly items: readonly ClusterNodeObject[] }>(host, { resource: ClusterNode }),
    readObject<SlurmClusterObject & { readonly spec?: Partial<SlurmClusterSpec> }>(host, {
      resource: SlurmCluster,
      name: SLURM_CLUSTER_NAME,
    }),
    readObject<ClusterConfigurationObject>(host, {
      resource: ClusterConfiguration,
      name: CLUSTER_CONFIGURATION_NAME,
    }).catch(() => undefined),
  ]).catch(() => []);
  const accountProblems = (nodes?.items ?? []).flatMap(({ metadata: { name }, status }) => {
    const { problems = [], message } = status?.accounts ?? {};
    return [...problems, ...(message === undefined ? [] : [{ message }])].map((one) => ({
      node: name,
      ...one,
    }));
  });
  const doors = (nodes?.items ?? []).filter(({ status }) => status?.jupyter !== undefined);
  const frontDoorProblems = doors.flatMap(({ metadata: { name }, status }) =>
    status?.jupyter?.message === undefined ? [] : [{ node: name, message: status.jupyter.message }],
  );
  const jupyterHub = doors.length > 0 ? await readJupyterHub(host) : undefined;
  return {
    accountProblems,
    configuration,
    jobShare: slurm?.spec?.resources,
    gpus: gpusOf(nodes?.items),
    jobConfinement: slurm && { desired: slurm.spec?.jobConfinement, ...slurm.status?.jobConfinement },
    jupyterHub,
    frontDoorProblems,
  };
}
