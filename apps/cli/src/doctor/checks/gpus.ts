import type { ClusterNodeObject, NodeCapabilities } from "@cluster-os/api";
import { finding, type Finding } from "../catalogue.ts";

export type NodeGpu = NonNullable<NodeCapabilities["gpuDevices"]>[number] & { readonly node: string };

export function gpusOf(nodes: readonly ClusterNodeObject[] = []): readonly NodeGpu[] {
  return nodes.flatMap(({ metadata, status }) =>
    (status?.capabilities?.gpuDevices ?? []).map((gpu) => ({ ...gpu, node: metadata.name })),
  );
}

/**
 * Reports GPUs that jobs cannot use. This is only advice, because a GPU may be installed just for a display.
 */
export function adviseGpus({ gpus = [] }: { readonly gpus?: readonly NodeGpu[] }): readonly Finding[] {
  return gpus
    .filter(({ file, integrated }) => file === undefined && integrated !== true)
    .map(({ node, vendor, model, device, address, driver }) => {
      const lacks = driver === undefined ? "no driver" : `no compute device with the driver ${driver}`;
      return finding(
        "gpu-without-driver",
        `${node}: ${vendor} ${model ?? device} at ${address} has ${lacks}`,
      );
    });
}
