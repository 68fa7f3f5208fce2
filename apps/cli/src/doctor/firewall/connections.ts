import type { NodeStatus } from "@cluster-os/api";
import { Timeouts } from "@cluster-os/std";
import { isMember } from "../../cluster/best-informed.ts";
import type { Host } from "../../cluster/hosts.ts";
import { readFrom } from "../../cluster/read.ts";
import type { ConnectionFacts } from "../facts.ts";
import {
  lanFlows,
  lanHostOf,
  MESH_FLOWS,
  POD_BRIDGE,
  POD_FLOW,
  type Flow,
  type FlowPath,
  type LanPorts,
  type Peer,
} from "./flows.ts";
import { isPathOpen, probe } from "./probe.ts";

/** Long enough for TCP to repeat a lost SYN. */
const TIMEOUT_MS = 2_500;
/** Keeps the probe's sockets under the usual limit of 1024 open files. */
const MAX_PEERS = 100;

/**
 * Connects to every peer on the LAN and through the mesh. Failures are tried a second time, so that a lost packet or a node
 * that is just stopping is not mistaken for a firewall.
 */
export async function tryConnections(
  origin: Host,
  status: NodeStatus,
  ports: LanPorts,
): Promise<readonly ConnectionFacts[] | undefined> {
  // Peers are supposed to ignore a revoked node.
  if (!isMember(status)) return undefined;
  const peers = (status.mesh?.peers ?? []).slice(0, MAX_PEERS);
  const attempt = (some: readonly Peer[]) => connectTo(origin, some, ports, timeoutOf(status));
  const first = await attempt(peers);
  const doubtful = first?.filter(
    ({ probes, respondsOn }) => respondsOn.length > 0 && !probes.every(({ result }) => isPathOpen(result)),
  );
  const second = await attempt(peers.filter(({ name }) => doubtful?.some(({ peer }) => peer === name)));
  return (
    second &&
    first?.map((one) =>
      confirm(
        one,
        second.find(({ peer }) => peer === one.peer),
      ),
    )
  );
}

function timeoutOf({ patience: timeoutScale = 1 }: NodeStatus): number {
  return new Timeouts(Math.min(timeoutScale, 4)).ms(TIMEOUT_MS);
}

/** Keeps only the failures that both attempts saw. */
function confirm(first: ConnectionFacts, second: ConnectionFacts | undefined): ConnectionFacts {
  if (!second) return first;
  const probes = first.probes.map((one, at) => (isPathOpen(one.result) ? one : (second.probes[at] ?? one)));
  return { ...second, probes };
}

async function connectTo(
  origin: Host,
  peers: readonly Peer[],
  ports: LanPorts,
  timeoutMs: number,
): Promise<readonly ConnectionFacts[] | undefined> {
  const targets = peers.flatMap((peer) => targetsOf(peer, ports));
  const results = await probe(origin, targets, { timeoutMs });
  if (!results) return undefined;
  const tried = targets.map((target, at) => ({ ...target, result: results[at] ?? "timeout" }));
  return Promise.all(
    peers.map(async ({ name }) => {
      const own = tried.filter(({ peer }) => peer === name);
      const responds = async (path: FlowPath): Promise<readonly FlowPath[]> => {
        const onPath = own.filter(({ flow }) => flow.path === path);
        if (!onPath[0]) return [];
        const hasReplied = onPath.some(({ result }) => isPathOpen(result) || result === "rejected");
        return hasReplied || (await respondsToPing(origin, onPath[0].host)) ? [path] : [];
      };
      return {
        peer: name,
        probes: own.map(({ flow, result }) => ({ flow, result })),
        respondsOn: (await Promise.all([responds("lan"), responds("mesh")])).flat(),
      };
    }),
  );
}

function targetsOf(
  peer: Peer,
  ports: LanPorts,
): readonly { peer: string; flow: Flow; host: string; port: number }[] {
  const target = (flow: Flow, host: string) => ({ peer: peer.name, flow, host, port: flow.port });
  const lan = lanHostOf(peer);
  // A failed node's DHCP address may belong to another host by now, but its link-local address cannot.
  const isItsOwn = lan !== undefined && (peer.isAlive || lan.startsWith("fe80:"));
  return [
    ...(isItsOwn ? [target(lanFlows(ports).gossipTcp, lan)] : []),
    ...MESH_FLOWS.map((flow) => target(flow, peer.address)),
  ];
}

async function respondsToPing(origin: Host, host: string): Promise<boolean> {
  return (await readFrom(origin, ["ping", "-n", "-q", "-c", "1", "-W", "1", host])) !== undefined;
}

/** Adds a connection from a local pod to one peer that the node itself can reach, which tests forwarding. */
export async function tryFromPod(
  origin: Host,
  status: NodeStatus,
  connections: readonly ConnectionFacts[],
): Promise<readonly ConnectionFacts[]> {
  const reachable = connections.find(({ probes }) =>
    probes.some(({ flow, result }) => flow.port === POD_FLOW.port && isPathOpen(result)),
  );
  const host = status.mesh?.peers.find(({ name }) => name === reachable?.peer)?.address;
  const namespace = await findPodNamespace(origin);
  if (host === undefined || namespace === undefined) return connections;
  const options = { timeoutMs: 2 * timeoutOf(status), namespace };
  const [result] = (await probe(origin, [{ host, port: POD_FLOW.port }], options)) ?? [];
  return connections.map((one) =>
    one === reachable && result ? { ...one, probes: [...one.probes, { flow: POD_FLOW, result }] } : one,
  );
}

/** The network namespace of any pod on this node's pod bridge. */
async function findPodNamespace(origin: Host): Promise<string | undefined> {
  const ports = await readFrom(origin, ["ip", "-oneline", "link", "show", "master", POD_BRIDGE]);
  return / link-netns ([\w.-]+)/.exec(ports ?? "")?.[1];
}
