import { compareText } from "@cluster-os/std";

export interface DesiredSources {
  /** Names or addresses of time servers outside of the cluster. */
  readonly outside: readonly string[];
  /** Name of a public pool of time servers. */
  readonly pool?: string | undefined;
  /** Mesh addresses of the cluster's servers, excluding this node. */
  readonly servers: readonly string[];
}

/**
 * Renders the file that `chronyc reload sources` reads. The order of the input does not matter. External sources are preferred.
 * The servers are always listed, so that the cluster stays synchronized when the external sources are unreachable.
 */
export function renderSources({ outside, pool, servers }: DesiredSources): string {
  const sorted = (list: readonly string[]): readonly string[] => [...new Set(list)].sort(compareText);
  const lines = [
    ...sorted(outside).map((name) => `server ${name} iburst prefer`),
    ...(pool === undefined ? [] : [`pool ${pool} iburst prefer`]),
    // Use "server" in both directions, not "peer": a peer accepts unsolicited packets from the other side (chrony.conf(5)).
    ...sorted(servers).map((address) => `server ${address} iburst minpoll 4 maxpoll 6`),
  ];
  return lines.map((line) => `${line}\n`).join("");
}
