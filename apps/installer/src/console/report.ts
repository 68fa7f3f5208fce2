/** Turns facts into the text of the status screen. */
import type { NodeStatus } from "@cluster-os/api";
import { CONFIG_FILE_PATH } from "@cluster-os/config";
import type { Nic, Facts, Readiness } from "./facts.ts";
import { networkProblem, routableAddresses } from "./network.ts";

export interface Entry {
  readonly label: string;
  readonly text: string;
  /** Default 1. */
  readonly maxLines?: number;
  /** Replaces the text on the serial port, whose output is often logged where others can read it. */
  readonly serialText?: string;
}

export interface Report {
  readonly title: string;
  readonly summary: readonly Entry[];
  /** The most basic problem comes first. */
  readonly problems: readonly string[];
  readonly login: string;
  /** Whether the node is in service and no change is expected soon. */
  readonly isSettled: boolean;
}

const MAX_ADDRESSES = 3;

export function reportOf(facts: Facts): Report {
  const status = facts.bootstrap.state === "running" ? facts.bootstrap.status : undefined;
  const waiting = waitingFor(facts);
  const name = status?.name ?? facts.hostName;
  const rows: readonly (readonly [string, string | undefined])[] = [
    ["Name", status?.label === undefined ? name : `${name} (${status.label})`],
    ...addressesOf(facts).map((text) => ["Address", text] as const),
    ["Mesh address", status?.address],
    ["Stage", status && `${status.lifecycle}, Kubernetes ${status.kubernetes.state}`],
    ["Role", status && (status.role === undefined ? "not assigned yet" : ROLES[status.role])],
    ["Members", status && membersOf(status)],
    waiting === undefined ? ["Status", "Ready"] : ["Waiting for", waiting],
  ];
  const problems = problemsOf(facts, status);
  return {
    title: status === undefined ? "Cluster-OS" : `Cluster-OS ${status.version}`,
    summary: [
      ...rows.flatMap(([label, text]) => (text === undefined ? [] : [{ label, text }])),
      // The screen is small, and this node's own trouble comes first.
      ...(waiting === undefined && problems.length === 0 ? serviceEntries(facts) : []),
      ...alertEntries(facts),
      ...jupyterEntries(facts),
    ],
    problems,
    login: facts.isRescueShellOpen
      ? "No SSH key or administrator is set: Alt+F2 opens a root shell, no password."
      : "Log in with SSH, or press Alt+F2 for a login prompt.",
    isSettled: waiting === undefined,
  };
}

const ROLES = { server: "server (runs the control plane)", worker: "worker" };

function serviceEntries({ overview, gpuAdvice }: Facts): readonly Entry[] {
  const services = {
    Storage: overview?.storage,
    SLURM: overview?.slurm,
    Notebooks: overview?.hub,
    GPU: gpuAdvice,
  };
  // The serial port gets a line for each change, so it gets no figures.
  return Object.entries(services).flatMap(([label, text]) =>
    text === undefined ? [] : { label, text, serialText: text.replace(/,.*/, "") },
  );
}

function alertEntries({ overview }: Facts): readonly Entry[] {
  if (!overview?.alerts) return [];
  const [first = "none", ...others] = overview.alerts;
  const names = [...new Set(overview.alerts.map((alert) => alert.split(":")[0]))].join(", ");
  return [{ label: "Alerts", text: others.length === 0 ? first : `${names}; see cluster-os status` }];
}

function jupyterEntries({ jupyter }: Facts): readonly Entry[] {
  if (!jupyter) return [];
  const { url, caFingerprint, setupCode } = jupyter;
  const entries: Entry[] = [{ label: "JupyterHub", text: url }];
  // The space breaks the fingerprint into two lines of 16 bytes.
  if (caFingerprint !== undefined)
    entries.push({ label: "CA SHA-256", text: caFingerprint.replace(/^(.{47}):/, "$1 "), maxLines: 2 });
  if (setupCode !== undefined)
    entries.push({
      label: "Setup code",
      text: `${setupCode} (creates the first administrator)`,
      serialText: "see the screen, or run cluster-os status as root",
    });
  return entries;
}

function addressesOf({ nics, wifi }: Facts): readonly string[] {
  const describe = (nic: Nic): string[] => {
    const [address = nic.addresses[0]] = routableAddresses(nic);
    const medium = nic.isWifi ? `WiFi${wifi === undefined ? "" : ` "${wifi.ssid}"`}` : "cable";
    return address === undefined ? [] : [`${address} (${nic.name}, ${medium})`];
  };
  const rank = (nic: Nic): number => (routableAddresses(nic).length > 0 ? 0 : 2) + Number(nic.isWifi);
  const found = nics
    .filter(({ hasLink }) => hasLink)
    .toSorted((left, right) => rank(left) - rank(right))
    .flatMap(describe);
  return found.length === 0 ? ["none"] : found.slice(0, MAX_ADDRESSES);
}

function membersOf({ clusterId, members: { alive, suspect, failed } }: NodeStatus): string {
  if (clusterId === undefined) return "not in a cluster yet";
  const counts = Object.entries({ alive, suspect, failed }).filter(([, count]) => count > 0);
  return counts.map(([state, count]) => `${count} ${state}`).join(", ");
}

function waitingFor(facts: Facts): string | undefined {
  const { bootstrap, configProblems, nics, isJoinOnly } = facts;
  switch (bootstrap.state) {
    case "left":
      return "`cluster-os join`, because this node has left its cluster.";
    case "unresponsive":
      return "a response from the bootstrap service. The node may be overloaded.";
    case "stopped":
      return configProblems.length > 0
        ? "a valid config file. The node starts automatically once the file is corrected."
        : "the bootstrap service to start. Its log: journalctl -u cluster-os-bootstrap";
    case "running": {
      const { status } = bootstrap;
      if (status.leaving !== undefined) return `${status.leaving} (this node is leaving the cluster)`;
      if (status.clusterId !== undefined && status.discovery.stage === undefined)
        return (
          waitingAsMember(status) ??
          unlessReady("the cluster to report this node as ready", facts.clusterNode) ??
          unlessReady("the shared /home", facts.sharedHome)
        );
      return nics.some(({ hasLink }) => hasLink)
        ? waitingToJoin(status, isJoinOnly)
        : "a network connection.";
    }
  }
}

function unlessReady(what: string, readiness: Readiness | undefined): string | undefined {
  if (readiness === undefined || readiness.isReady) return undefined;
  return readiness.message === undefined ? `${what}.` : `${what} (${readiness.message}).`;
}

function waitingToJoin(
  { name, discovery: { stage, candidates, expect } }: NodeStatus,
  isJoinOnly: boolean,
): string {
  if (stage === "pending") return `approval. On a control-plane node, run: cluster-os approve ${name}`;
  if (stage === "applying") return "the cluster that it found to admit this node.";
  if (stage === "founding") return "the initial nodes to agree on the new cluster.";
  if (isJoinOnly)
    return "the cluster that clusterId in the config file names. This node does not create one.";
  return expect === undefined
    ? `other nodes (${candidates} found, including this one). If no cluster responds, they create a new one.`
    : `other nodes (${candidates} of ${expect} found), because the config file sets expect: ${expect}.`;
}

function waitingAsMember({ kubernetes, controlPlane: { voters } }: NodeStatus): string | undefined {
  const healthy = voters.filter((voter) => voter.healthy).length;
  switch (kubernetes.state) {
    case "waiting":
      return healthy === 0
        ? "the first control-plane node to start Kubernetes."
        : "the control plane to let this node join Kubernetes.";
    case "initialising":
      return "Kubernetes, which this node is setting up for the cluster.";
    case "joining":
      return "Kubernetes to accept this node.";
    case "starting":
      return "the Kubernetes services on this node to start.";
    case "ready":
      if (voters.length > 0 && healthy * 2 <= voters.length)
        return `a majority of the control-plane nodes: ${healthy} of ${voters.length} are healthy.`;
      return undefined;
  }
}

function problemsOf(facts: Facts, status: NodeStatus | undefined): readonly string[] {
  const { bootstrap, configProblems } = facts;
  // With an invalid config file, bootstrap's last error repeats the file's problems.
  const exit = bootstrap.state === "stopped" && configProblems.length === 0 ? bootstrap.error : undefined;
  return [
    ...configProblems.map(
      ({ line, message }) => `${CONFIG_FILE_PATH}${line === undefined ? "" : `, line ${line}`}: ${message}`,
    ),
    // A running bootstrap reports this itself.
    status === undefined ? facts.undoneNetwork : undefined,
    facts.isNetworkStarting ? undefined : networkProblem(facts),
    exit && `The bootstrap service stopped: ${exit}`,
    ...(status?.problems.map(({ message }) => message) ?? []),
  ].filter((problem) => problem !== undefined);
}
