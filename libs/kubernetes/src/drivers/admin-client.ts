import { Readable } from "node:stream";
import {
  KubeClient,
  parseKubeconfig,
  queryOf,
  resourceOf,
  type HttpTransport,
  type KubeObject,
} from "@cluster-os/kube";
import { KubernetesError } from "../errors.ts";
import { PATHS } from "../settings.ts";
import type { Host } from "./host/host.ts";
import { timeoutsOf } from "./host/timeouts.ts";

const TIMEOUT_MS = 10_000;

export interface AdminAccess {
  readonly url: string;
  readonly ca: string;
  readonly client: { readonly certificate: string; readonly key: string };
}

/** Reads the administrator's kubeconfig. */
export async function readAdminAccess(host: Host): Promise<AdminAccess> {
  const path = PATHS.adminKubeconfig;
  const text = await host.readFile(path);
  if (text === undefined) throw new KubernetesError(`${path} does not exist: this node is not a server`);
  const { server, ca, credentials } = await parseKubeconfig(text, path);
  if (ca === undefined || credentials === undefined || !("cert" in credentials))
    throw new KubernetesError(`${path} lacks a certificate; copy the file from another server`);
  return { url: server, ca, client: { certificate: credentials.cert, key: credentials.key } };
}

/**
 * Opens the API as the administrator. The client keeps working after the kubeconfig is deleted. Its requests go through `host`,
 * each on its own connection, so it cannot watch and needs no disposal.
 */
export async function openAdminClient(host: Host): Promise<KubeClient> {
  const { url, ca, client } = await readAdminAccess(host);
  const transport: HttpTransport = {
    server: url,
    close: () => {},
    open: async ({ method, path, query, body, contentType = "application/json" }, signal) => {
      const content = body === undefined ? {} : { contentType, body: JSON.stringify(body) };
      const request = { method, url: `${url}${path}${queryOf(query)}`, ca, client, timeoutMs: TIMEOUT_MS };
      const response = await host.request({ ...request, ...content }, signal);
      const head = { statusCode: response.status, headers: { "content-type": "application/json" } };
      return Object.assign(Readable.from([Buffer.from(response.body)]), head);
    },
  };
  return new KubeClient({ server: url }, { transport, timeoutMs: timeoutsOf(host).ms(TIMEOUT_MS) });
}

/** Applies a rendered object with server-side apply. */
export async function applyObject(api: KubeClient, rendered: object, signal: AbortSignal): Promise<void> {
  const object = rendered as KubeObject;
  await api.apply(resourceOf(object), object, { fieldManager: "cluster-os-bootstrap", force: true, signal });
}
