import {
  JUPYTER_CONSOLE_PATH,
  JUPYTER_PACKAGE_PATH,
  JupyterConsole,
  JupyterHub,
  JUPYTERHUB_NAME,
  type JupyterHubObject,
} from "@cluster-os/api";
import { readObject } from "./api-objects.ts";
import type { Host } from "./hosts.ts";
import { readFrom } from "./read.ts";

/** Whether the package cluster-os-jupyter is installed. */
export async function hasJupyter(host: Host): Promise<boolean> {
  return (await readFrom(host, ["ls", "-d", JUPYTER_PACKAGE_PATH]))?.trim() === JUPYTER_PACKAGE_PATH;
}

/** Reads what the node's console shows. Returns undefined without a JupyterHub, and for any user but root. */
export async function readConsole(host: Host): Promise<JupyterConsole | undefined> {
  const text = await readFrom(host, ["cat", JUPYTER_CONSOLE_PATH]);
  try {
    return JupyterConsole.parse(JSON.parse(text ?? ""));
  } catch {
    return undefined;
  }
}

/** Also returns undefined if the API cannot be read, as on a worker. */
export function readJupyterHub(host: Host): Promise<JupyterHubObject | undefined> {
  const query = { resource: JupyterHub, name: JUPYTERHUB_NAME };
  return readObject<JupyterHubObject>(host, query).catch(() => undefined);
}
