import { existsSync } from "node:fs";
import { STORAGE_AGENT_PATH } from "@cluster-os/api";
import type { NodeRole, RoleContext } from "../role.ts";
import { StorageFiles } from "./files.ts";
import { StorageRole } from "./role.ts";

/** Resolves to undefined on a node without the package cluster-os-storage. */
export function openStorageRole(context: RoleContext): Promise<NodeRole | undefined> {
  return Promise.resolve(
    existsSync(STORAGE_AGENT_PATH) ? new StorageRole(context, new StorageFiles()) : undefined,
  );
}
