import { prefix } from "./plan-firewall.ts";
import type { Ruleset } from "./ruleset.ts";

/** A service that runs on one node of a network at a time, and can fail over to another. */
export interface DesiredRedirect {
  /** The network, as an IPv4 CIDR. */
  readonly network: string;
  /** The service's TCP port, which is the same on every node. */
  readonly port: number;
  /** The service's current address. */
  readonly to: string;
}

/**
 * Redirects this host's new connections to the service's port, at any address in the network, to the service's current address.
 * This is for clients that resolve an address only once. Conntrack decides on the first packet, so established and half-open
 * connections keep their destination, and only the client's next attempt is redirected.
 */
export function planRedirect({ network, port, to }: DesiredRedirect): Ruleset {
  const address = { payload: { protocol: "ip", field: "daddr" } } as const;
  const destinationPort = { payload: { protocol: "tcp", field: "dport" } } as const;
  const expr = [
    { match: { op: "==", left: address, right: prefix(network) } },
    { match: { op: "!=", left: address, right: to } },
    { match: { op: "==", left: destinationPort, right: port } },
    { dnat: { addr: to } },
  ] as const;
  return {
    chains: [
      { name: "output", type: "nat", hook: "output", rules: [{ comment: "to where it is now", expr }] },
    ],
  };
}
