import type { SlurmAction, SlurmObserved } from "../../src/roles/slurm/plan.ts";

/** Formats actions as text. */
export const kinds = (actions: readonly SlurmAction[]): readonly string[] =>
  actions.map((action) => ("unit" in action ? `${action.kind} ${action.unit}` : action.kind));

/** The node's state after an action. */
export function applyAction(node: SlurmObserved, action: SlurmAction): SlurmObserved {
  switch (action.kind) {
    case "use-key":
      return { ...node, keyFiles: { ...node.keyFiles, current: action.key.secret } };
    case "write-jwks":
      return { ...node, jwks: { ...node.jwks, text: action.text } };
    case "load-jwks":
      return { ...node, jwks: { ...node.jwks, loaded: action.loaded } };
    case "write-hosts":
      return { ...node, hosts: action.text };
    case "write-environment":
      return { ...node, environment: action.text };
    case "limit-jobs":
      return { ...node, limits: action.limits };
    case "reserve":
      return { ...node, reservation: action.text };
    case "release":
      return { ...node, reservation: undefined };
    case "write-redirect":
      return { ...node, redirect: action.ruleset };
    case "start-unit":
    case "restart-unit":
      return { ...node, units: { ...node.units, [action.unit]: "active" } };
    default:
      return node;
  }
}
