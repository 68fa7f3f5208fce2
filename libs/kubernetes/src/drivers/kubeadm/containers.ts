import { attempt, type Context } from "../context.ts";
import { execute } from "../host/programs.ts";
import { pollOn } from "../host/timeouts.ts";

/** IDs of the running containers of these static pods. A user's own container may be called `etcd` as well. */
export async function runningContainers(
  context: Context,
  names: readonly string[],
  signal: AbortSignal,
  podUid?: string,
): Promise<readonly string[]> {
  const uidFilter = podUid === undefined ? "" : `,labels."io.kubernetes.pod.uid"=="${podUid}"`;
  const podFilter = `labels."io.kubernetes.pod.namespace"==kube-system${uidFilter}`;
  const filters = names.map((name) => `${podFilter},labels."io.kubernetes.container.name"==${name}`);
  const known = await execute(
    context,
    "ctr",
    ["-n", "k8s.io", "containers", "list", "--quiet", ...filters],
    signal,
  );
  const running = new Set(await runningTasks(context, signal));
  return known.split("\n").filter((id) => running.has(id));
}

/** Kills the running containers of these static pods, and waits until they have exited. */
export async function killContainers(
  context: Context,
  names: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  await signalAndWait(context, await runningContainers(context, names, signal), "SIGKILL", signal);
}

/** Stops containers as the kubelet does: with SIGTERM, and with SIGKILL after the grace period. */
export async function stopContainers(
  context: Context,
  ids: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  try {
    await signalAndWait(context, ids, "SIGTERM", signal);
  } catch {
    signal.throwIfAborted();
    await signalAndWait(context, ids, "SIGKILL", signal);
  }
}

async function signalAndWait(
  context: Context,
  ids: readonly string[],
  name: "SIGTERM" | "SIGKILL",
  signal: AbortSignal,
): Promise<void> {
  if (ids.length === 0) return;
  // ctr also fails for a container that has exited meanwhile, so only the wait decides.
  for (const id of ids)
    await attempt(context, "ctr", ["-n", "k8s.io", "tasks", "kill", "--signal", name, id], signal);
  await pollOn(
    context.host,
    async () => !(await runningTasks(context, signal)).some((id) => ids.includes(id)),
    {
      what: `the containers ${ids.join(", ")} to exit after ${name}; see "journalctl -u containerd"`,
      timeoutMs: 30_000,
      everyMs: 250,
      signal,
    },
  );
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
