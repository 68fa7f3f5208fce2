import { prefix } from "./plan-firewall.ts";
import type { Ruleset } from "./ruleset.ts";

/** A service to which new connections are paused briefly. */
export interface DesiredPause {
  /** The service's network, as an IPv4 CIDR. */
  readonly network: string;
  /** The service's TCP port. */
  readonly port: number;
}

/**
 * Delays this host's new connections to the port by dropping their SYN packets. TCP retransmits them, first after a second, so
 * clients see no error. Established connections are unaffected.
 */
export function planPause({ network, port }: DesiredPause): Ruleset {
  const address = { payload: { protocol: "ip", field: "daddr" } } as const;
  const destinationPort = { payload: { protocol: "tcp", field: "dport" } } as const;
  const expr = [
    { match: { op: "==", left: address, right: prefix(network) } },
    { match: { op: "==", left: destinationPort, right: port } },
    { match: { op: "in", left: { ct: { key: "state" } }, right: "new" } },
    { drop: null },
  ] as const;
  return {
    chains: [{ name: "output", type: "filter", hook: "output", rules: [{ comment: "later", expr }] }],
  };
}
