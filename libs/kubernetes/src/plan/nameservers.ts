import { BlockList, isIPv4 } from "node:net";
import type { NetworkPlan } from "../distribution.ts";

/** Unspecified, loopback and link-local addresses: in a pod they do not lead to the host's resolver. */
const LOCAL_NETWORKS = ["0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16"];

/**
 * The name servers that CoreDNS can forward to, without duplicates. Pods have IPv4 only, and a node that uses the cluster's
 * DNS itself would make it a loop.
 */
export function upstreamNameservers(addresses: readonly string[], plan: NetworkPlan): readonly string[] {
  const unusable = new BlockList();
  for (const cidr of [...LOCAL_NETWORKS, plan.pods, plan.services]) {
    const [network = "", length] = cidr.split("/");
    unusable.addSubnet(network, Number(length));
  }
  return [...new Set(addresses)].filter((address) => isIPv4(address) && !unusable.check(address));
}
