import { ingressFeature } from "../addons/ingress.ts";
import { environmentsFeature } from "../environments/feature.ts";
import { jupyterFeature } from "../jupyter/feature.ts";
import { mountsFeature } from "../mounts/spec.ts";
import { slurmFeature } from "../slurm/feature.ts";
import { storageFeature } from "../storage/feature.ts";
import { usersFeature } from "../users/feature.ts";
import type { AgentRules, Feature } from "./feature.ts";

export * from "../environments/index.ts";
export * from "../jupyter/index.ts";
export * from "../slurm/index.ts";
export * from "../storage/index.ts";
export * from "../users/index.ts";

/** Every feature. The CRDs, reference pages, RBAC rules, policies and the merge's check follow from this list. */
export const FEATURES: readonly Feature[] = [
  slurmFeature,
  usersFeature,
  storageFeature,
  jupyterFeature,
  environmentsFeature,
  ingressFeature,
  mountsFeature,
];

/** What all features allow the agent of a node. */
export function featureAgentRules(nodeName: string): AgentRules {
  const rules = FEATURES.map((feature) => feature.agentRules(nodeName));
  return {
    cluster: rules.flatMap(({ cluster }) => cluster),
    namespaced: rules.flatMap(({ namespaced }) => namespaced),
  };
}
