import { existsSync } from "node:fs";
import { ENVIRONMENT_AGENT_PATH } from "@cluster-os/api";
import type { NodeRole, RoleContext } from "../role.ts";
import { EnvironmentFiles } from "./files.ts";
import { EnvironmentsRole } from "./role.ts";

/** Resolves to undefined on a node without the package cluster-os-environments. */
export function openEnvironmentsRole(context: RoleContext): Promise<NodeRole | undefined> {
  return Promise.resolve(
    existsSync(ENVIRONMENT_AGENT_PATH) ? new EnvironmentsRole(context, new EnvironmentFiles()) : undefined,
  );
}
