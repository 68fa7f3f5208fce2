import {
  findCondition,
  STORAGE_REPORT_PATH,
  StorageNodeStatus,
  type ClusterNodeObject,
} from "@cluster-os/api";
import type { Lab, Machine } from "@cluster-os/lab";
import { KUBECTL, type Cluster } from "@cluster-os/lab-cluster";
import { waitFor } from "@cluster-os/std/drivers";

const NODES = 3;
const WAIT = { timeoutMs: 600_000, everyMs: 1000 };

/** Boots a new cluster. Returns the seconds from all nodes being Ready until each has written to the shared file system. */
export async function boot(cluster: Cluster): Promise<number> {
  await cluster.boot("--no-wait");
  const machines = await cluster.lab.machines();
  await waitFor(() => areReady(machines), { what: "all nodes to be Ready", ...WAIT });
  const readyAt = performance.now();
  await Promise.all(
    machines.map((one) => waitFor(() => canWrite(one), { what: `/home on ${one.name}`, ...WAIT })),
  );
  return (performance.now() - readyAt) / 1000;
}

/** Waits until every machine has /home, and Ceph could do without any one of them. */
export async function waitUntilHealthy(lab: Lab): Promise<readonly Machine[]> {
  const machines = await lab.machines();
  if (machines.length < NODES)
    throw new Error(`the lab needs ${NODES} machines with storage; run: make cluster`);
  const isHealthy = async (): Promise<boolean> => {
    const reports = await Promise.all(machines.map(reportOf));
    const ceph = reports.find(({ cluster }) => cluster)?.cluster;
    const isRedundant = ceph?.redundant === true && ceph.replicas === 3 && ceph.quorum.length === 3;
    const canLoseOne = isRedundant && ceph.osds.every(({ up, okToStop }) => up && okToStop);
    return canLoseOne && (await Promise.all(machines.map(canWrite))).every(Boolean);
  };
  await waitFor(isHealthy, { what: "three replicas and three monitors", ...WAIT });
  return machines;
}

export async function reportOf(machine: Machine): Promise<StorageNodeStatus> {
  return StorageNodeStatus.parse(JSON.parse(await machine.run(["cat", STORAGE_REPORT_PATH])));
}

async function areReady([first]: readonly Machine[]): Promise<boolean> {
  const get = [...KUBECTL, "get", "clusternodes", "--output=json"];
  const { items } = JSON.parse((await first?.run(get)) ?? "") as {
    readonly items: readonly ClusterNodeObject[];
  };
  return (
    items.filter(({ status }) => findCondition(status?.conditions, "Ready")?.status === "True").length ===
    NODES
  );
}

async function canWrite(machine: Machine): Promise<boolean> {
  if ((await reportOf(machine)).home?.state !== "Shared") return false;
  const script = 'file=$(mktemp -p /shared .bench.XXXXXX) && echo x | dd of="$file" conv=fsync && rm "$file"';
  return (await machine.exec(["sh", "-c", script])).exitCode === 0;
}
