import { meshAddress, type AddressPlan } from "./address-plan.ts";

/** A network interface as the kernel reports it. */
export interface LinkState {
  readonly isUp: boolean;
  readonly mtu: number;
  /** IPv4 addresses with prefix length. */
  readonly addresses: readonly string[];
  readonly routes: readonly LinkRoute[];
}

export interface LinkRoute {
  /** CIDR, with prefix length. */
  readonly destination: string;
  /** The route's preferred source address. */
  readonly source?: string;
}

export interface DesiredLink {
  readonly addressPlan: AddressPlan;
  readonly selfIndex: number;
  readonly mtu: number;
}

export type LinkAction =
  | { readonly kind: "set-mtu"; readonly mtu: number }
  | { readonly kind: "add-address"; readonly address: string }
  | { readonly kind: "remove-address"; readonly address: string }
  | { readonly kind: "set-up" }
  | { readonly kind: "set-route"; readonly destination: string; readonly source: string }
  | { readonly kind: "remove-route"; readonly destination: string };

/**
 * Returns the actions that give the mesh interface this node's address and the routes to the cluster's networks. The address is
 * a /32 and the routes use it as their source, so packets to peers, pods and services have the mesh address as source even on a
 * host without a default route.
 */
export function planLink(observed: LinkState, desired: DesiredLink): readonly LinkAction[] {
  const source = meshAddress(desired.addressPlan, desired.selfIndex);
  const address = `${source}/32`;
  const { mesh, pods, services } = desired.addressPlan;
  const destinations = [mesh, pods, services];
  const isRouted = (destination: string): boolean =>
    observed.routes.some((route) => route.destination === destination && route.source === source);
  const actions: LinkAction[] = [];
  if (observed.mtu !== desired.mtu) actions.push({ kind: "set-mtu", mtu: desired.mtu });
  for (const other of observed.addresses.filter((present) => present !== address)) {
    actions.push({ kind: "remove-address", address: other });
  }
  if (!observed.addresses.includes(address)) actions.push({ kind: "add-address", address });
  if (!observed.isUp) actions.push({ kind: "set-up" });
  for (const destination of destinations.filter((network) => !isRouted(network))) {
    actions.push({ kind: "set-route", destination, source });
  }
  for (const { destination } of observed.routes.filter(
    (route) => !destinations.includes(route.destination),
  )) {
    actions.push({ kind: "remove-route", destination });
  }
  return actions;
}

/** Bytes WireGuard adds to a packet on an IPv6 underlay: 40 IPv6, 8 UDP, 32 WireGuard (WireGuard paper, section 5.4.6). */
const OVERHEAD_BYTES = 80;
/** The minimum MTU of IPv6 (RFC 8200 section 5). */
const MIN_MTU = 1280;

/** Returns the mesh MTU that avoids fragmentation on the smallest of `underlayMtus`, but at least IPv6's minimum. */
export function meshMtu(underlayMtus: readonly number[]): number {
  const smallest = underlayMtus.length === 0 ? 1500 : Math.min(...underlayMtus);
  return Math.max(MIN_MTU, smallest - OVERHEAD_BYTES);
}
