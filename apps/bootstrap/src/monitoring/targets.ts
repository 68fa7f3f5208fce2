import { MONITORING_PORTS, PEER_API_PORT } from "@cluster-os/api";
import type { EndpointSlice } from "@cluster-os/kube";

/** An entry of Prometheus's HTTP service discovery. */
export interface TargetGroup {
  readonly targets: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
}

export interface MonitoredNode {
  readonly name: string;
  readonly address: string;
  readonly isServer: boolean;
}

/** A failed node stays in the list, so that its alert fires. */
export function nodeTargets(nodes: readonly MonitoredNode[]): readonly TargetGroup[] {
  return nodes.flatMap(({ name, address, isServer }) => {
    const group = (job: string, port: number, path = "/metrics"): TargetGroup => ({
      targets: [`${address}:${port}`],
      labels: { job, instance: name, __metrics_path__: path },
    });
    const relayed = isServer ? ["mesh", "etcd", "hub"] : ["mesh"];
    return [
      group("node", MONITORING_PORTS.nodeExporter),
      group("bootstrap", PEER_API_PORT),
      ...relayed.map((job) => group(job, MONITORING_PORTS.discovery, `/metrics/${job}`)),
    ];
  });
}

/** The ready pods of the operators and of the cluster's DNS. */
export function podTargets(slices: readonly EndpointSlice[]): readonly TargetGroup[] {
  return slices.flatMap(({ metadata, ports, endpoints }) => {
    const job = metadata.labels?.["kubernetes.io/service-name"] ?? "";
    const portName = job.endsWith("-operator") ? "http" : "metrics";
    const port = ports?.find(({ name }) => name === portName)?.port;
    if (port === undefined) return [];
    const ready = (endpoints ?? []).filter(({ conditions }) => conditions?.ready !== false);
    return { targets: ready.map(({ addresses }) => `${addresses[0]}:${port}`), labels: { job } };
  });
}
