import { attempt, type Context } from "../context.ts";
import { execute } from "../host/programs.ts";

/** IDs of the running containers of these static pods. A user's own container may be called `etcd` as well. */
export async function runningContainers(
  context: Context,
  names: readonly string[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const namespaceFilter = 'labels."io.kubernetes.pod.namespace"==kube-system';
  const filters = names.map((name) => `${namespaceFilter},labels."io.kubernetes.container.name"==${name}`);
  const known = await execute(
    context,
    "ctr",
    ["-n", "k8s.io", "containers", "list", "--quiet", ...filters],
    signal,
  );
  const running = new Set(await runningTasks(context, signal));
  return known.split("\n").filter((id) => running.has(id));
}

/** Kills the running containers of these static pods. One that has exited meanwhile is no error. */
export async function killContainers(
  context: Context,
  names: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  for (const id of await runningContainers(context, names, signal))
    await attempt(context, "ctr", ["-n", "k8s.io", "tasks", "kill", "--signal", "SIGKILL", id], signal);
}

/** IDs of all running containers, including those that only hold a pod's namespaces. */
export async function runningTasks(context: Context, signal: AbortSignal): Promise<readonly string[]> {
  const tasks = await execute(context, "ctr", ["-n", "k8s.io", "tasks", "list"], signal);
  return tasks
    .split("\n")
    .map((line) => line.trim().split(/\s+/))
    .filter(([, , state]) => state === "RUNNING")
    .map(([id = ""]) => id);
}
