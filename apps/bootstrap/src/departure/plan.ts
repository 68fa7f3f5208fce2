import type { AutopilotPlan } from "@cluster-os/election";

/** The observed state of a node that is about to leave its cluster. */
export interface DepartureObserved {
  /** Its current Kubernetes role; undefined before it has joined, and during a role change. */
  readonly role: "server" | "worker" | undefined;
  /** Whether the current roles elect it as a server. */
  readonly isElectedServer: boolean;
  /** Whether the cluster has other nodes. */
  readonly hasOthers: boolean;
  /** Whether it has already announced that it is retiring as a server. */
  readonly isRetiring: boolean;
  /** Whether the administrator allows it to leave without a replacement. */
  readonly mayReduce: boolean;
  /** Autopilot's plan for the case that it retires; undefined while that is unknown. */
  readonly plan: Pick<AutopilotPlan, "reason" | "held"> | undefined;
  /** The reason, if an administrator has paused autopilot. */
  readonly pause: string | undefined;
}

export type DepartureStep =
  /** The node has no role to hand over, and may leave. */
  | { readonly kind: "go" }
  /** The node announces that it is retiring as a server. */
  | { readonly kind: "retire" }
  | { readonly kind: "wait"; readonly reason: string }
  /** The node stays. Status 503 can be retried; 409 needs a change first. */
  | { readonly kind: "reject"; readonly status: 409 | 503; readonly reason: string };

/** Plans the next step of a departure. A server first hands over its role to a node that autopilot chooses. */
export function planDeparture(observed: DepartureObserved): DepartureStep {
  const { role, isElectedServer, isRetiring } = observed;
  if (role === "server") return planServer(observed);
  if (isElectedServer && !isRetiring)
    return reject(503, "this node is being promoted to a server; try again in a minute");
  const isChanging = isElectedServer || role === undefined;
  return isRetiring && isChanging
    ? { kind: "wait", reason: "this node is being demoted to a worker" }
    : { kind: "go" };
}

function planServer(observed: DepartureObserved): DepartureStep {
  const { hasOthers, isRetiring, mayReduce, plan, pause } = observed;
  if (!hasOthers) return reject(409, "this is the only node, so the cluster cannot run without it");
  if (pause !== undefined) {
    return reject(
      409,
      `autopilot is paused (${pause}) and cannot hand over the control-plane role; run \`cluster-os resume\` first`,
    );
  }
  if (!plan) {
    const reason = "the control-plane role cannot be handed over while the Kubernetes API is unreachable";
    return isRetiring ? { kind: "wait", reason } : reject(503, `${reason}; see \`cluster-os status\``);
  }
  if (plan.held !== undefined) {
    return mayReduce
      ? reject(409, `${plan.reason}, and this is the last server, so the control plane cannot run without it`)
      : reject(409, `${plan.reason}; use --anyway to leave the cluster with fewer voters`);
  }
  return isRetiring ? { kind: "wait", reason: plan.reason } : { kind: "retire" };
}

function reject(status: 409 | 503, reason: string): DepartureStep {
  return { kind: "reject", status, reason };
}
