import { GPU_FILE, SLURM_CONTROLLER_ALIAS, type SlurmNodeSettings } from "@cluster-os/api";

/** The value of slurmd's option --conf, with which a node registers. */
function slurmdSettings({ cpus, cores, memoryMib, tmpDiskMib, features, gres }: SlurmNodeSettings): string {
  return [
    ...(cores ? topologySettings(cores) : [`CPUs=${cpus}`]),
    `RealMemory=${memoryMib}`,
    ...(tmpDiskMib === undefined ? [] : [`TmpDisk=${tmpDiskMib}`]),
    ...(features.length > 0 ? [`Feature=${features.join(",")}`] : []),
    ...(gres === undefined ? [] : [`Gres=${gres}`]),
  ].join(" ");
}

function topologySettings({
  sockets,
  perSocket,
  threads,
  withheld,
}: NonNullable<SlurmNodeSettings["cores"]>): readonly string[] {
  return [
    `CPUs=${sockets * perSocket * threads}`,
    `Boards=1 SocketsPerBoard=${sockets} CoresPerSocket=${perSocket} ThreadsPerCore=${threads}`,
    ...(withheld > 0 ? [`CoreSpecCount=${withheld}`] : []),
  ];
}

/** The lines of the environment file of slurmd's unit. */
export function slurmdVariables(node: string, settings: SlurmNodeSettings): readonly string[] {
  const options = `-Z -N ${node} --conf-server ${SLURM_CONTROLLER_ALIAS} --conf '${slurmdSettings(settings)}'`;
  return [`SLURMD_OPTIONS="${options}"`, ...confinementVariables(node, settings)];
}

/** For the scripts that prepare the node for confined jobs. */
function confinementVariables(
  node: string,
  { cores, memoryMib, renderDevices = [] }: SlurmNodeSettings,
): readonly string[] {
  if (!cores) return [];
  const files = renderDevices.filter((file) => GPU_FILE.test(file));
  return [`JOBS_NODE=${node}`, `JOBS_MEMORY_MIB=${memoryMib}`, `JOBS_RENDER_DEVICES="${files.join(" ")}"`];
}
