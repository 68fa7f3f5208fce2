import { overlaps, parseCidr, parseIpv4 } from "@cluster-os/std/ip";
import { z } from "zod";
import { checkedString } from "./field.ts";
import type { ConfigStaticAddress } from "./static-addresses.ts";

/** "This network", loopback, and multicast with everything above it. */
const RESERVED = ["0.0.0.0/8", "127.0.0.0/8", "224.0.0.0/3"];

/** The networks of a cluster whose config file has no `addressPlan`, unless its LAN overlaps them. */
const DEFAULT_PLAN = { mesh: "10.86.0.0/16", services: "10.87.0.0/16", pods: "10.112.0.0/12" };

/** One entry of the `staticRoutes` field of the config file. */
export const ConfigStaticRoute = z.strictObject({
  to: checkedString(destinationProblem).meta({
    description: "The IPv4 network to reach. It must not overlap the networks of `addressPlan`. Required.",
    write: "a network with its prefix length, for example 10.20.0.0/16",
  }),
  gateway: checkedString(gatewayProblem).meta({
    description:
      "The router that leads there. The route is added on each interface whose subnet contains this address. Required.",
    write: "the router's IPv4 address, for example 192.168.1.254",
  }),
});
export type ConfigStaticRoute = z.infer<typeof ConfigStaticRoute>;

/** The `staticRoutes` field of the config file. */
export const ConfigStaticRoutes = z.array(ConfigStaticRoute).max(64);

/** The fields that a route can conflict with. */
interface RouteContext {
  readonly staticRoutes?: readonly ConfigStaticRoute[] | undefined;
  readonly staticAddresses?: readonly ConfigStaticAddress[] | undefined;
  readonly addressPlan?: typeof DEFAULT_PLAN | undefined;
}

export interface RouteConflict {
  readonly path: readonly PropertyKey[];
  /** Continues a sentence that starts with the field's name. */
  readonly message: string;
}

/** Finds the routes that are valid alone, but conflict with another route or field. */
export function routeConflicts(config: RouteContext): readonly RouteConflict[] {
  const { staticRoutes = [], staticAddresses = [], addressPlan } = config;
  return staticRoutes.flatMap(({ to, gateway }, at) => {
    const first = staticRoutes.findIndex((other) => other.to === to);
    const problems = {
      to:
        first < at
          ? `is the same as in entry ${first + 1}; write one entry for each network`
          : planConflict(to, addressPlan),
      gateway: addressConflict(gateway, staticAddresses),
    };
    return Object.entries(problems).flatMap(([name, message]) =>
      message === undefined ? [] : { path: ["staticRoutes", at, name], message },
    );
  });
}

function destinationProblem(text: string): string | undefined {
  const network = parseCidr(text);
  if (text === "default" || network?.prefix === 0)
    return "is the default route, which comes from DHCP or from gateway in staticAddresses; write a smaller network";
  if (network === undefined) {
    return parseIpv4(text.split(/[/ ]/)[0] ?? "") === undefined
      ? "is not an IPv4 network; write it with its prefix length, for example 10.20.0.0/16"
      : "needs a prefix length from /1 to /32; write /24 for the subnet mask 255.255.255.0, or /32 for one host";
  }
  if (network.address !== network.first)
    return "has host bits set; write the first address of the network, for example 10.20.0.0/16 instead of 10.20.0.1/16";
  if (RESERVED.some((reserved) => overlaps(reserved, text)))
    return `overlaps a reserved range (${RESERVED.join(", ")}); write a network of your site`;
  return undefined;
}

function gatewayProblem(text: string): string | undefined {
  if (parseIpv4(text) === undefined)
    return "is not an IPv4 address; write the router's address without a prefix length, for example 192.168.1.254";
  if (RESERVED.some((reserved) => overlaps(reserved, `${text}/32`)))
    return `is in a reserved range (${RESERVED.join(", ")}); write the router's address`;
  return undefined;
}

function planConflict(to: string, plan: RouteContext["addressPlan"]): string | undefined {
  const [name, network] = Object.entries(plan ?? DEFAULT_PLAN).find(([, one]) => overlaps(one, to)) ?? [];
  if (name === undefined) return undefined;
  return plan === undefined
    ? `overlaps the cluster's default ${name} network, ${network}; write a smaller network, or set addressPlan if the cluster is new or uses other networks`
    : `overlaps addressPlan.${name}; write a network that the cluster does not use`;
}

/** A NIC without an entry uses DHCP, and its subnet is unknown. An entry without `mac` leaves no such wired NIC. */
function addressConflict(gateway: string, entries: readonly ConfigStaticAddress[]): string | undefined {
  const isOutside =
    entries.some(({ mac }) => mac === undefined) &&
    !entries.some(({ address }) => overlaps(address, `${gateway}/32`));
  return isOutside
    ? "is outside the subnets of staticAddresses; write the address of a router on the node's own network"
    : undefined;
}
