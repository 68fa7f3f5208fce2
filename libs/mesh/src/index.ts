/**
 * Plans the WireGuard mesh: addresses from node indexes, peers from members, and the changes that bring an interface to its
 * desired state. Only the drivers access devices.
 */
export {
  AddressPlan,
  chooseAddressPlan,
  decisiveSubnets,
  describeAddressPlan,
  dnsAddress,
  MAX_INDEX,
  meshAddress,
  NoAddressPlanError,
  planOverlaps,
  podNetwork,
} from "./address-plan.ts";
export * from "./device.ts";
export { parseEndpoint } from "./endpoint.ts";
export { hostNetworks, isRoutable, type HostNetwork, type HostNetworkFacts } from "./host-networks.ts";
export { InMemoryWireGuard } from "./in-memory-wireguard.ts";
export { planRotation, ROTATION_POLICY, type RotationObserved, type RotationPolicy } from "./key-rotation.ts";
export { meshWish, type MeshMember, type MeshWish, type MeshWishInput, type PeerWish } from "./mesh-wish.ts";
export { lookAtPath, smallerMtu, type PathCarries, type Ping } from "./path.ts";
export { planDevice } from "./plan-device.ts";
export { placeOf, type BridgeFacts, type LinkPlace } from "./link-place.ts";
export {
  meshMtu,
  planLink,
  type LinkAction,
  type LinkRoute,
  type LinkState,
  type LinkWish,
} from "./plan-link.ts";
