import type { Condition, KubernetesState, SlurmNodeStatus } from "@cluster-os/api";
import { Timeouts } from "@cluster-os/std";
import type { MeshReach } from "./mesh.ts";

/** A condition without its times. */
export interface EvaluatedCondition {
  readonly type: "MeshConnected" | "KubernetesReady" | "ClockSynchronized" | "SlurmRegistered";
  readonly status: Condition["status"];
  readonly reason: string;
  readonly message: string;
}

/** `reach` is undefined while the state of the mesh is unknown: bootstrap does not respond, or the interface is down. */
export function meshCondition(reach: MeshReach | undefined): EvaluatedCondition {
  const type = "MeshConnected";
  if (!reach)
    return { type, status: "Unknown", reason: "MeshUnknown", message: "bootstrap reports no mesh interface" };
  const { expected, unreachable } = reach;
  if (expected === 0) return { type, status: "True", reason: "NoPeers", message: "no other node is alive" };
  if (unreachable.length === 0) {
    return { type, status: "True", reason: "AllPeersConnected", message: "all live peers are connected" };
  }
  const message = `no WireGuard handshake for three minutes with ${listOf(unreachable)}`;
  // One unreachable peer suggests a fault on that peer. If most are unreachable, the fault is on this node.
  const isIsolated = unreachable.length * 2 > expected;
  return isIsolated
    ? { type, status: "False", reason: "MostPeersSilent", message }
    : { type, status: "True", reason: "SomePeersSilent", message };
}

export interface KubeletObserved {
  readonly isHealthy: boolean;
  /** How long it has been unhealthy, in milliseconds; Infinity if it has never been healthy. */
  readonly unhealthyForMs: number;
}

/** A restart of the kubelet takes less than this, so a shorter outage is not reported. */
const RESTART_GRACE_MS = 15_000;

/** Undefined keeps the previous condition, so that a restart of the kubelet changes nothing. */
export function kubernetesCondition(
  state: KubernetesState | undefined,
  kubelet: KubeletObserved,
  timeouts = Timeouts.DEFAULT,
): EvaluatedCondition | undefined {
  const type = "KubernetesReady";
  if (kubelet.isHealthy)
    return { type, status: "True", reason: "KubeletHealthy", message: "the kubelet is healthy" };
  if (kubelet.unhealthyForMs < timeouts.ms(RESTART_GRACE_MS)) return undefined;
  if (state !== undefined && state !== "ready") {
    return {
      type,
      status: "False",
      reason: "KubernetesStarting",
      message: `Kubernetes on this node is ${state}`,
    };
  }
  return {
    type,
    status: "False",
    reason: "KubeletNotHealthy",
    message: "the kubelet fails its health check; see journalctl --unit=kubelet (with k3s: --unit='k3s*')",
  };
}

/** The states in which slurmctld assigns no jobs to a node, in order of precedence. */
const NOT_REGISTERED = ["DOWN", "NOT_RESPONDING", "FAIL", "UNKNOWN", "FUTURE"];

/** Undefined if the node does not participate in SLURM, or its state is unknown, as during a failover. */
export function slurmCondition(slurm: SlurmNodeStatus | undefined): EvaluatedCondition | undefined {
  const type = "SlurmRegistered";
  if (!slurm) return undefined;
  if (slurm.slurmd?.message !== undefined && slurm.slurmd.state !== "Running")
    return { type, status: "False", reason: "SlurmdNotRunning", message: slurm.slurmd.message };
  const states = slurm.view?.states;
  if (!states) return undefined;
  if (states.length === 0)
    return {
      type,
      status: "Unknown",
      reason: "NoAnswer",
      message: slurm.view?.reason ?? "slurmctld has not reported the node's state",
    };
  const wrong = NOT_REGISTERED.find((state) => states.includes(state));
  const because = slurm.view?.reason === undefined ? "" : `: ${slurm.view.reason}`;
  if (wrong !== undefined)
    return {
      type,
      status: "False",
      reason: "SlurmNodeDown",
      message: `SLURM reports the node as ${states.join("+")}${because}`,
    };
  if (states.includes("DRAIN"))
    return { type, status: "True", reason: "Drained", message: `the node is drained in SLURM${because}` };
  return {
    type,
    status: "True",
    reason: "Registered",
    message: "the node is registered with slurmctld and accepts jobs",
  };
}

/** Lists at most five names, to keep the message readable. */
function listOf(names: readonly string[]): string {
  const shown = names.slice(0, 5).join(", ");
  return names.length > 5 ? `${shown} and ${names.length - 5} more` : shown;
}
