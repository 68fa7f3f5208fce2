import { UNITS } from "../../settings.ts";
import { runningTasks } from "./containers.ts";
import { attempt, type Context } from "../context.ts";
import { systemctl } from "../host/programs.ts";
import { pollOn } from "../host/timeouts.ts";

/** How long containers have to exit after SIGTERM. */
const GRACE_MS = 10_000;

/** Stops the kubelet and all containers, including etcd and the API server. Changes no files. */
export async function halt(context: Context, signal: AbortSignal): Promise<void> {
  await systemctl(context, "stop", UNITS.kubelet, signal, 40_000);
  await killTasks(context, "SIGTERM", signal);
  const haveStopped = await waitForAllStopped(context, signal).then(
    () => true,
    () => false,
  );
  signal.throwIfAborted();
  if (haveStopped) return;
  await killTasks(context, "SIGKILL", signal);
  await waitForAllStopped(context, signal);
}

async function killTasks(context: Context, kind: "SIGTERM" | "SIGKILL", signal: AbortSignal): Promise<void> {
  for (const id of await runningTasks(context, signal)) {
    await attempt(context, "ctr", ["-n", "k8s.io", "tasks", "kill", "--all", "--signal", kind, id], signal);
  }
}

async function waitForAllStopped(context: Context, signal: AbortSignal): Promise<void> {
  await pollOn(context.host, async () => (await runningTasks(context, signal)).length === 0, {
    what: "all containers on this node to stop",
    timeoutMs: GRACE_MS,
    everyMs: 200,
    signal,
  });
}
