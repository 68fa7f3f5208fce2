import type { Member } from "@cluster-os/membership";
import { isRoutable, type Gateway } from "@cluster-os/mesh";
import { formatIpv4, overlaps, parseCidr, parseIpv4 } from "@cluster-os/std/ip";
import type { UnderlayLink } from "../host/inventory.ts";
import { hostOf } from "../mesh/path-choice.ts";

/** The most addresses that fit a node's description. */
const MAX_ADDRESSES = 8;

export interface HostLan {
  readonly links: readonly UnderlayLink[];
  /** The preferred default route's gateway comes first. */
  readonly gateways: readonly Gateway[];
  readonly nameServers: readonly string[];
}

export interface LanMember {
  readonly index: number;
  readonly member: Pick<Member, "name" | "status" | "address"> & {
    readonly description: Pick<NonNullable<Member["description"]>, "lan"> | undefined;
  };
}

/** A member's request that users reach its LAN address through the mesh. */
export interface Claim {
  readonly index: number;
  readonly name: string;
  readonly address: string;
  /** Why this node rejects it. */
  readonly problem: string | undefined;
}

/** Returns this host's IPv4 addresses on the LAN. The first is the one that programs find through the default route. */
export function ownAddresses({ links, gateways }: HostLan): string[] {
  const routed = gateways.flatMap(({ device, address }) =>
    networksOf(links.filter(({ name }) => name === device)).filter((cidr) => overlaps(cidr, `${address}/32`)),
  );
  const addresses = [...routed, ...networksOf(links)]
    .flatMap((cidr) => parseCidr(cidr) ?? [])
    .map(({ address }) => formatIpv4(address));
  return [...new Set(addresses)].slice(0, MAX_ADDRESSES);
}

/**
 * Assumes that a node still has its previous address while nothing is known about it, which is the case just after bootstrap
 * has restarted here or there. `member` is undefined until gossip about the node arrives.
 */
export function withPreviousAddress(
  name: string,
  member: LanMember["member"] | undefined,
  previous: string | undefined,
): LanMember["member"] | undefined {
  const lan = member?.description?.lan;
  const isUnknown = !member || (lan !== undefined && lan.isTranslated === undefined);
  if (!isUnknown || previous === undefined) return member;
  const { status = "alive", address = "" } = member ?? {};
  return { name, status, address, description: { lan: { addresses: [previous], isTranslated: true } } };
}

export function isLive({ member: { status } }: LanMember): boolean {
  return status === "alive" || status === "suspect";
}

/** The address from which a member gossips, and those that it reports. */
export function addressesOf({ member }: LanMember): readonly string[] {
  return [hostOf(member.address), ...(member.description?.lan?.addresses ?? [])];
}

/** Checks the claims of the other members. Failed members do not count, because DHCP may have reassigned their addresses. */
export function checkClaims(host: HostLan, others: readonly LanMember[]): readonly Claim[] {
  const live = others.filter(isLive);
  const users = Map.groupBy(
    live.flatMap((one) => addressesOf(one).map((address) => ({ address, member: one.member }))),
    ({ address }) => address,
  );
  const unknown = live.find(
    ({ member }) => !member.description?.lan && parseIpv4(hostOf(member.address)) === undefined,
  );
  const checkLocally = localCheck(host);
  return live.flatMap(({ index, member }) => {
    const lan = member.description?.lan;
    const address = lan?.isTranslated ? lan.addresses[0] : undefined;
    if (address === undefined) return [];
    const rival = users.get(address)?.find((user) => user.member !== member);
    const problem =
      checkLocally(address) ??
      (rival && `${rival.member.name} has the same address; give each node its own`) ??
      (unknown &&
        `it could belong to ${unknown.member.name}, whose version reports no addresses; upgrade that node`);
    return [{ index, name: member.name, address, problem }];
  });
}

function localCheck(host: HostLan): (address: string) => string | undefined {
  const networks = networksOf(host.links).flatMap((cidr) => parseCidr(cidr) ?? []);
  return (address) => {
    const number = parseIpv4(address);
    if (number === undefined || formatIpv4(number) !== address) return "it is not an IPv4 address";
    if (networks.some((own) => own.address === number)) return "it is this node's address";
    if (host.gateways.some((gateway) => gateway.address === address)) return "it is a router's address";
    if (host.nameServers.includes(address)) return "it is a name server's address";
    const isNeighbour = networks.some(({ first, last }) => first < number && number < last);
    return isNeighbour ? undefined : "it is not a host address in this node's subnets";
  };
}

function networksOf(links: readonly UnderlayLink[]): readonly string[] {
  return links.flatMap(({ cidrs }) => cidrs).filter(isRoutable);
}
