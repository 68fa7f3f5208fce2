/** The pods of the hub and the proxy. */
import {
  feed,
  keyOf,
  pathOf,
  RESOURCES,
  when,
  type Informer,
  type KubeObject,
  type Resource,
} from "@cluster-os/kube";
import { again } from "@cluster-os/reconcile";
import type { V1ContainerStatus, V1PodStatus } from "@kubernetes/client-node";
import type { JupyterContext } from "./context.ts";

export interface Pod extends KubeObject {
  readonly status?: V1PodStatus;
}

export const PODS: Resource<Pod> = RESOURCES.pod;

/** How long after the end of its grace period a pod counts as stuck. */
const STUCK_MS = 15_000;

export function trimPod({ apiVersion, kind, metadata, status }: Pod): Pod {
  return { apiVersion, kind, metadata, ...(status && { status }) };
}

/** Why the hub or the proxy has no ready pod. Undefined if both have one. */
export function podProblem(pods: readonly Pod[]): string | undefined {
  for (const component of ["hub", "proxy"]) {
    const own = pods.filter(
      ({ metadata }) =>
        metadata.labels?.["component"] === component && metadata.deletionTimestamp === undefined,
    );
    if (own.some(isReady)) continue;
    const pod =
      own.find(({ status }) => status?.phase !== "Failed" && status?.phase !== "Succeeded") ?? own[0];
    return pod
      ? `The pod ${pod.metadata.name} is not ready: ${causeOf(pod)}`
      : `The ${component} has no pod.`;
  }
  return undefined;
}

function isReady({ status }: Pod): boolean {
  return status?.conditions?.some((one) => one.type === "Ready" && one.status === "True") ?? false;
}

function causeOf({ status }: Pod): string {
  const unscheduled = status?.conditions?.find(
    (one) => one.type === "PodScheduled" && one.status === "False",
  );
  const [container] = status?.containerStatuses ?? [];
  return (
    unscheduled?.message ?? (container && containerProblem(container)) ?? status?.message ?? "it is starting"
  );
}

function containerProblem({ state, lastState }: V1ContainerStatus): string | undefined {
  const ended = state?.terminated ?? lastState?.terminated;
  if (ended) return `it exited with code ${ended.exitCode} (${ended.reason ?? "Error"}); see its log`;
  return state?.waiting && [state.waiting.reason, state.waiting.message].filter(Boolean).join(": ");
}

/**
 * A pod on a dead node never finishes terminating, and would block the next release. Removing it is safe, because the
 * lock on the database keeps two hubs apart.
 */
export function addStuckPodRemover(
  { addController, client, clock, timeouts }: JupyterContext,
  pods: Informer<Pod>,
): void {
  const controller = addController("stuck-pods", async (key, signal) => {
    const metadata = pods.store.get(key)?.metadata;
    if (metadata?.deletionTimestamp === undefined) return undefined;
    const leftMs = Date.parse(metadata.deletionTimestamp) + timeouts.ms(STUCK_MS) - clock.wallTime();
    if (leftMs > 0) return again(leftMs);
    const body = { gracePeriodSeconds: 0, preconditions: { uid: metadata.uid } };
    await client
      .request(
        `delete Pod ${keyOf(metadata)}`,
        { method: "DELETE", path: pathOf(PODS, metadata), body },
        { signal },
      )
      .catch(when((error) => error.isNotFound, undefined));
    return undefined;
  });
  feed(pods, controller);
}
