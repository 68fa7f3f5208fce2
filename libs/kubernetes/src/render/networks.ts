import { invariant } from "@cluster-os/std";
import { formatIpv4, parseCidr } from "@cluster-os/std/ip";
import type { NetworkPlan } from "../distribution.ts";

/** Returns the cluster DNS address: the tenth address of the service network, which kubeadm configures in kubelets. */
export function dnsAddress(plan: NetworkPlan): string {
  const services = parseCidr(plan.services);
  invariant(services !== undefined, "services is an IPv4 CIDR");
  return formatIpv4(services.address + 10);
}
