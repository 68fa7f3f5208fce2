import { quantity } from "@cluster-os/std";
import type { Feature, ListedObject } from "../features/feature.ts";
import { frontDoorAgentRules } from "./front-door.ts";
import { JupyterHub, type JupyterHubStatus } from "./jupyter-hub.ts";
import { jupyterHubOperatorPolicy, notebookPolicies } from "./policies.ts";

export const jupyterFeature: Feature = {
  name: "jupyter",
  definitions: [JupyterHub],
  agentRules: frontDoorAgentRules,
  policies: [...notebookPolicies(), ...jupyterHubOperatorPolicy()],
  useOf,
};

/** Users and their files count through their own features. */
function useOf(object: ListedObject): string | undefined {
  const { metadata, status } = object as ListedObject & { readonly status?: JupyterHubStatus };
  const servers = status?.servers ?? 0;
  if (servers > 0) return quantity(servers, "notebook server");
  if ((metadata.generation ?? 1) > 1) return `the changed spec of ${JupyterHub.kind} ${metadata.name}`;
  return undefined;
}
