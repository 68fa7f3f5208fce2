import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { CATALOGUE, catalogueTable } from "../src/doctor/catalogue.ts";
import { diagnose } from "../src/doctor/diagnose.ts";
import type { InterfaceFacts, HostFacts, NeighbourFacts, UnitFacts } from "../src/doctor/facts.ts";
import { readNeighbours } from "../src/doctor/neighbours.ts";
import { parseInterfaces } from "../src/doctor/parse.ts";
import { UNITS } from "../src/doctor/checks/units.ts";
import { ENVIRONMENT_CASES } from "./doctor-environment-cases.ts";
import { SLURM_HEALTH_CASES } from "./doctor-slurm-health-cases.ts";
import { JUPYTER_CASES } from "./doctor-jupyter-cases.ts";
import { STORAGE_CASES } from "./doctor-storage-cases.ts";
import { clusterStatus, nodeStatus, NOW_MS } from "./support.ts";

const GIB = 2 ** 30;
const DAY_MS = 86_400_000;

const ETH0: InterfaceFacts = {
  name: "eth0",
  isUp: true,
  hasCarrier: true,
  isWireless: false,
  addresses: ["fe80::1"],
};
const WLAN0: InterfaceFacts = { ...ETH0, name: "wlan0", isWireless: true };
const neighbour = (on: InterfaceFacts | { name: string }, change: Partial<NeighbourFacts> = {}) => ({
  interface: on.name,
  address: "fe80::9",
  isRouter: false,
  isReachable: true,
  ...change,
});
const unit = (name: string, change: Partial<UnitFacts> = {}): UnitFacts => ({
  name,
  activeState: "active",
  subState: "running",
  result: "success",
  // The node uses kubeadm, so k3s' units are not installed.
  isLoaded: !name.startsWith("k3s"),
  ...change,
});

/** The output of `nft --json list ruleset`: our own table, which is ignored, and a foreign input chain. */
function ruleset(
  policy: "accept" | "drop" = "accept",
  ...expressions: readonly (readonly object[])[]
): string {
  const base = { type: "filter", hook: "input", prio: 0 };
  const ours = { family: "inet", table: "cluster_os", name: "input" };
  const theirs = { family: "inet", table: "site" };
  return JSON.stringify({
    nftables: [
      { chain: { ...ours, ...base, policy: "drop" } },
      { chain: { ...theirs, ...base, name: "in", policy } },
      ...expressions.map((expr) => ({ rule: { ...theirs, chain: "in", expr } })),
    ],
  });
}

function isPort(protocol: string, port: number): object {
  return { match: { op: "==", left: { payload: { protocol, field: "dport" } }, right: port } };
}

/** A healthy server in a cluster of three. */
function facts(change: Partial<HostFacts> = {}): HostFacts {
  return {
    status: nodeStatus(1),
    statusError: undefined,
    cluster: clusterStatus(),
    units: UNITS.map((name) => unit(name)),
    interfaces: [ETH0],
    neighbours: [],
    paths: [{ peer: "n-b", bytes: 1420, carries: "all" }],
    packetFilter: ruleset(),
    memory: { totalBytes: 8 * GIB, availableBytes: 4 * GIB },
    disks: [{ path: "/", sizeBytes: 100 * GIB, availableBytes: 50 * GIB }],
    kernel: {
      hasOverlay: true,
      hasWireGuard: false,
      hasTun: true,
      hasBridgeFilter: true,
      cgroupControllers: ["cpu", "cpuset", "memory", "pids", "io"],
    },
    clock: {
      tracking: { source: "10.86.0.2", isOwnClock: false, stratum: 11, offsetMs: 1 },
      canSetClock: true,
    },
    certificates: [{ path: "/a.crt", validFrom: NOW_MS - 100 * DAY_MS, validTo: NOW_MS + 265 * DAY_MS }],
    api: { isReady: true, response: "ok" },
    nowMs: NOW_MS,
    ...change,
  };
}

type Status = NonNullable<HostFacts["status"]>;
const { discovery } = nodeStatus(1);
/** A node without a cluster that has been searching for a while. */
const searching = (change: Partial<Status["discovery"]>): HostFacts =>
  facts({
    status: nodeStatus(1, {
      clusterId: undefined,
      lifecycle: "join",
      members: { alive: 0, suspect: 0, failed: 0, left: 0 },
      kubernetes: { state: "waiting", epoch: 0 },
      discovery: {
        ...discovery,
        stage: "searching",
        expect: 3,
        beaconsSent: 40,
        silentForMs: 300,
        ...change,
      },
    }),
    cluster: undefined,
    api: undefined,
    clock: undefined,
  });
/** A node that has searched these interfaces for a long time and discovered no other node. */
const alone = (
  interfaces: readonly InterfaceFacts[],
  ...neighbours: readonly NeighbourFacts[]
): HostFacts => ({
  ...searching({
    silentForMs: undefined,
    interfaces: interfaces.filter(({ hasCarrier, isUp }) => hasCarrier && isUp).map(({ name }) => name),
  }),
  interfaces,
  neighbours,
});
const withProblem = (kind: string, message: string, change: Partial<Status> = {}): HostFacts =>
  facts({ status: nodeStatus(1, { problems: [{ kind, message }], ...change }) });
const kernel = (change: Partial<NonNullable<HostFacts["kernel"]>>): HostFacts =>
  facts({ kernel: { ...(facts().kernel as NonNullable<HostFacts["kernel"]>), ...change } });
const withUnit = (name: string, change: Partial<UnitFacts>): HostFacts =>
  facts({ units: UNITS.map((one) => unit(one, one === name ? change : {})) });

interface Case {
  readonly name: string;
  readonly facts: HostFacts;
  /** "kind severity: part of the message", in order. */
  readonly expected: readonly string[];
}

const CASES: readonly Case[] = [
  {
    name: "another node that cannot join",
    facts: facts({
      cluster: { ...clusterStatus(), problems: [{ kind: "cannot-join", node: "n-d", message: "no swap" }] },
    }),
    expected: ["cannot-join error: n-d: no swap"],
  },
  {
    name: "a share that does not work",
    facts: facts({
      cluster: {
        ...clusterStatus(),
        problems: [{ kind: "mount-unavailable", node: "n-d", message: "/nas/a" }],
      },
    }),
    expected: ["mount-unavailable warning: n-d: /nas/a"],
  },
  {
    name: "a damaged backup",
    facts: facts({ backups: "none yet; the backup repository is damaged" }),
    expected: ["backup-damaged error: the backup repository is damaged"],
  },
  ...[...STORAGE_CASES, ...ENVIRONMENT_CASES, ...JUPYTER_CASES, ...SLURM_HEALTH_CASES].map(
    ({ change, ...rest }) => ({
      ...rest,
      facts: facts(change),
    }),
  ),
  { name: "nothing on a healthy machine", facts: facts(), expected: [] },
  {
    name: "nothing on a machine that has just started discovery",
    facts: searching({ beaconsSent: 3 }),
    expected: [],
  },
  {
    name: "an unresponsive bootstrap, with the reason",
    facts: facts({ status: undefined, statusError: "bootstrap is not running on this host" }),
    expected: ["bootstrap-silent error: not running"],
  },
  {
    name: "a foreign firewall that blocks gossip",
    facts: facts({
      packetFilter: ruleset(
        "drop",
        [isPort("tcp", 22), { accept: null }],
        [isPort("udp", 51_820), { accept: null }],
      ),
    }),
    expected: [
      'foreign-firewall error: the table "inet site" (chain in) on n-aaaaaaaaaa drops announcements of other',
    ],
  },
  {
    name: "a foreign firewall that allows gossip and drops WireGuard",
    facts: facts({ packetFilter: ruleset("accept", [isPort("udp", 51_820), { drop: null }]) }),
    expected: ["foreign-firewall error: drops WireGuard (UDP 51820) on eth0"],
  },
  {
    name: "nothing in foreign rules that allow cluster traffic",
    facts: facts({
      packetFilter: ruleset(
        "drop",
        [isPort("tcp", 8686), { accept: null }],
        [isPort("udp", 8686), { accept: null }],
        [{ match: { op: "==", left: { meta: { key: "iifname" } }, right: "cos0" } }, { accept: null }],
        [isPort("udp", 51_820), { accept: null }],
      ),
    }),
    expected: [],
  },
  {
    name: "nothing in rules that cannot be evaluated, while other nodes are discovered",
    facts: facts({ packetFilter: ruleset("drop", [{ xt: null }, { accept: null }]) }),
    expected: [],
  },
  {
    name: "rules that cannot be evaluated, if no node is discovered",
    facts: {
      ...searching({ silentForMs: 120_000 }),
      packetFilter: ruleset("drop", [{ xt: null }, { accept: null }]),
    },
    expected: [
      "nobody-heard error: no other node was discovered",
      "foreign-firewall warning: may drop announcements",
    ],
  },
  {
    name: "a firewall that could not be installed",
    facts: withProblem("firewall-failed", "the firewall is not in place: there is no nft"),
    expected: ["firewall-failed warning: there is no nft"],
  },
  {
    name: "a stopped service",
    facts: withUnit("cluster-os-node-agent.service", { activeState: "inactive", subState: "dead" }),
    expected: ["unit-down error: cluster-os-node-agent.service is inactive"],
  },
  {
    name: "a service that failed, with its last line",
    facts: withUnit("kubelet.service", { activeState: "failed", result: "exit-code", lastLine: "no cgroup" }),
    expected: ["unit-down error: kubelet.service has failed (exit-code)"],
  },
  {
    name: "a service that keeps crashing",
    facts: withUnit("cluster-os-wireguard.service", {
      activeState: "activating",
      subState: "auto-restart",
      result: "signal",
    }),
    expected: ["unit-down error: keeps crashing (signal)"],
  },
  {
    name: "a service that is not installed",
    facts: withUnit("kubelet.service", { activeState: "inactive", isLoaded: false }),
    expected: ["unit-down error: kubelet.service is not installed"],
  },
  {
    name: "no missing kubeadm services on a k3s node",
    facts: facts({
      units: UNITS.map((name) => {
        const isKubeadms = ["kubelet.service", "containerd.service"].includes(name);
        return unit(name, isKubeadms ? { isLoaded: false, activeState: "inactive" } : { isLoaded: true });
      }),
    }),
    expected: [],
  },
  {
    name: "no stopped Kubernetes services before Kubernetes is set up",
    facts: {
      ...searching({ candidates: 3 }),
      units: UNITS.map((name) =>
        unit(name, /bootstrap|storage/.test(name) ? {} : { activeState: "inactive" }),
      ),
    },
    expected: [],
  },
  {
    name: "an unplugged cable",
    facts: facts({ interfaces: [{ ...ETH0, hasCarrier: false }] }),
    expected: ["link-down error: eth0 has no link"],
  },
  {
    name: "an interface that is switched off",
    facts: facts({ interfaces: [{ ...ETH0, isUp: false, hasCarrier: false }] }),
    expected: ["link-down error: eth0 is switched off"],
  },
  {
    name: "no interface",
    facts: facts({ interfaces: [] }),
    expected: ["no-interface error: no network interface"],
  },
  {
    name: "an interface without an address",
    facts: facts({ interfaces: [{ ...ETH0, addresses: [] }] }),
    expected: ["no-address error: eth0 has no address"],
  },
  {
    name: "nothing in an unplugged second NIC",
    facts: facts({ interfaces: [ETH0, { ...ETH0, name: "eth1", hasCarrier: false }] }),
    expected: [],
  },
  {
    name: "no discovered node although the link is up",
    facts: searching({ silentForMs: undefined, beaconsHeard: 0 }),
    expected: ["nobody-heard error: 40 beacons were sent on eth0"],
  },
  {
    name: "an access point that isolates its clients",
    facts: alone([WLAN0], neighbour(WLAN0, { isRouter: true })),
    expected: [
      "client-isolation error: on wlan0 the router fe80::9 responds, and no other host does: the access point",
    ],
  },
  {
    name: "a switch that isolates its ports, from a neighbour that failed its probe",
    facts: alone(
      [ETH0],
      neighbour(ETH0, { isRouter: true }),
      neighbour(ETH0, { address: "fe80::2", isReachable: false }),
    ),
    expected: ["client-isolation error: responds, and not fe80::2: the switch"],
  },
  {
    name: "possible port isolation if only the router responds",
    facts: alone([ETH0], neighbour(ETH0, { isRouter: true })),
    expected: [
      "nobody-heard error: 40 beacons",
      "client-isolation warning: and no other host does: the other nodes are off, or the switch",
    ],
  },
  {
    name: "no isolation if another host responds, even one that is not a node",
    facts: alone([WLAN0], neighbour(WLAN0, { isRouter: true }), neighbour(WLAN0, { address: "fe80::2" })),
    expected: ["nobody-heard error: 40 beacons"],
  },
  {
    name: "an unplugged second NIC, if no node is discovered on the first",
    facts: alone([ETH0, { ...ETH0, name: "eth1", hasCarrier: false }]),
    expected: ["wrong-interface warning: no node was discovered on eth0, and eth1 is without a link"],
  },
  {
    name: "no wrong interface if a host responds on the active one",
    facts: alone([ETH0, { ...ETH0, name: "eth1", hasCarrier: false }], neighbour(ETH0)),
    expected: ["nobody-heard error: 40 beacons"],
  },
  {
    name: "only the unplugged cable, and not the failed discovery that it causes",
    facts: { ...searching({ silentForMs: undefined }), interfaces: [{ ...ETH0, hasCarrier: false }] },
    expected: ["link-down error: eth0"],
  },
  {
    name: "multicast filtered between members",
    facts: facts({
      status: nodeStatus(1, { discovery: { ...discovery, beaconsSent: 90, silentForMs: 61_000 } }),
    }),
    expected: ["multicast-filtered warning: 2 members are reachable"],
  },
  {
    name: "other nodes that receive no beacons",
    facts: searching({ unheardBy: 2, candidates: 3 }),
    expected: ["not-heard-by-others error: 2 nodes"],
  },
  {
    name: "fewer machines than expected",
    facts: searching({ candidates: 2 }),
    expected: ["waiting-for-machines warning: 2 nodes with this join key were discovered, and 3"],
  },
  {
    name: "another join key, while there is no cluster",
    facts: withProblem("foreign-tag", "x is here with another join key", { clusterId: undefined }),
    expected: ["other-join-key error: x is here"],
  },
  {
    name: "a neighbour with another join key, as only a warning",
    facts: withProblem("foreign-tag", "x is here with another join key"),
    expected: ["other-join-key warning: x is here"],
  },
  {
    name: "no join key",
    facts: withProblem("no-join-key", "it waits"),
    expected: ["no-join-key warning: it waits"],
  },
  {
    name: "another cluster with the same key",
    facts: withProblem("other-cluster", "two were created"),
    expected: ["other-cluster error: two were created"],
  },
  {
    name: "a cloned disk",
    facts: withProblem("duplicate-identity", "x is live on two machines"),
    expected: ["duplicate-identity error: two machines"],
  },
  {
    name: "a cloned disk on the node that yielded its identity",
    facts: withProblem("identity-yielded", "x started last"),
    expected: ["identity-yielded error: x started last"],
  },
  {
    name: "a state that cannot be written",
    facts: withProblem("state-unwritable", "no space left on device"),
    expected: ["state-unwritable error: no space left"],
  },
  {
    name: "a node whose version is too far off",
    facts: withProblem("incompatible-version", "n-b runs 0.4.0"),
    expected: ["incompatible-version error: n-b runs 0.4.0"],
  },
  {
    name: "an etcd that has grown to its quota",
    facts: withProblem("etcd-full", "the API takes no writes"),
    expected: ["etcd-full error: the API takes no writes"],
  },
  {
    name: "a mesh that sends smaller packets than its interface is set to",
    facts: withProblem("path-too-narrow", "packets of 8920 bytes do not reach n-b"),
    expected: ["path-too-narrow warning: do not reach n-b"],
  },
  {
    name: "a local network that overlaps the address plan",
    facts: withProblem("address-plan-overlap", "10.86.0.0/24 on eth0 overlaps the mesh"),
    expected: ["address-plan-overlap error: 10.86.0.0/24 on eth0"],
  },
  {
    name: "a problem of an unknown kind",
    facts: withProblem("initialiser-lost", "bring it back"),
    expected: ["other warning: bring it back"],
  },
  {
    name: "a clock an hour ahead of the servers', once",
    facts: withProblem("clock-skew", "far", {
      clockOffsets: [
        { name: "n-b", offsetMs: 3_600_000 },
        { name: "n-c", offsetMs: 3_599_000 },
      ],
    }),
    expected: ["clock-skew error: this clock is 60 min ahead of n-b, n-c"],
  },
  {
    name: "a clock that is a little off",
    facts: facts({ status: nodeStatus(1, { clockOffsets: [{ name: "n-b", offsetMs: -4_000 }] }) }),
    expected: ["clock-skew warning: some seconds behind n-b"],
  },
  {
    name: "a clock without a time source",
    facts: facts({
      clock: {
        tracking: { source: undefined, isOwnClock: false, stratum: 0, offsetMs: 0 },
        canSetClock: true,
      },
    }),
    expected: ["clock-unsynchronized warning: not synchronized with any time source"],
  },
  {
    name: "a container whose host's clock is off",
    facts: facts({
      clock: {
        tracking: { source: "10.86.0.2", isOwnClock: false, stratum: 11, offsetMs: 5_400_000 },
        canSetClock: false,
      },
    }),
    expected: ["clock-unsynchronized error: 2 h ahead of 10.86.0.2; correct the clock"],
  },
  {
    name: "no WireGuard and no tunnel device",
    facts: kernel({ hasTun: false }),
    expected: ["kernel-feature error: no tunnel device"],
  },
  { name: "no overlay", facts: kernel({ hasOverlay: false }), expected: ["kernel-feature error: overlay"] },
  {
    name: "no br_netfilter",
    facts: kernel({ hasBridgeFilter: false }),
    expected: ["kernel-feature error: br_netfilter"],
  },
  {
    name: "cgroup controllers that are off",
    facts: kernel({ cgroupControllers: ["cpu", "cpuset"] }),
    expected: ["kernel-feature error: memory, pids"],
  },
  {
    name: "a disk that is nearly full",
    facts: facts({ disks: [{ path: "/var/lib/etcd", sizeBytes: 20 * GIB, availableBytes: GIB }] }),
    expected: ["disk-short warning: /var/lib/etcd has 1.0 GiB left of 20.0 GiB"],
  },
  {
    name: "a disk that is full",
    facts: facts({ disks: [{ path: "/", sizeBytes: 20 * GIB, availableBytes: 2 ** 20 }] }),
    expected: ["disk-short error: / has 1 MiB left"],
  },
  {
    name: "nothing in a large disk with plenty of free space",
    facts: facts({ disks: [{ path: "/", sizeBytes: 4000 * GIB, availableBytes: 300 * GIB }] }),
    expected: [],
  },
  {
    name: "too little memory for a server",
    facts: facts({ memory: { totalBytes: GIB, availableBytes: GIB / 2 } }),
    expected: ["memory-short error: the node has only 1.0 GiB"],
  },
  {
    name: "memory that is used up",
    facts: facts({ memory: { totalBytes: 8 * GIB, availableBytes: GIB / 4 } }),
    expected: ["memory-short warning: 256 MiB of 8.0 GiB"],
  },
  {
    name: "userspace WireGuard although the kernel has WireGuard",
    facts: kernel({ hasWireGuard: true }),
    expected: ["mesh-in-program warning: the kernel has WireGuard"],
  },
  {
    name: "a live member behind a closed port",
    facts: facts({
      status: nodeStatus(1, {
        mesh: {
          interface: "cos0",
          network: "10.86.0.0/16",
          implementation: "userspace",
          peers: [{ name: "n-b", address: "10.86.0.2", isAlive: true, rxBytes: 0, txBytes: 9 }],
        },
      }),
    }),
    expected: ["peer-silent warning: no encrypted packet from n-b"],
  },
  {
    name: "frames larger than a switch carries",
    facts: facts({
      paths: [
        { peer: "n-b", bytes: 8920, carries: "small" },
        { peer: "n-c", bytes: 8920, carries: "all" },
      ],
    }),
    expected: ["path-too-narrow error: n-b replies to small packets, but not to packets of 8920 bytes"],
  },
  {
    name: "no MTU problem for a peer that does not respond at all",
    facts: facts({ paths: [{ peer: "n-b", bytes: 1420, carries: "none" }] }),
    expected: [],
  },
  {
    name: "a failed member",
    facts: facts({ status: nodeStatus(1, { members: { alive: 2, suspect: 0, failed: 1, left: 0 } }) }),
    expected: ["member-failed warning: one member"],
  },
  {
    name: "an unreachable API",
    facts: facts({ api: { isReady: false, response: "connection refused" } }),
    expected: ["api-unreachable error: connection refused"],
  },
  {
    name: "one unresponsive voter of three",
    facts: facts({ cluster: clusterStatus(2) }),
    expected: ["etcd-unhealthy warning: n-bbbbbbbbbb"],
  },
  {
    name: "a lost quorum",
    facts: facts({ cluster: clusterStatus(2, 3) }),
    expected: ["etcd-unhealthy error: n-bbbbbbbbbb", "etcd-unhealthy error: n-cccccccccc"],
  },
  {
    name: "an expired certificate",
    facts: facts({ certificates: [{ path: "/a.crt", validFrom: 0, validTo: NOW_MS - 1 }] }),
    expected: ["certificate-invalid error: /a.crt expired"],
  },
  {
    name: "a certificate that is not valid yet",
    facts: facts({
      certificates: [{ path: "/a.crt", validFrom: NOW_MS + 3_600_000, validTo: NOW_MS + 365 * DAY_MS }],
    }),
    expected: ["certificate-invalid error: valid only from"],
  },
  {
    name: "a certificate that expires soon",
    facts: facts({
      certificates: [{ path: "/a.crt", validFrom: NOW_MS - 360 * DAY_MS, validTo: NOW_MS + 5 * DAY_MS }],
    }),
    expected: ["certificate-ending warning: /a.crt expires"],
  },
  {
    name: "errors before warnings, causes before effects",
    facts: facts({
      kernel: { ...(facts().kernel as NonNullable<HostFacts["kernel"]>), hasTun: false },
      disks: [{ path: "/", sizeBytes: 20 * GIB, availableBytes: GIB }],
      api: { isReady: false, response: "no route" },
    }),
    expected: ["kernel-feature error: tunnel", "api-unreachable error: no route", "disk-short warning: /"],
  },
];

describe("doctor reads", () => {
  it("the kernel's neighbour table: responding hosts, failed hosts and routers", () => {
    const router = "52:54:00:00:00:01";
    const table = JSON.stringify([
      { dst: "fe80::1", dev: "eth0", lladdr: router, router: null, state: ["REACHABLE"] },
      { dst: "10.0.0.1", dev: "eth0", lladdr: router, state: ["REACHABLE"] },
      { dst: "fe80::2", dev: "eth0", lladdr: "52:54:00:00:00:02", state: ["STALE"] },
      { dst: "10.0.0.3", dev: "eth0", state: ["FAILED"] },
      { dst: "10.0.0.4", dev: "eth0", state: ["INCOMPLETE"] },
      { dst: "ff02::1", dev: "eth0", state: ["NOARP"] },
    ]);
    const on = { interface: "eth0", isRouter: false, isReachable: true };
    expect(readNeighbours({ table })).to.deep.equal([
      { ...on, address: "fe80::1", isRouter: true },
      { ...on, address: "10.0.0.1", isRouter: true },
      { ...on, address: "fe80::2" },
      { ...on, address: "10.0.0.3", isReachable: false },
    ]);
  });

  it("the replies to multicast pings, except its own, and marks all of the gateway's addresses as a router", () => {
    const hardware = "52:54:00:00:00:01";
    const from = (...addresses: readonly string[]) =>
      addresses.map((one) => `64 bytes from ${one}%eth0: icmp_seq=1 ttl=64 time=0.1 ms\n`).join("");
    const on = { interface: "eth0", isReachable: true };
    const replies = [
      { interface: "eth0", nodes: from("fe80::5", "fe80::9", "fe80::7"), routers: from("fe80::7") },
    ];
    expect(readNeighbours({ table: "[]", replies, own: ["fe80::5"] })).to.deep.equal([
      { ...on, address: "fe80::9", isRouter: false },
      { ...on, address: "fe80::7", isRouter: true },
    ]);
    const table = JSON.stringify([
      { dst: "10.0.0.1", dev: "eth0", lladdr: hardware, state: ["REACHABLE"] },
      { dst: "fe80::9", dev: "eth0", lladdr: hardware, state: ["STALE"] },
    ]);
    const routes = JSON.stringify([{ dst: "default", gateway: "10.0.0.1", dev: "eth0" }]);
    expect(readNeighbours({ table, routes }).map(({ isRouter }) => isRouter)).to.deep.equal([true, true]);
  });

  it("which interfaces are wireless", () => {
    const link = { flags: ["UP", "LOWER_UP"], addr_info: [{ local: "fe80::1" }] };
    const text = JSON.stringify([
      { ifname: "eth0", ...link },
      { ifname: "wlan0", ...link },
    ]);
    expect(parseInterfaces(text, { wireless: ["wlan0"], used: [] })).to.deep.equal([ETH0, WLAN0]);
  });

  it("a VLAN in place of its NIC, unless that has an address or is switched off", () => {
    const up = { flags: ["UP", "LOWER_UP"], addr_info: [{ local: "fe80::1" }] };
    const vlan = { ifname: "vlan20-abcdef", ...up, link: "eth0", linkinfo: { info_kind: "vlan" } };
    const names = (nic: object) =>
      parseInterfaces(JSON.stringify([{ ifname: "eth0", ...nic }, vlan]), { wireless: [], used: [] }).map(
        ({ name }) => name,
      );
    expect(names({ ...up, addr_info: [] })).to.deep.equal([vlan.ifname]);
    for (const nic of [up, { flags: [] }]) expect(names(nic)).to.deep.equal(["eth0", vlan.ifname]);
  });

  it("which bridges lead to a network, from their ports and from bootstrap's interfaces", () => {
    const up = { flags: ["UP", "LOWER_UP"], addr_info: [{ local: "fe80::1" }] };
    const bridge = (ifname: string) => ({ ifname, ...up, linkinfo: { info_kind: "bridge" } });
    const port = (ifname: string, master: string, kind?: string) => ({
      ifname,
      master,
      flags: ["UP"],
      ...(kind !== undefined && { linkinfo: { info_kind: kind } }),
    });
    const text = JSON.stringify([
      bridge("br-lan"),
      port("eth0", "br-lan"),
      bridge("br-guests"),
      port("veth1", "br-guests", "veth"),
      port("tap7", "br-guests", "tun"),
      bridge("br-routed"),
      port("veth2", "br-routed", "veth"),
    ]);
    const names = (used: readonly string[]) =>
      parseInterfaces(text, { wireless: [], used }).map(({ name }) => name);
    expect(names([])).to.deep.equal(["br-lan", "eth0"]);
    expect(names(["br-routed"])).to.deep.equal(["br-lan", "eth0", "br-routed"]);
  });
});

describe("doctor finds", () => {
  for (const { name, facts: input, expected } of CASES) {
    it(name, () => {
      const found = diagnose(input);
      expect(found.map(({ kind, severity }) => `${kind} ${severity}`)).to.deep.equal(
        expected.map((line) => line.split(":")[0]),
      );
      for (const [index, line] of expected.entries())
        expect(found[index]?.what).to.include(line.slice(line.indexOf(":") + 2));
    });
  }

  it("every kind in the catalogue in at least one test case", () => {
    const proven = new Set(CASES.flatMap(({ expected }) => expected.map((line) => line.split(" ")[0])));
    // The command reports this itself, without gathering facts.
    proven.add("machine-off");
    // Advice is not a diagnosis: see storage.test.ts.
    proven.add("fixed-job-share");
    // These have test files of their own.
    proven.add("gpu-without-driver").add("jobs-not-confined").add("end-of-support");
    proven.add("ingress-off").add("ingress-not-served");
    proven.add("load-balancers-off").add("network-policies-off").add("network-policies-not-enforced");
    expect([...proven].sort()).to.deep.equal(Object.keys(CATALOGUE).sort());
  });

  it("only an unresponsive bootstrap if nothing could be read", () => {
    const nothing: HostFacts = {
      status: undefined,
      statusError: undefined,
      cluster: undefined,
      units: undefined,
      interfaces: undefined,
      neighbours: undefined,
      paths: undefined,
      memory: undefined,
      disks: undefined,
      kernel: undefined,
      packetFilter: undefined,
      clock: undefined,
      certificates: undefined,
      api: undefined,
      nowMs: NOW_MS,
    };
    expect(diagnose(nothing).map(({ kind }) => kind)).to.deep.equal(["bootstrap-silent"]);
  });

  it("exactly the kinds that the reference documents", () => {
    const path = join(import.meta.dirname, "../../../docs/reference/doctor.md");
    const pages = readFileSync(path, "utf8").split(/(?<=start -->\n)[^]*(?=<!-- prettier-ignore-end)/);
    const written = pages.join(catalogueTable());
    if (process.env["UPDATE_GOLDEN"] === "1") writeFileSync(path, written);
    expect(readFileSync(path, "utf8"), "regenerate it with UPDATE_GOLDEN=1").to.equal(written);
  });
});
