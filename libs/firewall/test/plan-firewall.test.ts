import { expect } from "chai";
import * as fc from "fast-check";
import {
  planFirewall,
  renderReplacement,
  TABLE,
  describeRule,
  type DesiredFirewall,
  type Packet,
} from "../src/index.ts";
import { arriving, decisionFor, DESIRED } from "./fixtures.ts";
import { expectGolden } from "./golden.ts";

const V6 = { source: "fe80::9", destination: "fe80::1" };
const MULTICAST = { source: "fe80::9", destination: "ff02::c05:8686" };

const ROWS: readonly {
  readonly name: string;
  readonly packet: Partial<Packet>;
  readonly isAccepted: boolean;
}[] = [
  { name: "SSH", packet: { destinationPort: 22 }, isAccepted: true },
  { name: "SSH over IPv6", packet: { ...V6, destinationPort: 22 }, isAccepted: true },
  { name: "gossip", packet: { ...V6, protocol: "udp", destinationPort: 8686 }, isAccepted: true },
  {
    name: "a multicast beacon",
    packet: { ...MULTICAST, protocol: "udp", destinationPort: 8686 },
    isAccepted: true,
  },
  {
    name: "a multicast beacon over IPv4",
    packet: { destination: "239.77.86.86", protocol: "udp", destinationPort: 8686 },
    isAccepted: true,
  },
  {
    name: "gossip that is too large for a datagram",
    packet: { ...V6, destinationPort: 8686 },
    isAccepted: true,
  },
  { name: "WireGuard", packet: { ...V6, protocol: "udp", destinationPort: 51820 }, isAccepted: true },
  { name: "TCP to WireGuard's port", packet: { destinationPort: 51820 }, isAccepted: false },
  { name: "a declared port", packet: { destinationPort: 443 }, isAccepted: true },
  {
    name: "a declared port of the other protocol",
    packet: { protocol: "udp", destinationPort: 443 },
    isAccepted: false,
  },
  {
    name: "the end of a declared range",
    packet: { protocol: "udp", destinationPort: 60_010 },
    isAccepted: true,
  },
  {
    name: "beyond a declared range",
    packet: { protocol: "udp", destinationPort: 60_011 },
    isAccepted: false,
  },
  {
    name: "a DHCP reply",
    packet: { protocol: "udp", sourcePort: 67, destinationPort: 68 },
    isAccepted: true,
  },
  {
    name: "a DHCPv6 reply",
    packet: { ...V6, protocol: "udp", sourcePort: 547, destinationPort: 546 },
    isAccepted: true,
  },
  {
    name: "DHCPv6 from a global address",
    packet: { source: "2001:db8::1", destination: "2001:db8::2", protocol: "udp", destinationPort: 546 },
    isAccepted: false,
  },
  {
    name: "a neighbour solicitation",
    packet: { ...V6, protocol: "icmpv6", icmpType: "nd-neighbor-solicit" },
    isAccepted: true,
  },
  {
    name: "packet too big",
    packet: { ...V6, protocol: "icmpv6", icmpType: "packet-too-big" },
    isAccepted: true,
  },
  {
    name: "an MLD query",
    packet: { ...V6, protocol: "icmpv6", icmpType: "mld-listener-query" },
    isAccepted: true,
  },
  {
    name: "an IGMP query",
    packet: { destination: "224.0.0.1", protocol: "igmp" },
    isAccepted: true,
  },
  { name: "ping", packet: { protocol: "icmp", icmpType: "echo-request" }, isAccepted: true },
  { name: "an ICMP redirect", packet: { protocol: "icmp", icmpType: "redirect" }, isAccepted: false },
  {
    name: "a reply on an established connection",
    packet: { destinationPort: 40_001, state: "established" },
    isAccepted: true,
  },
  {
    name: "an ICMP error about a connection",
    packet: { protocol: "icmp", icmpType: "destination-unreachable", state: "related" },
    isAccepted: true,
  },
  { name: "the API server at the node's LAN address", packet: { destinationPort: 6443 }, isAccepted: false },
  {
    name: "the API server at its mesh address",
    packet: { destination: "10.86.0.1", destinationPort: 6443 },
    isAccepted: false,
  },
  { name: "etcd", packet: { destination: "10.86.0.1", destinationPort: 2379 }, isAccepted: false },
  { name: "the kubelet", packet: { ...V6, destinationPort: 10_250 }, isAccepted: false },
  { name: "the peer API", packet: { destination: "10.86.0.1", destinationPort: 8687 }, isAccepted: false },
  {
    name: "SLURM state replication",
    packet: { destination: "10.86.0.1", destinationPort: 8688 },
    isAccepted: false,
  },
  {
    name: "a process on this node's loopback",
    packet: { destination: "127.0.0.1", destinationPort: 7443 },
    isAccepted: false,
  },
  {
    name: "the API server over the mesh",
    packet: { iifname: "cos0", source: "10.86.0.2", destination: "10.86.0.1", destinationPort: 6443 },
    isAccepted: true,
  },
  {
    name: "a pod's request to the kubelet",
    packet: { iifname: "cni0", source: "10.112.1.5", destination: "10.86.0.1", destinationPort: 10_250 },
    isAccepted: true,
  },
  {
    name: "traffic from this node to itself",
    packet: { iifname: "lo", destination: "10.86.0.1", destinationPort: 6443 },
    isAccepted: true,
  },
  {
    name: "traffic from a local container to the host",
    packet: { iifname: "docker0", source: "172.17.0.2", destination: "172.17.0.1", destinationPort: 5000 },
    isAccepted: true,
  },
  {
    name: "traffic from a local container to the mesh address",
    packet: { iifname: "docker0", source: "172.17.0.2", destination: "10.86.0.1", destinationPort: 6443 },
    isAccepted: false,
  },
];

const FORWARDED: typeof ROWS = [
  {
    name: "from the LAN to a pod",
    packet: { oifname: "cni0", destination: "10.112.1.5" },
    isAccepted: false,
  },
  {
    name: "from the LAN into the mesh",
    packet: { oifname: "cos0", destination: "10.86.0.2" },
    isAccepted: false,
  },
  {
    name: "a reply to a pod",
    packet: { oifname: "cni0", destination: "10.112.1.5", state: "established" },
    isAccepted: true,
  },
  {
    name: "a declared port that a Service translates to a pod",
    packet: { oifname: "cni0", destination: "10.112.1.5", destinationPort: 8080, askedPort: 443 },
    isAccepted: true,
  },
  {
    name: "another port that a Service translates to a pod",
    packet: { oifname: "cni0", destination: "10.112.1.5", destinationPort: 443, askedPort: 30_443 },
    isAccepted: false,
  },
  {
    name: "a pod to the LAN",
    packet: { iifname: "cni0", oifname: "eth0", source: "10.112.1.5", destination: "192.0.2.9" },
    isAccepted: true,
  },
  {
    name: "a pod to another node's pod",
    packet: { iifname: "cni0", oifname: "cos0", source: "10.112.1.5", destination: "10.112.2.5" },
    isAccepted: true,
  },
  {
    name: "from the mesh to a pod",
    packet: { iifname: "cos0", oifname: "cni0", source: "10.86.0.2", destination: "10.112.1.5" },
    isAccepted: true,
  },
  {
    name: "to the host's own containers",
    packet: { oifname: "docker0", destination: "172.17.0.2" },
    isAccepted: true,
  },
];

describe("planFirewall", () => {
  for (const { name, packet, isAccepted } of ROWS) {
    it(`${isAccepted ? "accepts" : "drops"} ${name}`, () => {
      expect(decisionFor(DESIRED, arriving(packet))).to.equal(isAccepted ? "accept" : "drop");
    });
  }

  for (const { name, packet, isAccepted } of FORWARDED) {
    it(`${isAccepted ? "forwards" : "drops"}: ${name}`, () => {
      const expected = isAccepted ? "accept" : "drop";
      expect(decisionFor(DESIRED, arriving({ ...packet, hook: "forward" }))).to.equal(expected);
    });
  }

  it("opens the front door's ports only while it runs, and only on this node's own addresses", () => {
    const closed = { ...DESIRED, openPorts: [] };
    const frontDoorPorts = [
      { protocol: "tcp", first: 443, last: 443 },
      { protocol: "udp", first: 5353, last: 5353 },
    ] as const;
    const open = { ...closed, frontDoorPorts };
    const https = { destinationPort: 443 };
    const mdns = { destination: "224.0.0.251", protocol: "udp", destinationPort: 5353 } as const;
    for (const packet of [https, mdns]) {
      expect(decisionFor(closed, arriving(packet))).to.equal("drop");
      expect(decisionFor(open, arriving(packet))).to.equal("accept");
    }
    const [inCluster = ""] = DESIRED.clusterNetworks[0]?.split("/") ?? [];
    expect(decisionFor(open, arriving({ ...https, destination: inCluster }))).to.equal("drop");
    expect(planFirewall(open).chains[1]).to.deep.equal(planFirewall(closed).chains[1]);
  });

  it("treats a VLAN like any other LAN interface", () => {
    const onVlan = (packet: Partial<Packet>) => arriving({ ...packet, iifname: "vlan20-abcdef" });
    for (const { name, packet, isAccepted } of ROWS.filter(({ packet }) => packet.iifname === undefined))
      expect(decisionFor(DESIRED, onVlan(packet)), name).to.equal(isAccepted ? "accept" : "drop");
    const hub = { ...DESIRED, frontDoorPorts: [{ protocol: "udp", first: 5353, last: 5353 }] } as const;
    const mdns = onVlan({ destination: "224.0.0.251", protocol: "udp", destinationPort: 5353 });
    expect(decisionFor(hub, mdns)).to.equal("accept");
  });

  it("drops nothing in observe mode, and has the same counters", () => {
    const observing: DesiredFirewall = { ...DESIRED, mode: "observe" };
    for (const { packet } of ROWS) expect(decisionFor(observing, arriving(packet))).to.equal("accept");
    const counters = (desired: DesiredFirewall) =>
      planFirewall(desired).chains.flatMap(({ rules }) =>
        rules
          .filter(({ expr }) => expr.some((statement) => "counter" in statement))
          .map(({ comment }) => comment),
      );
    expect(counters(observing)).to.deep.equal(counters(DESIRED));
  });

  it("matches the golden files", () => {
    expectGolden("member.json", renderReplacement(TABLE, planFirewall(DESIRED)));
    expectGolden("member.txt", text(DESIRED));
    expectGolden("alone.txt", text({ ...DESIRED, openPorts: [], innerInterfaces: [], clusterNetworks: [] }));
  });

  const port = fc.integer({ min: 1, max: 65_535 });
  const range = fc.record({
    protocol: fc.constantFrom("tcp" as const, "udp" as const),
    ports: fc.tuple(port, port),
  });
  const anyDesired = fc.record({
    mode: fc.constantFrom("on" as const, "observe" as const),
    gossipPort: port,
    wireguardPort: port,
    sshPorts: fc.uniqueArray(port, { minLength: 1, maxLength: 5 }),
    openPorts: fc.array(
      range.map(({ protocol, ports: [one, other] }) => ({
        protocol,
        first: Math.min(one, other),
        last: Math.max(one, other),
      })),
      { maxLength: 6 },
    ),
    clusterInterfaces: fc.constant(["cos0", "cni0"]),
    innerInterfaces: fc.subarray(["docker*", "virbr*", "wg*", "eth9"]),
    clusterNetworks: fc.subarray(["10.86.0.0/16", "10.112.0.0/12", "192.168.0.0/16", "0.0.0.0/1"]),
  });

  it("never blocks SSH, for any desired state and source", async () => {
    const address = fc.oneof(fc.ipV4(), fc.ipV6());
    await fc.assert(
      fc.property(
        anyDesired,
        fc.constantFrom("eth0", "wlan0", "docker0", "eth9", "cos0"),
        address,
        fc.nat(),
        (desired, iifname, source, at) => {
          const destinationPort = desired.sshPorts[at % desired.sshPorts.length] ?? 22;
          const destination = source.includes(":") ? "fe80::1" : "192.168.1.1";
          expect(decisionFor(desired, arriving({ iifname, source, destination, destinationPort }))).to.equal(
            "accept",
          );
        },
      ),
      { numRuns: 40 },
    );
  });

  it("accepts only the declared TCP ports from the LAN", async () => {
    await fc.assert(
      fc.property(anyDesired, port, (desired, destinationPort) => {
        const isDeclared =
          [desired.gossipPort, ...desired.sshPorts].includes(destinationPort) ||
          desired.openPorts.some(
            ({ protocol, first, last }) =>
              protocol === "tcp" && first <= destinationPort && destinationPort <= last,
          );
        const isOpen = desired.mode === "observe" || isDeclared;
        expect(decisionFor(desired, arriving({ destinationPort }))).to.equal(isOpen ? "accept" : "drop");
      }),
    );
  });
});

function text(desired: DesiredFirewall): string {
  return planFirewall(desired)
    .chains.flatMap(({ name, rules }) => [`${name}:`, ...rules.map((rule) => `  ${describeRule(rule)}`), ""])
    .join("\n");
}
