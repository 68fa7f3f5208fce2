import { Cluster, type ClusterSpec } from "@cluster-os/lab-cluster";

/** A cluster in the lab "bench", or with `reuse` the one of `make cluster`. Its progress goes to standard error. */
export function benchCluster(spec: ClusterSpec): Cluster {
  return new Cluster({
    ...(!spec.reuse && { name: "bench" }),
    waits: { outageMs: 60_000 },
    onProgress: console.error,
    ...spec,
  });
}
