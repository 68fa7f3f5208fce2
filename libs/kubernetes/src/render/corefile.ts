import { Timeouts } from "@cluster-os/std";
import type { ServerAddress } from "../distribution.ts";
import { CLUSTER_DOMAIN } from "../settings.ts";

/** The part of the cluster's DNS configuration that follows the nodes. */
export interface NodeDns {
  /** Every node with its mesh address. */
  readonly nodes: readonly ServerAddress[];
  /** Upstream IPv4 name servers, preferred first. With none, outside names fail at once. */
  readonly nameservers: readonly string[];
}

const BEGIN = "    # BEGIN cluster-os: changes in this section are overwritten";
const END = "    # END cluster-os";

/** CoreDNS rejects a configuration with more. */
const MAX_UPSTREAMS = 15;

/** The lines that the section replaces in a Corefile that does not have it yet. */
const REPLACED = /^ {4}(reload|forward \.( [\d.:a-f]+)+)$/i;

/**
 * Returns the Corefile with an up-to-date section for node names and upstream servers in its root server block. Everything
 * outside the section stays, and a directive that an administrator wrote there replaces ours. A Corefile without a root
 * server block is returned unchanged.
 */
export function withNodeDns(corefile: string, dns: NodeDns, timeouts = Timeouts.DEFAULT): string {
  const lines = corefile.split("\n");
  const start = lines.findIndex((line) => /^\.(:53)?\s*\{\s*$/.test(line));
  const end = lines.findIndex((line, index) => index > start && /^\}\s*$/.test(line));
  if (start < 0 || end < 0) return corefile;
  const others = withoutSection(lines.slice(start + 1, end));
  const has = (directive: RegExp): boolean => others.some((line) => directive.test(line.trim()));
  return [
    ...lines.slice(0, start + 1),
    ...others,
    BEGIN,
    // By default CoreDNS checks for changes every 15 to 45 s.
    ...(has(/^reload\b/) ? [] : [`    reload ${timeouts.seconds(4)}s`]),
    ...(has(/^hosts\b/) ? [] : hosts(dns.nodes)),
    ...(has(/^forward\s+\.\s/) ? [] : forward(dns.nameservers)),
    END,
    ...lines.slice(end),
  ].join("\n");
}

function withoutSection(block: readonly string[]): readonly string[] {
  const at = (marker: string): number => block.findIndex((line) => line.trim() === marker.trim());
  const [begin, end] = [at(BEGIN), at(END)];
  if (begin < 0 || end < begin) return block.filter((line) => !REPLACED.test(line));
  return [...block.slice(0, begin), ...block.slice(end + 1)];
}

/**
 * A pod tries its search domains first, and the LAN's domain may know a node by its LAN address. The name in the cluster's
 * domain comes earlier in that list, so it wins.
 */
function hosts(nodes: NodeDns["nodes"]): readonly string[] {
  if (nodes.length === 0) return [];
  return [
    // Without a file name the plugin would also serve the CoreDNS pod's own /etc/hosts.
    "    hosts /dev/null {",
    ...nodes.map(({ nodeName, address }) => `        ${address} ${nodeName} ${nodeName}.${CLUSTER_DOMAIN}`),
    "        ttl 30",
    "        reload 0s",
    "        fallthrough",
    "    }",
  ];
}

function forward(nameservers: readonly string[]): readonly string[] {
  if (nameservers.length === 0) return [];
  return [
    `    forward . ${nameservers.slice(0, MAX_UPSTREAMS).join(" ")} {`,
    // The order of resolv.conf: the first server may know names that a public fallback does not.
    "        policy sequential",
    "    }",
  ];
}
