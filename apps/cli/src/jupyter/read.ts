import {
  JUPYTER_CONSOLE_PATH,
  JUPYTER_PACKAGE_PATH,
  JupyterConsole,
  JupyterHub,
  JUPYTERHUB_NAME,
  type JupyterHubObject,
} from "@cluster-os/api";
import { readObject } from "../api-objects.ts";
import { readFrom } from "../doctor/read.ts";
import type { Machine } from "../machines.ts";

/** Whether the package cluster-os-jupyter is installed. */
export async function hasJupyter(machine: Machine): Promise<boolean> {
  return (await readFrom(machine, ["ls", "-d", JUPYTER_PACKAGE_PATH]))?.trim() === JUPYTER_PACKAGE_PATH;
}

/** Reads what the node's console shows. Returns undefined without a JupyterHub, and for any user but root. */
export async function readConsole(machine: Machine): Promise<JupyterConsole | undefined> {
  const text = await readFrom(machine, ["cat", JUPYTER_CONSOLE_PATH]);
  try {
    return JupyterConsole.parse(JSON.parse(text ?? ""));
  } catch {
    return undefined;
  }
}

/** Also returns undefined if the API cannot be read, as on a worker. */
export function readJupyterHub(machine: Machine): Promise<JupyterHubObject | undefined> {
  const query = { resource: JupyterHub, name: JUPYTERHUB_NAME };
  return readObject<JupyterHubObject>(machine, query).catch(() => undefined);
}
