import { waitFor } from "@cluster-os/std/drivers";
import { CONTROL_PLANE_PODS, PATHS, UNITS } from "../../settings.ts";
import { killContainers, runningContainers } from "./containers.ts";
import type { Context } from "../context.ts";
import { systemctl } from "../host/programs.ts";
import { timeoutsOf } from "../host/timeouts.ts";

/** Longer than the pods' grace period of 30 s. */
const STOP_TIMEOUT_MS = 45_000;
/** The limit with any `timeoutScale`. It leaves a recovery most of the ten minutes that its command waits. */
const MAX_STOP_TIMEOUT_MS = 120_000;

/** Replaces a static pod's manifest atomically, which makes the kubelet restart the pod. */
export async function replaceManifest(
  host: Context["host"],
  pod: (typeof CONTROL_PLANE_PODS)[number],
  manifest: string,
): Promise<void> {
  // Write it outside the manifest directory, because the kubelet treats every file in there as a pod.
  const temporary = `${PATHS.kubernetes}/${pod}.yaml.new`;
  await host.writeFile(temporary, manifest, 0o600);
  await host.move(temporary, `${PATHS.manifests}/${pod}.yaml`);
}

/** Removes the manifests and waits until the containers have stopped. Kills those that the kubelet leaves running. */
export async function stopPods(
  context: Context,
  pods: readonly (typeof CONTROL_PLANE_PODS)[number][],
  signal: AbortSignal,
): Promise<void> {
  for (const pod of pods) await context.host.remove(`${PATHS.manifests}/${pod}.yaml`);
  const timeouts = timeoutsOf(context.host);
  const untilStopped = (): Promise<unknown> =>
    waitFor(async () => (await runningContainers(context, pods, signal)).length === 0, {
      what: `${pods.join(", ")} to stop on this node`,
      timeoutMs: Math.min(timeouts.ms(STOP_TIMEOUT_MS), MAX_STOP_TIMEOUT_MS),
      everyMs: timeouts.ms(100),
      signal,
    });
  try {
    await untilStopped();
  } catch {
    signal.throwIfAborted();
    // A kubelet stops no pod until it has reached the API, as after a reboot without a quorum. Its restart makes it forget
    // these pods and their crash backoff.
    await systemctl(context, "restart", UNITS.kubelet, signal);
    await killContainers(context, pods, signal);
    await untilStopped();
  }
}

/**
 * Stops a control plane whose etcd is unavailable. It kills the API server, which has no work to finish and would otherwise wait
 * for etcd for its whole grace period of 30 s.
 */
export async function stopControlPlane(context: Context, signal: AbortSignal): Promise<void> {
  const apiServer = "kube-apiserver";
  await context.host.remove(`${PATHS.manifests}/${apiServer}.yaml`);
  // Only a running kubelet stops the pods.
  await systemctl(context, "start", UNITS.kubelet, signal);
  // Once these have stopped, the kubelet has also seen the API server's removal and will not restart it.
  const others = CONTROL_PLANE_PODS.filter((pod) => pod !== apiServer);
  await stopPods(context, others, signal);
  await killContainers(context, [apiServer], signal);
  await stopPods(context, [apiServer], signal);
}
