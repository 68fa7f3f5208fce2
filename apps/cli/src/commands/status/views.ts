import {
  describePc,
  plainLine,
  type AutopilotStatus,
  type ClusterProblem,
  type ClusterStatus,
  type MemberList,
  type MeshStatus,
} from "@cluster-os/api";
import { quantity } from "@cluster-os/std";
import { renderTable } from "../../output/table.ts";
import type { Findings, NamedObservation } from "./problems.ts";

export interface StatusOptions {
  /** Unix milliseconds. */
  readonly nowMs: number;
  readonly findings: Findings;
}

/** Renders `cluster-os status` as text. */
export function renderStatus(
  seen: readonly NamedObservation[],
  cluster: ClusterStatus | undefined,
  { nowMs, findings }: StatusOptions,
): string {
  const observer = seen.find(({ status }) => status?.mesh !== undefined)?.status;
  const sections = [
    renderHead(seen, cluster),
    renderHosts(seen, cluster),
    renderPcs(cluster),
    renderAutopilot(cluster?.controlPlane.autopilot),
    observer?.mesh === undefined ? "" : renderMesh(observer.name, observer.mesh, nowMs),
    renderList("Problems", findings.problems),
    renderList("Notices", findings.notices),
  ];
  return sections.filter((section) => section !== "").join("\n");
}

/** Renders `cluster-os members` as text. */
export function renderMembers(members: MemberList): string {
  return renderTable(
    ["NAME", "ROLES", "CPU", "RAM", "GPU", "STATUS", "NODE ID"],
    members.map(({ name, roles, capabilities: { cpu, ram, gpu }, status, node_id }) => [
      name,
      roles.join(","),
      String(cpu),
      ram,
      gpu ? "yes" : "no",
      status,
      node_id,
    ]),
  );
}

const IMPLEMENTATIONS: Readonly<Record<MeshStatus["implementation"], string>> = {
  kernel: "WireGuard in the kernel",
  userspace: "userspace WireGuard",
};

/** The mesh's peers as a node sees them, with the age of their handshakes. */
export function renderMesh(observer: string, mesh: MeshStatus, nowMs: number): string {
  const title = `Mesh as seen from ${observer} (${IMPLEMENTATIONS[mesh.implementation]}):\n`;
  const table = renderTable(
    ["PEER", "ADDRESS", "ENDPOINT", "HANDSHAKE", "RECEIVED", "SENT"],
    mesh.peers.map(({ name, address, endpoint, lastHandshakeMs, rxBytes, txBytes }) => [
      name,
      address,
      endpoint ?? "",
      lastHandshakeMs === undefined ? "never" : `${age(nowMs - lastHandshakeMs)} ago`,
      size(rxBytes),
      size(txBytes),
    ]),
  );
  return title + table;
}

function renderHead(seen: readonly NamedObservation[], cluster: ClusterStatus | undefined): string {
  if (cluster?.clusterId === undefined) return "No cluster yet.\n";
  const { voters, leader } = cluster.controlPlane;
  const healthy = voters.filter((voter) => voter.healthy).length;
  // Workers do not query etcd, so they never know its leader.
  const isServerView = seen.some(({ status }) => status?.role === "server");
  const led = leader !== undefined ? `, led by ${leader}` : isServerView ? ", no leader known" : "";
  const nodes = quantity(cluster.nodes.length, "node");
  return `Cluster ${cluster.clusterId}: ${nodes}, ${healthy} of ${voters.length} voters healthy${led}\n`;
}

/** Renders autopilot's next action, or why it takes none. */
export function renderAutopilot(autopilot: AutopilotStatus | undefined): string {
  if (autopilot === undefined) return "";
  const { epoch, action, reason, waitMs, wanted } = autopilot;
  const wait = waitMs === undefined ? "" : ` (${age(waitMs)} more)`;
  const prefix = action === "nothing" ? "" : `${action}: `;
  return `Autopilot (roles epoch ${epoch}, target of ${quantity(wanted, "voter")}): ${prefix}${reason}${wait}\n`;
}

/** Lists the hosts with their nodes, followed by the nodes that match no host. */
function renderHosts(seen: readonly NamedObservation[], cluster: ClusterStatus | undefined): string {
  const nodes = cluster?.nodes ?? [];
  const rowOf = (
    machine: string,
    name: string | undefined,
    one: NamedObservation | undefined,
  ): readonly string[] => {
    const node = nodes.find((other) => other.name === name);
    return [
      machine,
      name ?? "",
      node === undefined ? "" : String(node.index),
      node?.roles.join(",") ?? one?.status?.roles.join(",") ?? "",
      node?.address ?? "",
      one !== undefined && !one.isRunning ? "off" : (node?.status ?? ""),
      one?.status?.kubernetes.state ?? plainLine(node?.kubernetes ?? ""),
      one?.status?.lifecycle ?? "",
    ];
  };
  const names = seen.map(({ status, lastName }) => status?.name ?? lastName);
  const rows = [
    ...seen.map((one, index) => rowOf(one.machine, names[index], one)),
    ...nodes.filter(({ name }) => !names.includes(name)).map(({ name }) => rowOf("", name, undefined)),
  ];
  return renderTable(["MACHINE", "NODE", "INDEX", "ROLES", "ADDRESS", "STATUS", "KUBERNETES", "STAGE"], rows);
}

/** Empty if nothing is known about any PC. */
function renderPcs(cluster: ClusterStatus | undefined): string {
  const rows = (cluster?.nodes ?? [])
    .filter((node) => describePc(node) !== "")
    .map(({ name, description = "", product: { serial = "", ...product } = {} }) =>
      [name, describePc({ product }), serial, description].map((text) => plainLine(text)),
    );
  return rows.length === 0 ? "" : renderTable(["NODE", "PC", "SERIAL", "DESCRIPTION"], rows);
}

function renderList(title: string, findings: readonly ClusterProblem[]): string {
  return findings.length === 0
    ? ""
    : `${title}:\n${findings.map(({ message }) => `  ${message}\n`).join("")}`;
}

/** Formats a duration in a single unit. */
function age(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000));
  if (seconds < 120) return `${seconds} s`;
  const minutes = Math.round(seconds / 60);
  return minutes < 120 ? `${minutes} min` : `${Math.round(minutes / 60)} h`;
}

/** Formats a byte count with a binary unit. */
function size(bytes: number): string {
  if (bytes < 1024) return `${bytes} B`;
  if (bytes < 2 ** 20) return `${Math.round(bytes / 1024)} KiB`;
  return `${(bytes / 2 ** 20).toFixed(1)} MiB`;
}
