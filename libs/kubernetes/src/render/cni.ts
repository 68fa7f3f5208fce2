import type { BasePlacement } from "../distribution.ts";

/**
 * Renders the CNI configuration: a bridge that owns the node's pod network. The mesh routes pod traffic between nodes, so there
 * is no second encapsulation and no NAT between pods.
 */
export function renderCniConfig(placement: Pick<BasePlacement, "podNetwork" | "meshMtu">): string {
  const conflist = {
    cniVersion: "1.0.0",
    name: "cluster-os",
    plugins: [
      {
        type: "bridge",
        bridge: "cni0",
        isGateway: true,
        ipMasq: false,
        hairpinMode: true,
        mtu: placement.meshMtu,
        ipam: {
          type: "host-local",
          ranges: [[{ subnet: placement.podNetwork }]],
          routes: [{ dst: "0.0.0.0/0" }],
          // Under /run, so that the allocations disappear with the pods after a power cut and no address leaks.
          dataDir: "/run/cni-ipam",
        },
      },
      { type: "portmap", capabilities: { portMappings: true } },
    ],
  };
  return `${JSON.stringify(conflist, undefined, 2)}\n`;
}
