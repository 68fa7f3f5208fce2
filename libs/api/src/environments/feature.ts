import type { Feature } from "../features/feature.ts";
import { ENVIRONMENTS_CONFIG_MAP } from "./names.ts";
import { SoftwareEnvironment } from "./software-environment.ts";

export const environmentsFeature: Feature = {
  name: "environments",
  definitions: [SoftwareEnvironment],
  agentRules: () => ({
    cluster: [],
    namespaced: [
      {
        apiGroups: [""],
        resources: ["configmaps"],
        resourceNames: [ENVIRONMENTS_CONFIG_MAP],
        verbs: ["get", "list", "watch"],
      },
    ],
  }),
  policies: [],
  useOf: ({ metadata }) => `the software environment ${metadata.name}`,
};
