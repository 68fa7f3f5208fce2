/** A real API server with all objects that the Debian packages install, and identities to access it with. */
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  agentAccessObjects,
  AGENTS_GROUP,
  agentUser,
  baseObjects,
  clusterNodeObject,
  nodeLeaseObject,
  SERVERS_GROUP,
  serverUser,
} from "@cluster-os/api";
import { waitFor } from "@cluster-os/std/drivers";
import { execa } from "execa";
import { renderManifests } from "../deb/chart.ts";
import { findHyperkube, startApiServer, type ApiServer, type KubectlResult } from "./api-server.ts";

/** Identities for kubectl to impersonate: a server's bootstrap, and a node's node-agent. */
export const asServer = { user: serverUser("n-server"), groups: [SERVERS_GROUP] };
export const asAgent = (node: string) => ({ user: agentUser(node), groups: [AGENTS_GROUP] });

/** Throws kubectl's error output if it failed. */
export function requireKubectlSuccess({ isDone, stderr }: KubectlResult): void {
  if (!isDone) throw new Error(`kubectl: ${stderr}`);
}

/**
 * Starts an API server with the CRDs and RBAC objects that bootstrap installs, and the chart's objects. Returns `missing` if the
 * Kubernetes binary is not built. The objects of `nodes` are created as a server's bootstrap, as during node admission, which
 * checks that its permissions are sufficient.
 */
export async function startCluster(
  nodes: readonly string[] = [],
): Promise<ApiServer | { readonly missing: string }> {
  const found = await findHyperkube();
  if ("missing" in found) return found;
  const api = await startApiServer(found.path);
  try {
    const { objects } = await renderManifests({ version: "0.0.0", image: "registry.local/operators:test" });
    requireKubectlSuccess(
      await api.kubectl(["apply", "--server-side", "-f", "-"], { input: [...baseObjects(), ...objects] }),
    );
    await waitFor(
      async () => (await api.kubectl(["get", "clusternodes,slurmclusters,clusterconfigurations"])).isDone,
      {
        what: "the custom resources",
        timeoutMs: 30_000,
      },
    );
    for (const node of nodes) {
      for (const input of [clusterNodeObject(node), nodeLeaseObject(node), ...agentAccessObjects(node)])
        requireKubectlSuccess(await api.kubectl(["create", "-f", "-"], { ...asServer, input }));
    }
    return api;
  } catch (error) {
    await api[Symbol.asyncDispose]();
    throw error;
  }
}

/** The connection settings for a libs/kube client. */
export interface UserConnection {
  readonly server: string;
  readonly ca: string;
  readonly credentials: { readonly cert: string; readonly key: string };
}

/** Returns a connection with a client certificate for `user` in `group`. By default the user is not an administrator. */
export async function connectAs(
  api: ApiServer,
  user: string,
  group: string = "testers",
): Promise<UserConnection> {
  const directory = await mkdtemp(join(tmpdir(), "named-user-"));
  try {
    const key = join(directory, "key.pem");
    const request = ["req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"];
    const { stdout } = await execa("openssl", [
      ...request,
      "-keyout",
      key,
      "-subj",
      `/O=${group}/CN=${user}`,
    ]);
    const cert = await api.signClient(stdout, 3600);
    return { server: api.url, ca: api.caPem, credentials: { cert, key: await readFile(key, "utf8") } };
  } finally {
    await rm(directory, { recursive: true });
  }
}

export {
  /** @deprecated Use `requireKubectlSuccess`. */
  requireKubectlSuccess as done,
};
