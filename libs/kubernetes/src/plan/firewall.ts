import type { BasePlacement } from "../distribution.ts";

/** A rule that must be appended to an iptables chain. */
export interface FirewallRule {
  readonly table: "filter" | "nat";
  readonly chain: string;
  readonly match: readonly string[];
}

const MARK = ["-m", "comment", "--comment", "cluster-os"];

/**
 * Returns the iptables rules that pods need. They accept forwarded pod traffic that the chain's policy could drop, and masquerade
 * traffic that leaves the cluster. Inside the cluster, pods keep their source address, because on the mesh it proves which node
 * sent a packet.
 */
export function firewallRules(placement: BasePlacement, meshInterface: string): readonly FirewallRule[] {
  const { pods } = placement.addressPlan;
  return [
    { table: "filter", chain: "FORWARD", match: ["-s", pods, ...MARK, "-j", "ACCEPT"] },
    { table: "filter", chain: "FORWARD", match: ["-d", pods, ...MARK, "-j", "ACCEPT"] },
    {
      table: "nat",
      chain: "POSTROUTING",
      match: [
        "-s",
        placement.podNetwork,
        "!",
        "-d",
        pods,
        "!",
        "-o",
        meshInterface,
        ...MARK,
        "-j",
        "MASQUERADE",
      ],
    },
  ];
}
