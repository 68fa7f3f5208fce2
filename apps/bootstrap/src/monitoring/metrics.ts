import { findCondition, type JupyterHubStatus, type ServiceStates } from "@cluster-os/api";
import type { PeerState } from "@cluster-os/mesh";
import { certificateProblem } from "./service-problems.ts";

/** WireGuard discards a session at this age. */
const SESSION_MS = 180_000;

export function meshMetrics(all: readonly PeerState[], nowMs: number): string {
  // A key that is only announced has no addresses yet.
  const peers = all.filter(({ allowedIps }) => allowedIps.length > 0);
  const connected = peers.filter(({ latestHandshakeMs = 0 }) => nowMs - latestHandshakeMs < SESSION_MS);
  return (
    gauge("cluster_os_mesh_peers", "WireGuard peers of this node.", peers.length) +
    gauge("cluster_os_mesh_peers_connected", "Peers with a current handshake.", connected.length)
  );
}

/** Empty without a JupyterHub, and while its state is unknown. */
export function hubMetrics(hub: JupyterHubStatus | undefined): string {
  if (!hub || findCondition(hub.conditions, "Ready")?.status === "Unknown") return "";
  const isReady = findCondition(hub.conditions, "Ready")?.status === "True";
  const problem = certificateProblem(hub);
  const problems = problem ? [{ labels: { reason: problem.reason }, value: 1 }] : [];
  return (
    labeledGauge("cluster_os_hub_certificate_problem", "Why the certificate needs attention.", problems) +
    gauge("cluster_os_hub_ready", "Whether JupyterHub responds.", Number(isReady)) +
    gauge("cluster_os_hub_servers", "Notebook servers that are running or starting.", hub.servers ?? 0)
  );
}

export function serviceMetrics(services: ServiceStates): string {
  const samples = Object.entries(services).map(([service, one]) => ({
    labels: { service },
    value: Number(one?.state === "not-responding"),
  }));
  return labeledGauge("cluster_os_service_unresponsive", "Whether a service fails a test request.", samples);
}

export function alertingMetrics(problems: readonly string[]): string {
  const samples = problems.map((problem) => ({ labels: { problem }, value: 1 }));
  return labeledGauge("cluster_os_alerting_problem", "A receiver or rule that is not in effect.", samples);
}

export function labeledGauge(
  name: string,
  help: string,
  samples: readonly { readonly labels: Readonly<Record<string, string>>; readonly value: number }[],
): string {
  const quote = (text: string): string => JSON.stringify(text.toWellFormed().replaceAll(/\p{Cc}/gu, " "));
  const lines = samples.map(({ labels, value }) => {
    const pairs = Object.entries(labels).map(([label, text]) => `${label}=${quote(text)}`);
    return `${name}{${pairs.join()}} ${value}\n`;
  });
  return `# HELP ${name} ${help}\n# TYPE ${name} gauge\n${lines.join("")}`;
}

export function gauge(name: string, help: string, value: number): string {
  return `# HELP ${name} ${help}\n# TYPE ${name} gauge\n${name} ${value}\n`;
}
