/** What a server knows beyond gossip, for `cluster-os status` on any node. */
import {
  ClusterProblem,
  OPERATOR_NAME,
  ServiceStates,
  type ClusterStatus,
  type ClusterStatusNode,
} from "@cluster-os/api";
import { nodeName } from "@cluster-os/identity";
import { describeError } from "@cluster-os/std";
import { z } from "zod";
import type { ModuleContext } from "../module.ts";
import type { View } from "../view.ts";
import type { NodeWatch } from "./nodes/node-watch.ts";
import { NodeRecords } from "./nodes/records.ts";
import { requestReport } from "./peer-reports.ts";
import { judgeServices, type ServiceObservation } from "./service-problems.ts";

export const CLUSTER_REPORT_TOPIC = "cluster-report";

const OLDER_SERVER = new Error("the server runs an older release");

const ClusterReport = z.object({
  nodes: NodeRecords,
  services: ServiceStates,
  problems: z.array(ClusterProblem),
});
export type ClusterReport = z.infer<typeof ClusterReport>;

export function serverReport(nodes: NodeWatch, observation: ServiceObservation | undefined): ClusterReport {
  const { services, problems } = judgeServices(observation);
  const areConditionsCurrent = observation?.silentOperators?.includes(OPERATOR_NAME) === false;
  return {
    nodes: nodes.records(),
    services,
    problems: [...nodes.problems(areConditionsCurrent), ...problems],
  };
}

/** Asks all live servers at once, because one may hang. Undefined without a cluster, and if all servers are older. */
export async function fetchClusterReport(context: ModuleContext): Promise<ClusterReport | undefined> {
  const { view, peers, timeouts } = context;
  if (view.selfIndex === undefined) return undefined;
  const servers = view
    .members()
    .filter(({ member }) => member.status === "alive" && view.isServer(member.nodeId));
  const ready = servers.filter(({ member }) => member.description?.kubernetes.state === "ready");
  const request = { topic: CLUSTER_REPORT_TOPIC, shape: ClusterReport, signal: timeouts.signal(3000) };
  const requests = (ready.length > 0 ? ready : servers).map((server) =>
    requestReport(peers, server, request),
  );
  const reports = requests.map(async (report) => (await report) ?? Promise.reject(OLDER_SERVER));
  return Promise.any(reports).catch(({ errors }: AggregateError) => {
    if (errors.length > 0 && errors.every((one) => one === OLDER_SERVER)) return undefined;
    const error: unknown = errors.find((one) => one !== OLDER_SERVER);
    const why = error === undefined ? "none is running" : describeError(error);
    const message = `the state of the services is unknown, because no server responds: ${why}`;
    return { nodes: {}, services: {}, problems: [{ kind: "status-unknown", message }] };
  });
}

/** Gossip is not stored, so after a restart it lacks the nodes that are still off. This adds them, and the server's report. */
export function completeStatus(
  status: ClusterStatus,
  view: Pick<View, "roster" | "nodeAddresses" | "members" | "isServer">,
  report: ClusterReport | undefined,
): ClusterStatus {
  const seen = new Map(status.nodes.map((node) => [node.name, node]));
  const addresses = new Map(view.nodeAddresses().map((node) => [node.nodeName, node.address]));
  const members = new Map(view.members().map(({ member }) => [member.name, member]));
  const nodes = view.roster().map(({ nodeId, index }): ClusterStatusNode => {
    const name = nodeName(nodeId);
    const { hasLeft, ...details } = report?.nodes[name] ?? {};
    const member = members.get(name);
    const kubernetes = member?.status === "alive" ? member.description?.kubernetes.state : undefined;
    const node: ClusterStatusNode = seen.get(name) ?? {
      ...{ index, name, nodeId, address: addresses.get(name) ?? "" },
      roles: [view.isServer(nodeId) ? "server" : "worker"],
      status: hasLeft ? "left" : "failed",
      isUnseen: true,
    };
    return { ...node, ...(kubernetes !== undefined && { kubernetes }), ...details };
  });
  const absentVoters = nodes
    .filter((node) => node.isUnseen && node.status === "failed" && node.roles.includes("server"))
    .map(({ index, name }) => ({ index, name, healthy: false }));
  const voters = [...status.controlPlane.voters, ...absentVoters].sort(
    (left, right) => left.index - right.index,
  );
  return {
    ...status,
    nodes,
    controlPlane: { ...status.controlPlane, voters },
    ...(report && { services: report.services, problems: report.problems }),
  };
}
