import { overlaps, parseCidr } from "@cluster-os/std/ip";
import { z } from "zod";

/**
 * The allowed prefix lengths. The longest ones leave room for 4,094 nodes. The shortest ones are the limits of
 * kubeadm: at most 2^20 service addresses and 2^16 node networks.
 */
const PREFIXES = {
  mesh: { shortest: 8, longest: 20 },
  services: { shortest: 12, longest: 24 },
  pods: { shortest: 8, longest: 12 },
} as const;
type NetworkName = keyof typeof PREFIXES;

/** "This network", loopback, link-local, and multicast with everything above it. */
const RESERVED = ["0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/3"];

/** The `addressPlan` field of the config file. Messages name the subfield and never quote a value. */
export const ConfigAddressPlan = z
  .strictObject({ mesh: z.string(), services: z.string(), pods: z.string() })
  .superRefine((plan, context) => {
    for (const message of problemsOf(plan)) context.addIssue({ code: "custom", message });
  });

function problemsOf(plan: Readonly<Record<NetworkName, string>>): readonly string[] {
  const names = Object.keys(PREFIXES) as NetworkName[];
  const invalid = names.flatMap((name) => {
    const problem = problemOf(name, plan[name]);
    return problem === undefined ? [] : [`addressPlan.${name} ${problem}`];
  });
  if (invalid.length > 0) return invalid;
  return names.flatMap((name, at) =>
    names
      .slice(at + 1)
      .filter((other) => overlaps(plan[name], plan[other]))
      .map((other) => `addressPlan.${name} overlaps addressPlan.${other}; use three separate networks`),
  );
}

function problemOf(name: NetworkName, cidr: string): string | undefined {
  const network = parseCidr(cidr);
  if (network === undefined)
    return "is not an IPv4 network; write it in CIDR notation, for example 10.86.0.0/16";
  const { address, first, prefix } = network;
  const { shortest, longest } = PREFIXES[name];
  if (prefix < shortest || prefix > longest)
    return `is too ${prefix > longest ? "small" : "large"}; use a prefix length from /${shortest} to /${longest}`;
  if (address !== first)
    return "has host bits set; write the first address of the network, for example 10.112.0.0/12 instead of 10.113.0.1/12";
  if (RESERVED.some((reserved) => overlaps(reserved, cidr)))
    return `overlaps a reserved range (${RESERVED.join(", ")}); use a private network`;
  return undefined;
}
