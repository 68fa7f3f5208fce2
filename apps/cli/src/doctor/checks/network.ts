import { finding, type Finding } from "../catalogue.ts";
import { explainNoDiscovery } from "./no-discovery.ts";
import type { HostFacts } from "../facts.ts";

/**
 * This many beacons without a reply are not a coincidence. A node without a cluster sends them in ten
 * seconds.
 */
const MIN_BEACONS = 20;
/** Members send beacons every few seconds, so a gap this long means that none get through. */
const BEACON_TIMEOUT_MS = 60_000;
/** WireGuard expires a session three minutes after its handshake (REJECT_AFTER_TIME). */
const SESSION_MS = 180_000;

export function checkLinks({ interfaces }: HostFacts): readonly Finding[] {
  if (!interfaces) return [];
  if (interfaces.length === 0)
    return [finding("no-interface", "this node has no network interface that can reach other nodes")];
  if (interfaces.some((one) => one.isUp && one.hasCarrier && one.addresses.length > 0)) return [];
  return interfaces.map(({ name, isUp, hasCarrier }) => {
    if (!isUp)
      return finding("link-down", `${name} is switched off`, {
        why: "the interface is administratively down",
        remedy: `enable it: \`ip link set ${name} up\``,
      });
    if (!hasCarrier) return finding("link-down", `${name} has no link`);
    return finding("no-address", `${name} has no address`);
  });
}

export function checkDiscovery(facts: HostFacts): readonly Finding[] {
  const { status, interfaces } = facts;
  if (!status) return [];
  const { discovery, clusterId, members } = status;
  const hasLink = interfaces?.some((one) => one.hasCarrier && one.isUp) ?? true;
  if (!hasLink || discovery.beaconsSent < MIN_BEACONS) return [];
  const on = discovery.interfaces.length === 0 ? "no interface" : discovery.interfaces.join(", ");
  const sinceBeaconMs = discovery.silentForMs ?? Infinity;
  const findings: Finding[] = [];
  if (clusterId === undefined && sinceBeaconMs > BEACON_TIMEOUT_MS)
    findings.push(...explainNoDiscovery(facts, on));
  if (clusterId !== undefined && members.alive > 1 && sinceBeaconMs > BEACON_TIMEOUT_MS)
    findings.push(
      finding(
        "multicast-filtered",
        `${members.alive - 1} members are reachable, but their beacons do not arrive on ${on}`,
      ),
    );
  if (discovery.unheardBy > 0)
    findings.push(
      finding(
        "not-heard-by-others",
        `${discovery.unheardBy} nodes discovered by this one receive no beacons themselves`,
      ),
    );
  const { expect, candidates } = discovery;
  if (clusterId === undefined && expect !== undefined && candidates > 1 && candidates < expect)
    findings.push(
      finding(
        "waiting-for-machines",
        `${candidates} nodes with this join key were discovered, and ${expect} are expected`,
      ),
    );
  return findings;
}

export function checkMesh({ status, kernel }: HostFacts): readonly Finding[] {
  if (status?.mesh?.implementation !== "userspace" || kernel?.hasWireGuard !== true) return [];
  return [finding("mesh-in-program", "the mesh uses userspace WireGuard, although the kernel has WireGuard")];
}

export function checkPaths({ paths = [] }: HostFacts): readonly Finding[] {
  return paths
    .filter(({ carries }) => carries === "small")
    .map(({ peer, bytes }) =>
      finding("path-too-narrow", `${peer} replies to small packets, but not to packets of ${bytes} bytes`),
    );
}

export function checkMembers({ status, nowMs }: HostFacts): readonly Finding[] {
  if (!status) return [];
  const { failed } = status.members;
  const unresponsive = (status.mesh?.peers ?? []).filter(
    ({ isAlive, lastHandshakeMs }) => isAlive && nowMs - (lastHandshakeMs ?? 0) > SESSION_MS,
  );
  return [
    ...(failed === 0
      ? []
      : [
          finding(
            "member-failed",
            failed === 1 ? "one member is unreachable" : `${failed} members are unreachable`,
          ),
        ]),
    ...unresponsive.map(({ name, endpoint }) =>
      finding(
        "peer-silent",
        `no encrypted packet from ${name}${endpoint === undefined ? "" : ` (${endpoint})`} for three minutes`,
      ),
    ),
  ];
}
