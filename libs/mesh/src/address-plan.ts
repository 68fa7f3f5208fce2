import { z } from "zod";
import { invariant } from "@cluster-os/std";
import { formatIpv4, overlaps, parseCidr } from "@cluster-os/std/ip";
import { formatNetwork, parseNetwork } from "./cidr.ts";
import type { HostNetwork } from "./host-networks.ts";

const Cidr = z.string().refine(isPlainNetwork, "an IPv4 network such as 10.86.0.0/16");

/**
 * The cluster's three networks as CIDRs. They are fixed when the cluster is created, and nodes are never renumbered. They do
 * not overlap, and the mesh and pod networks have room for every index.
 */
export const AddressPlan = z
  .object({ mesh: Cidr, pods: Cidr, services: Cidr })
  .refine(
    ({ mesh, pods, services }) => prefix(mesh) <= 20 && prefix(pods) <= 12 && prefix(services) <= 24,
    "an address plan needs a /20 or larger for the mesh, /12 for pods and /24 for services",
  )
  .refine((plan) => !overlapWithin(Object.values(plan)), "the networks of an address plan overlap");
export type AddressPlan = z.infer<typeof AddressPlan>;

/** Each node's pod network has 256 addresses. */
const POD_PREFIX = 24;

/** The highest node index. The pod range has 4,096 subnets, of which the first and last are unused. */
export const MAX_INDEX = 4094;

// Tried in this order. The first is the documented default, and the others are for sites whose LAN overlaps it. The shared
// address space (RFC 6598) comes last, because ISPs use it for carrier-grade NAT.
const CANDIDATES: readonly AddressPlan[] = [
  { mesh: "10.86.0.0/16", pods: "10.112.0.0/12", services: "10.87.0.0/16" },
  { mesh: "10.214.0.0/16", pods: "10.224.0.0/12", services: "10.215.0.0/16" },
  { mesh: "172.30.0.0/16", pods: "100.96.0.0/12", services: "172.31.0.0/16" },
  { mesh: "100.86.0.0/16", pods: "100.112.0.0/12", services: "100.87.0.0/16" },
];

/** Every built-in address plan overlaps a local network. */
export class NoAddressPlanError extends Error {
  override readonly name = "NoAddressPlanError";
}

/**
 * Chooses a built-in plan that overlaps none of `lanSubnets`, and if possible none of `routedSubnets`. If every such plan
 * overlaps a routed subnet, it takes the one that overlaps only the broadest: a VPN's 10.0.0.0/8 is mostly unused, while a
 * name server's /32 is not. Entries that are not IPv4 CIDRs are ignored.
 */
export function chooseAddressPlan(
  lanSubnets: readonly string[],
  routedSubnets: readonly string[] = [],
): AddressPlan {
  const overlapCost = (plan: AddressPlan): number => {
    const subnet = narrowestOverlap(plan, routedSubnets);
    return subnet === undefined ? -1 : prefix(subnet);
  };
  const [plan] = CANDIDATES.filter((one) => narrowestOverlap(one, lanSubnets) === undefined).sort(
    (left, right) => overlapCost(left) - overlapCost(right),
  );
  if (!plan) {
    throw new NoAddressPlanError(
      `every built-in address plan overlaps a local network (${[...lanSubnets].sort().join(", ")}). Use smaller local ` +
        "networks, or networks outside 10.0.0.0/8, 172.16.0.0/12 and 100.64.0.0/10",
    );
  }
  return plan;
}

/** Reduces `subnets` to at most one per built-in plan, without changing the result of {@link chooseAddressPlan}. */
export function decisiveSubnets(subnets: readonly string[]): readonly string[] {
  return [...new Set(CANDIDATES.flatMap((plan) => narrowestOverlap(plan, subnets) ?? []))];
}

function narrowestOverlap(plan: AddressPlan, subnets: readonly string[]): string | undefined {
  return subnets
    .filter((subnet) => Object.values(plan).some((cidr) => overlaps(cidr, subnet)))
    .sort((left, right) => prefix(right) - prefix(left))[0];
}

const NETWORK_NAMES = ["mesh", "services", "pods"] as const;

/** Lists the host networks that overlap the plan. A host may use the cluster's DNS service as its name server. */
export function planOverlaps(
  plan: AddressPlan,
  networks: readonly HostNetwork[],
): readonly { readonly name: keyof AddressPlan; readonly network: HostNetwork }[] {
  const clusterDns = `${dnsAddress(plan)}/32`;
  return networks
    .filter(({ kind, cidr }) => kind !== "name-server" || cidr !== clusterDns)
    .flatMap((network) =>
      NETWORK_NAMES.filter((name) => overlaps(plan[name], network.cidr)).map((name) => ({
        name,
        network,
      })),
    );
}

/** Formats a plan for messages. Equal plans give equal strings. */
export function describeAddressPlan(plan: AddressPlan): string {
  return NETWORK_NAMES.map((name) => `${name} ${plan[name]}`).join(", ");
}

/** Returns a node's permanent mesh address. */
export function meshAddress(plan: AddressPlan, index: number): string {
  requireIndex(index);
  return formatIpv4(parseNetwork(plan.mesh).first + index);
}

/** Returns a node's permanent pod network, as a CIDR. */
export function podNetwork(plan: AddressPlan, index: number): string {
  requireIndex(index);
  return formatNetwork({
    first: parseNetwork(plan.pods).first + index * 2 ** (32 - POD_PREFIX),
    prefix: POD_PREFIX,
  });
}

/**
 * Returns the address that represents a node's LAN address inside the mesh. It is the network address of the node's pod network,
 * which no pod gets, and which the mesh already routes to that node and accepts only from it.
 */
export function lanAlias(plan: AddressPlan, index: number): string {
  return formatIpv4(parseNetwork(podNetwork(plan, index)).first);
}

/** Returns the address of the cluster's DNS service. By convention it is the tenth of the service network. */
export function dnsAddress(plan: AddressPlan): string {
  return formatIpv4(parseNetwork(plan.services).first + 10);
}

function requireIndex(index: number): void {
  invariant(
    Number.isInteger(index) && index >= 1 && index <= MAX_INDEX,
    `a node's index is 1 to ${MAX_INDEX}`,
  );
}

/** Returns whether `text` is a canonical CIDR without host bits. */
function isPlainNetwork(text: string): boolean {
  const network = parseCidr(text);
  return network !== undefined && network.address === network.first;
}

function prefix(cidr: string): number {
  return parseCidr(cidr)?.prefix ?? Infinity;
}

function overlapWithin(cidrs: readonly string[]): boolean {
  return cidrs.some((one, at) => cidrs.slice(at + 1).some((other) => overlaps(one, other)));
}
