import { FRONT_DOOR_READY_CONDITION } from "@cluster-os/api";
import { finding, type Finding } from "../catalogue.ts";
import type { HostFacts } from "../facts.ts";

export function checkJupyter({ jupyterHub, frontDoorProblems = [] }: HostFacts): readonly Finding[] {
  const ofHub = (jupyterHub?.status?.conditions ?? []).flatMap(({ type, status, reason, message }) => {
    // Drifted is the one condition that is healthy when False.
    if (
      status !== (type === "Drifted" ? "True" : "False") &&
      !["OperatorDown", "ExpiresSoon"].includes(reason)
    )
      return [];
    if (type === FRONT_DOOR_READY_CONDITION && frontDoorProblems.length > 0) return [];
    return type === "Ready"
      ? finding("jupyterhub-not-ready", `JupyterHub is not ready: ${message || reason}`)
      : finding("jupyterhub-problem", `${type} of the JupyterHub is ${status}: ${message || reason}`);
  });
  const ofNodes = frontDoorProblems.map(({ node, message }) =>
    finding("front-door-problem", `JupyterHub's front door on ${node}: ${message}`),
  );
  return [...ofHub, ...ofNodes];
}
