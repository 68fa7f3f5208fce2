/** Whether the cluster's Deployments, DaemonSets and aggregated APIs are available. */
import { findCondition, type Condition } from "@cluster-os/api";
import { expect } from "chai";
import { kubectlJson } from "./cluster-os.ts";
import { eventually, MINUTE_MS } from "./scenario.ts";

/** clusternode-operator creates this APIService once metrics-server is ready. */
const METRICS_API = "v1beta1.metrics.k8s.io";

export interface Workload {
  readonly kind: "Deployment" | "DaemonSet" | "APIService";
  readonly metadata: { readonly name: string };
  readonly spec?: { readonly replicas?: number };
  readonly status?: {
    readonly availableReplicas?: number;
    readonly desiredNumberScheduled?: number;
    readonly numberAvailable?: number;
    readonly conditions?: readonly Condition[];
  };
}

export function describeUnavailable(workloads: readonly Workload[]): readonly string[] {
  const hasMetrics = workloads.some(({ metadata }) => metadata.name === METRICS_API);
  return [
    ...workloads
      .filter((one) => !isAvailable(one))
      .map(({ kind, metadata }) => `${kind} ${metadata.name} is not available`),
    ...(hasMetrics ? [] : [`APIService ${METRICS_API} does not exist`]),
  ];
}

function isAvailable({ kind, spec, status = {} }: Workload): boolean {
  switch (kind) {
    case "Deployment":
      return (status.availableReplicas ?? 0) === spec?.replicas;
    case "DaemonSet":
      return status.numberAvailable !== undefined && status.numberAvailable === status.desiredNumberScheduled;
    case "APIService":
      return findCondition(status.conditions, "Available")?.status === "True";
  }
}

export async function unavailableWorkloads(): Promise<readonly string[]> {
  const get = ["get", "deployments,daemonsets,apiservices", "--all-namespaces"];
  return describeUnavailable((await kubectlJson<{ readonly items: readonly Workload[] }>(...get)).items);
}

export function waitForWorkloads(timeoutMs: number = 2 * MINUTE_MS): Promise<void> {
  const check = async (): Promise<void> =>
    void expect((await unavailableWorkloads()).join("; ")).to.equal("");
  return eventually("all workloads are available", check, timeoutMs);
}
