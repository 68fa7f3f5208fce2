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
  lanAlias,
  MAX_INDEX,
  meshAddress,
  NoAddressPlanError,
  planOverlaps,
  podNetwork,
} from "./address-plan.ts";
export {
  WireGuardError,
  type DeviceChange,
  type DeviceState,
  type PeerChange,
  type PeerState,
  type WireGuardDevice,
} from "./device.ts";
export { parseEndpoint } from "./endpoint.ts";
export {
  hostNetworks,
  isRoutable,
  parseGateways,
  type Gateway,
  type HostNetwork,
  type HostNetworkFacts,
} from "./host-networks.ts";
export { InMemoryWireGuard } from "./in-memory-wireguard.ts";
export { planRotation, ROTATION_POLICY, type RotationObserved, type RotationPolicy } from "./key-rotation.ts";
export {
  desiredMesh,
  type MeshMember,
  type DesiredMesh,
  type DesiredMeshInput,
  type DesiredPeer,
} from "./desired-mesh.ts";
export { probePath, smallerMtu, type PathProbeResult, type Ping } from "./path.ts";
export { planDevice } from "./plan-device.ts";
export { linkScopeOf, type BridgeFacts, type LinkScope } from "./link-scope.ts";
export {
  meshMtu,
  planLink,
  type LinkAction,
  type LinkRoute,
  type LinkState,
  type DesiredLink,
} from "./plan-link.ts";
export * from "./deprecated.ts";
