import type { OpenPorts } from "../distribution.ts";

/** kube-proxy's chain in the nat table that routes each node port to its Service. Other ports pass through it unchanged. */
export const NODE_PORTS_CHAIN = "KUBE-NODEPORTS";

/** For connections from other hosts, and from this one. */
export const NODE_PORT_HOOKS = ["PREROUTING", "OUTPUT"] as const;

const MARK = "cluster-os-port-";

/** Rules as iptables arguments, without the chain. */
export interface NodePortChanges {
  readonly add: readonly (readonly string[])[];
  readonly remove: readonly (readonly string[])[];
}

/** The rules in the output of `iptables -S CHAIN`, as arguments without the chain. */
export function parseRules(listing: string): readonly (readonly string[])[] {
  return listing
    .split("\n")
    .filter((line) => line.startsWith("-A "))
    .map((line) => line.replaceAll('"', "").trim().split(/\s+/).slice(2));
}

/**
 * kube-proxy serves node ports on the mesh address only. One rule for each entry of `openPorts` extends that to all local
 * addresses, so undeclared ports stay closed with any firewall mode, and no rule depends on a DHCP lease. Rules are identified
 * by their comment, because iptables may print the other arguments differently.
 */
export function planNodePorts(listing: string, openPorts: readonly OpenPorts[]): NodePortChanges {
  const missing = new Map(openPorts.map((ports) => [commentOf(ports), ruleOf(ports)]));
  const remove: (readonly string[])[] = [];
  for (const rule of parseRules(listing)) {
    const comment = rule.find((word) => word.startsWith(MARK));
    if (comment !== undefined && !missing.delete(comment)) remove.push(rule);
  }
  return { add: [...missing.values()], remove };
}

function commentOf({ protocol, first, last }: OpenPorts): string {
  return `${MARK}${protocol}-${first}-${last}`;
}

function ruleOf(ports: OpenPorts): readonly string[] {
  const { protocol, first, last } = ports;
  return [
    ...["!", "-d", "127.0.0.0/8", "-p", protocol, "--dport", `${first}:${last}`],
    ...["-m", "addrtype", "--dst-type", "LOCAL"],
    ...["-m", "comment", "--comment", commentOf(ports), "-j", NODE_PORTS_CHAIN],
  ];
}
