import type { Packet } from "@cluster-os/firewall";
import { CATALOGUE, finding, type Finding } from "../catalogue.ts";
import type { ConnectionFacts, HostFacts } from "../facts.ts";
import { findBlockers, readChains, type Blocker } from "../firewall/blockers.ts";
import {
  DEFAULT_PORTS,
  forwarded,
  incoming,
  lanFlows,
  linkTo,
  outgoing,
  type Flow,
  type Link,
} from "../firewall/flows.ts";
import { isPathOpen } from "../firewall/probe.ts";
import { describeChain, remedyFor } from "../firewall/remedy.ts";

/** A chain on one of the two nodes that explains failed connections. */
interface Cause extends Blocker {
  readonly node: string;
  readonly flows: readonly Flow[];
}

/** Reports connections that fail although the peer is up, and the rules on either node that explain it. */
export function checkConnections(facts: HostFacts, others: readonly HostFacts[]): readonly Finding[] {
  return (facts.connections ?? []).flatMap((connection) =>
    checkPeer(
      facts,
      connection,
      others.find(({ status }) => status?.name === connection.peer),
    ),
  );
}

function checkPeer(
  facts: HostFacts,
  { peer, probes, respondsOn }: ConnectionFacts,
  remote: HostFacts | undefined,
): readonly Finding[] {
  const { status, ports = DEFAULT_PORTS } = facts;
  if (!status || respondsOn.length === 0) return [];
  const failed = probes.filter(({ result }) => !isPathOpen(result)).map(({ flow }) => flow);
  const isAlive = status.mesh?.peers.some(({ name, isAlive }) => name === peer && isAlive) === true;
  const isMeshUp = respondsOn.includes("mesh");
  // A node that is booting, or whose bootstrap is stopped, is on the LAN without a mesh.
  const blocked = isMeshUp || isAlive ? failed : failed.filter(({ path }) => path === "lan");
  // UDP cannot be probed, but a mesh that carries nothing to a live node shows that WireGuard may be blocked.
  const isMeshUnreachable = !isMeshUp && blocked.some(({ path }) => path === "mesh");
  const { wireguard } = lanFlows(ports);
  const suspects = isMeshUnreachable ? [wireguard, ...blocked] : blocked;
  if (suspects.length === 0) return [];

  const from = status.name;
  const names = (flows: readonly Flow[]): string => flows.map(({ name }) => name).join(", ");
  const symptom = isMeshUnreachable
    ? `${from} reaches ${peer} on the LAN but not through the mesh: ${names([wireguard, ...blocked.filter(({ path }) => path === "lan")])} or the mesh interface is blocked`
    : `${from} cannot connect to ${peer}, which is up: ${names(blocked)}`;
  const [cause] = [
    ...causesOn(facts, peer, suspects, outgoing),
    ...(remote
      ? causesOn(
          remote,
          from,
          suspects.filter(({ path }) => path !== "pods"),
          (flow, link) => [incoming(flow, link)],
        )
      : []),
  ].sort((left, right) => Number(right.isCertain) - Number(left.isCertain));
  // A rule that only might match is no explanation while the other node's rules are unknown.
  if (cause && (cause.isCertain || remote || cause.chain.hook === "forward")) {
    const what = `${symptom}; ${describeChain(cause.chain)} on ${cause.node} ${cause.isCertain ? "drops" : "probably drops"} it`;
    return [finding("foreign-firewall", what, { remedy: remedyFor(cause.chain, cause.flows, cause.node) })];
  }
  if (suspects.every(({ path }) => path === "pods")) return [];
  const where = remote
    ? "no rule on either node explains it, so check the switches and routers between them"
    : `run \`cluster-os doctor\` as root on ${peer} to find the rule`;
  const alsoHere = cause ? `; if it finds none, check ${describeChain(cause.chain)} on ${from}` : "";
  return [
    finding("foreign-firewall", symptom, {
      remedy: `${where}${alsoHere}. In general, ${CATALOGUE["foreign-firewall"].remedy}`,
      ...(isMeshUnreachable && {
        severity: "warning",
        why: "a firewall is the likely cause, unless WireGuard is down on one of the two nodes",
      }),
    }),
  ];
}

/** The chains of one node that drop or may drop its traffic with the named peer. */
function causesOn(
  facts: HostFacts,
  peerName: string,
  flows: readonly Flow[],
  packetsOf: (flow: Flow, link: Link) => readonly Packet[],
): readonly Cause[] {
  const { status, podGateway } = facts;
  const peer = status?.mesh?.peers.find(({ name }) => name === peerName);
  if (!status || !peer) return [];
  const packets = (flow: Flow): readonly Packet[] => {
    const link = linkTo(status, peer, flow.path);
    if (!link) return [];
    if (flow.path !== "pods") return packetsOf(flow, link);
    return podGateway === undefined ? [] : forwarded(podGateway, link);
  };
  return findBlockers(readChains(facts), flows.flatMap(packets)).map((blocker) => ({
    ...blocker,
    node: status.name,
    flows: flows.filter((flow) => findBlockers([blocker.chain], packets(flow)).length > 0),
  }));
}
