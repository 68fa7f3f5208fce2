/** Queries the node that runs on an emulated PC. The queries use small tools, because starting the CLI is slow there. */
import {
  findCondition,
  LOCAL_API_SOCKET,
  type ClusterNodeObject,
  type Condition,
  type NodeStatus,
} from "@cluster-os/api";
import type { Pc } from "./pc.ts";

/** Each check takes CPU time from the services that the test waits for. */
const SELDOM_MS = 30_000;
/** node-agent's copy of the Ready condition. Reading it costs a tenth of running kubectl. */
const READY_FILE = "/run/cluster-os/ready.json";

export async function statusOf(pc: Pc): Promise<NodeStatus> {
  const url = "http://localhost/v1/status";
  return JSON.parse(
    await pc.run("curl", "--silent", "--fail", "--unix-socket", LOCAL_API_SOCKET, url),
  ) as NodeStatus;
}

export function kubectl(pc: Pc, ...args: readonly string[]): Promise<string> {
  return pc.run("kubectl", "--kubeconfig=/etc/kubernetes/admin.conf", "--request-timeout=60s", ...args);
}

/** The Ready condition of a server's own ClusterNode. */
export async function readyCondition(pc: Pc): Promise<Condition | undefined> {
  const { name } = await statusOf(pc);
  const { status } = JSON.parse(
    await kubectl(pc, "get", "clusternode", name, "--output=json"),
  ) as ClusterNodeObject;
  return findCondition(status?.conditions, "Ready");
}

/** Waits until a server's ClusterNode is Ready, and returns that condition. */
export async function untilReady(pc: Pc): Promise<Partial<Condition>> {
  let ready: Partial<Condition> = {};
  const isReady = async (): Promise<boolean> => {
    ready = JSON.parse(await pc.run("cat", READY_FILE)) as Partial<Condition>;
    return ready.status === "True";
  };
  await pc.until("Kubernetes", async () => (await statusOf(pc)).kubernetes.state === "ready", 60, SELDOM_MS);
  await pc.until("Ready", isReady, 60, SELDOM_MS);
  return ready;
}

/** Waits until the node accepts jobs, runs a command there as a SLURM job, and returns its output. */
export async function runJob(pc: Pc, ...command: readonly string[]): Promise<string> {
  const { name } = await statusOf(pc);
  const state = (): Promise<string> => pc.run("sinfo", "--noheader", `--nodes=${name}`, "--format=%T");
  await pc.until("idle in SLURM", async () => (await state()).split("\n").includes("idle"), 60, SELDOM_MS);
  return pc.run("srun", "--immediate=600", "--chdir=/tmp", `--nodelist=${name}`, ...command);
}
