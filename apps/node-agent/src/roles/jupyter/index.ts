import { JUPYTER_PACKAGE_PATH, JUPYTER_RUN_DIRECTORY, JupyterNodeStatus } from "@cluster-os/api";
import { readFileIfExists } from "@cluster-os/std/drivers";
import type { NodeRole, RoleContext } from "../role.ts";
import type { Door } from "./door.ts";
import { jupyterHost } from "./drivers/host.ts";
import { JupyterRole } from "./role.ts";

const Package = JupyterNodeStatus.pick({ operatorImage: true }).required();

/** Resolves to undefined on a node without the package cluster-os-jupyter. */
export async function openJupyterRole(context: RoleContext, door: Door): Promise<NodeRole | undefined> {
  const file = await readFileIfExists(JUPYTER_PACKAGE_PATH);
  if (!file) return undefined;
  const { operatorImage } = Package.parse(JSON.parse(file.toString("utf8")));
  return new JupyterRole(context, jupyterHost(JUPYTER_RUN_DIRECTORY, context.timeouts), operatorImage, door);
}
