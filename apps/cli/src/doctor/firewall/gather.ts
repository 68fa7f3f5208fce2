import type { NodeStatus } from "@cluster-os/api";
import type { Host } from "../../cluster/hosts.ts";
import { readFrom } from "../../cluster/read.ts";
import type { IptablesFacts, HostFacts } from "../facts.ts";
import { findBlockers, readChains } from "./blockers.ts";
import { tryConnections, tryFromPod } from "./connections.ts";
import { DEFAULT_PORTS, forwarded, linkTo, POD_BRIDGE, type LanPorts } from "./flows.ts";

type FirewallFacts = Pick<HostFacts, "packetFilter" | "iptables" | "ports" | "connections" | "podGateway">;

/** Reads a node's packet filters and tries connections from it to its peers. */
export async function gatherFirewall(host: Host, status: NodeStatus | undefined): Promise<FirewallFacts> {
  const [ruleset, iptables, ports, bridge] = await Promise.all([
    readFrom(host, ["nft", "--json", "list", "ruleset"]),
    readIptables(host),
    readPorts(host),
    readFrom(host, ["ip", "-oneline", "-4", "address", "show", "dev", POD_BRIDGE]),
  ]);
  const packetFilter = ruleset?.startsWith("{") ? ruleset : undefined;
  const podGateway = / inet ([\d.]+)/.exec(bridge ?? "")?.[1];
  const rules = { packetFilter, iptables, ports, podGateway };
  const connections = status && (await tryConnections(host, status, ports));
  if (!status || !connections) return rules;
  const [peer] = status.mesh?.peers ?? [];
  const link = peer && linkTo(status, peer, "pods");
  // A NetworkPolicy may block a pod too, so its connection is only evidence when a foreign rule is in question.
  const isInQuestion =
    link &&
    podGateway !== undefined &&
    findBlockers(readChains(rules), forwarded(podGateway, link)).length > 0;
  return {
    ...rules,
    connections: isInQuestion ? await tryFromPod(host, status, connections) : connections,
  };
}

async function readIptables(host: Host): Promise<readonly IptablesFacts[]> {
  // Without a table name, these programs print only the tables that exist and load no kernel module.
  const programs = [
    ["iptables", "iptables-nft-save"],
    ["ip6tables", "ip6tables-nft-save"],
    ["iptables-legacy", "iptables-legacy-save"],
    ["ip6tables-legacy", "ip6tables-legacy-save"],
  ] as const;
  const found = await Promise.all(
    programs.map(async ([program, save]) => {
      const rules = /^\*filter$[^]*?^COMMIT$/m.exec((await readFrom(host, [save])) ?? "")?.[0];
      return rules === undefined ? [] : [{ program, rules }];
    }),
  );
  return found.flat();
}

/** Reads the configured ports from bootstrap's firewall rules. */
async function readPorts(host: Host): Promise<LanPorts> {
  try {
    const { rules } = await (await host.api()).firewall();
    const text = rules.map(({ rule }) => rule).join("\n");
    const portOf = (service: string, usual: number): number =>
      Number(new RegExp(`^udp dport (\\d+) accept +# ${service}`, "m").exec(text)?.[1] ?? usual);
    return {
      gossip: portOf("gossip", DEFAULT_PORTS.gossip),
      wireguard: portOf("WireGuard", DEFAULT_PORTS.wireguard),
    };
  } catch {
    return DEFAULT_PORTS;
  }
}
