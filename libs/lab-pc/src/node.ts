/** Queries the node that runs on a host. The queries use small tools, because starting the CLI is slow on an emulated PC. */
import {
  findCondition,
  LOCAL_API_SOCKET,
  type ClusterNodeObject,
  type Condition,
  type NodeStatus,
} from "@cluster-os/api";
import type { Host } from "./host.ts";

/** Each check takes CPU time from the services that the test waits for. */
const SELDOM_MS = 30_000;
/** node-agent's copy of the Ready condition. Reading it costs a tenth of running kubectl. */
const READY_FILE = "/run/cluster-os/ready.json";

export async function statusOf(host: Host): Promise<NodeStatus> {
  const url = "http://localhost/v1/status";
  return JSON.parse(
    await host.run("curl", "--silent", "--fail", "--unix-socket", LOCAL_API_SOCKET, url),
  ) as NodeStatus;
}

export function kubectl(host: Host, ...args: readonly string[]): Promise<string> {
  return host.run("kubectl", "--kubeconfig=/etc/kubernetes/admin.conf", "--request-timeout=60s", ...args);
}

/** The Ready condition of a server's own ClusterNode. */
export async function readyCondition(host: Host): Promise<Condition | undefined> {
  const { name } = await statusOf(host);
  const { status } = JSON.parse(
    await kubectl(host, "get", "clusternode", name, "--output=json"),
  ) as ClusterNodeObject;
  return findCondition(status?.conditions, "Ready");
}

/** Waits until a server's ClusterNode is Ready, and returns that condition. */
export async function untilReady(host: Host): Promise<Partial<Condition>> {
  let ready: Partial<Condition> = {};
  const isReady = async (): Promise<boolean> => {
    ready = JSON.parse(await host.run("cat", READY_FILE)) as Partial<Condition>;
    return ready.status === "True";
  };
  await host.until(
    "Kubernetes",
    async () => (await statusOf(host)).kubernetes.state === "ready",
    60,
    SELDOM_MS,
  );
  await host.until("Ready", isReady, 60, SELDOM_MS);
  return ready;
}

/** Waits until the node accepts jobs, runs a command there as a SLURM job, and returns its output. */
export async function runJob(host: Host, ...command: readonly string[]): Promise<string> {
  const { name } = await statusOf(host);
  const state = (): Promise<string> => host.run("sinfo", "--noheader", `--nodes=${name}`, "--format=%T");
  await host.until("idle in SLURM", async () => (await state()).split("\n").includes("idle"), 60, SELDOM_MS);
  return host.run("srun", "--immediate=600", "--chdir=/tmp", `--nodelist=${name}`, ...command);
}
