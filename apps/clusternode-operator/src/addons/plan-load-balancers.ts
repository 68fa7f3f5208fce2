import {
  assignedPorts,
  findCondition,
  formatServicePort,
  heldPorts,
  MAX_OPEN_PORTS,
  NETBOOT_PORTS,
  NODE_LAN_ANNOTATION,
  NodeLan,
  PORTS_ASSIGNED_CONDITION,
  RESERVED_PORTS,
  type ServicePort,
  type ServiceStatus,
} from "@cluster-os/api";
import { keyOf, type KubeObject, type Node } from "@cluster-os/kube";
import { parseJson } from "@cluster-os/std";
import { isNodeReady } from "../plan/kubernetes-node.ts";
import type { ConditionResult } from "../plan/condition-result.ts";

/** kube-proxy writes a rule for each address and port on every node. */
export const MAX_ADDRESSES = 32;
/** How 0.2.0 marked a Service that had all its ports but no address. Later versions must word it differently. */
const NO_ADDRESS_IN_0_2 = "Waiting for a Ready node with an";

export interface Service extends KubeObject {
  readonly spec: {
    readonly type?: string;
    readonly clusterIP?: string;
    readonly loadBalancerClass?: string;
    readonly externalTrafficPolicy?: string;
    readonly ports?: readonly ServicePort[];
  };
  readonly status?: ServiceStatus;
}

export interface Assignment {
  readonly condition: ConditionResult;
  readonly addresses: readonly string[];
}

export interface LoadBalancerFacts {
  readonly services: readonly Service[];
  readonly nodes: readonly Node[];
  /** The names of the nodes that run a ready pod of the Service. */
  readonly endpointNodes: (service: Service) => readonly string[];
}

/**
 * Decides which Services get the nodes' LAN addresses. A Service gets all its ports or none, because kube-proxy forwards them
 * all. It keeps the ports that it has, and a free port goes to the oldest Service.
 */
export function planLoadBalancers({
  services,
  nodes,
  endpointNodes,
}: LoadBalancerFacts): ReadonlyMap<Service, Assignment> {
  const lans = nodes.toSorted(byAge).flatMap((node) => {
    const lan = lanOf(node);
    return lan ? [{ ...lan, node }] : [];
  });
  const reserved = new Map(
    [...lans.map((lan) => lan.reservedPorts), RESERVED_PORTS].flatMap((ports) => Object.entries(ports)),
  );
  const candidates = services
    .filter(({ spec }) => spec.type === "LoadBalancer" && spec.loadBalancerClass === undefined)
    .toSorted(byAge);
  const owners = new Map<string, Service>();
  for (const service of candidates) {
    for (const port of assignedPorts(service.status))
      if (portsOf(service).includes(port) && !owners.has(port)) owners.set(port, service);
  }
  const plan = new Map<Service, Assignment>();
  for (const service of candidates) {
    const rejection = rejectionOf(service, reserved, owners);
    if (rejection) {
      plan.set(service, { condition: withKeptPorts(service, rejection), addresses: [] });
      continue;
    }
    for (const port of portsOf(service)) owners.set(port, service);
    const only = service.spec.externalTrafficPolicy === "Local" ? endpointNodes(service) : undefined;
    const serving = lans.filter(
      ({ node }) => isNodeReady(node) && (only?.includes(node.metadata.name) ?? true),
    );
    const addresses = [...new Set(serving.flatMap((lan) => lan.addresses))].slice(0, MAX_ADDRESSES);
    plan.set(service, { addresses, condition: resultOf(service, addresses) });
  }
  return plan;
}

function resultOf(service: Service, addresses: readonly string[]): ConditionResult {
  if (addresses.length > 0)
    return { status: "True", reason: "Assigned", message: `Open on the LAN: ${portsOf(service).join(", ")}` };
  const needed = service.spec.externalTrafficPolicy === "Local" ? " and a ready pod of this Service" : "";
  const message = `Waiting for a Ready node that has an IPv4 address on the LAN${needed}.`;
  return withKeptPorts(service, rejected("NoAddress", message));
}

function withKeptPorts(service: Service, result: ConditionResult): ConditionResult {
  const kept = keptPorts(service).map((port) => `It keeps port ${port}.`);
  return { ...result, message: [result.message, ...kept].join(" ") };
}

/** 0.2.0 did not reserve the ports of network boot, and a Service that got one keeps it. */
function keptPorts(service: Service): readonly string[] {
  const condition = findCondition(service.status?.conditions, PORTS_ASSIGNED_CONDITION);
  const held = condition?.message.startsWith(NO_ADDRESS_IN_0_2)
    ? portsOf(service)
    : heldPorts(service.status);
  return held.filter((port) => NETBOOT_PORTS.includes(port) && portsOf(service).includes(port));
}

function rejectionOf(
  service: Service,
  reserved: ReadonlyMap<string, string>,
  owners: ReadonlyMap<string, Service>,
): ConditionResult | undefined {
  for (const port of service.spec.ports ?? []) {
    const text = formatServicePort(port);
    if (port.protocol === "SCTP")
      return rejected("UnsupportedProtocol", `Port ${text} cannot be opened. Use TCP or UDP.`);
    const use = [...reserved].find(([range]) => contains(range, port))?.[1];
    if (use !== undefined && !keptPorts(service).includes(text))
      return rejected(
        "PortReserved",
        `Port ${text} is reserved for ${use}. Use another port, such as 8080, with the same targetPort.`,
      );
    const owner = owners.get(text) ?? service;
    if (owner !== service)
      return rejected(
        "PortInUse",
        `Port ${text} is used by the Service ${keyOf(owner.metadata)}. Choose another port.`,
      );
  }
  if (new Set([...owners.keys(), ...portsOf(service)]).size <= MAX_OPEN_PORTS) return undefined;
  return rejected(
    "TooManyPorts",
    `LoadBalancer Services can have ${MAX_OPEN_PORTS} ports in total. Remove ports that are not needed.`,
  );
}

function rejected(reason: string, message: string): ConditionResult {
  return { status: "False", reason, message };
}

function contains(range: string, { port, protocol }: ServicePort): boolean {
  const [first = 0, last = first] = range.match(/\d+/g)?.map(Number) ?? [];
  return range.endsWith(protocol.toLowerCase()) && first <= port && port <= last;
}

function portsOf({ spec }: Service): readonly string[] {
  return spec.ports?.map(formatServicePort) ?? [];
}

export function byAge({ metadata: left }: KubeObject, { metadata: right }: KubeObject): number {
  return `${left.creationTimestamp} ${keyOf(left)}`.localeCompare(
    `${right.creationTimestamp} ${keyOf(right)}`,
  );
}

/** Undefined for a node of release 0.1.0, whose firewall would not open the ports. */
export function lanOf({ metadata }: Node): NodeLan | undefined {
  return parseJson(NodeLan, metadata.annotations?.[NODE_LAN_ANNOTATION]);
}
