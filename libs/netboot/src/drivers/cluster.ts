/** What network boot reads from the Kubernetes API, and records there. */
import {
  heldPorts,
  MANAGED_BY,
  NAMESPACE,
  NETBOOT_DIGESTS_CONFIG_MAP,
  NETBOOT_PORTS,
  type ServiceStatus,
} from "@cluster-os/api";
import type { KubeClient } from "@cluster-os/kube";
import { RESOURCES } from "@cluster-os/kube/resource";

/** The directories in shared storage. */
export type FileSet = "live" | "packages";
export type Digests = Readonly<Partial<Record<FileSet, string>>>;

export interface NetbootCluster {
  readonly digests: () => Promise<Digests>;
  /** Only servers are permitted to. */
  readonly recordDigest: (set: FileSet, digest: string) => Promise<void>;
  /** The LoadBalancer Services that hold a port of network boot, as in `default/tftp (69/udp)`. */
  readonly conflictingServices: () => Promise<readonly string[]>;
}

export function netbootCluster(connect: () => Promise<KubeClient>): NetbootCluster {
  const name = { namespace: NAMESPACE, name: NETBOOT_DIGESTS_CONFIG_MAP };
  return {
    digests: async () => (await (await connect()).find(RESOURCES.configMap, name))?.data ?? {},
    recordDigest: async (set, digest) => {
      const object = {
        apiVersion: "v1",
        kind: "ConfigMap",
        metadata: { ...name, labels: MANAGED_BY },
        data: { [set]: digest },
      };
      // With one manager for both keys, applying one would remove the other.
      await (
        await connect()
      ).apply(RESOURCES.configMap, object, { fieldManager: `cluster-os-netboot-${set}`, force: true });
    },
    conflictingServices: async () => {
      const { items } = await (
        await connect()
      ).list(RESOURCES.service, { fieldSelector: "spec.type=LoadBalancer" });
      return items.flatMap((service) => {
        const ports = heldPorts(service["status"] as ServiceStatus | undefined).filter((port) =>
          NETBOOT_PORTS.includes(port),
        );
        return ports.length === 0
          ? []
          : [`${service.metadata.namespace}/${service.metadata.name} (${ports.join(", ")})`];
      });
    },
  };
}
