/** Requests for objects that several commands make. */
import { randomUUID } from "node:crypto";
import { ClusterNode, NAMESPACE, type ClusterNodeObject, type ResourceDefinition } from "@cluster-os/api";
import type { KubeObject, ObjectName, Resource } from "@cluster-os/kube";
import { KubeError, when } from "@cluster-os/kube/error";
import { pathOf, resourceOfDefinition, RESOURCES } from "@cluster-os/kube/resource";
import { CommandError } from "@cluster-os/std";
import { tryApi, type ApiCall } from "./api-call.ts";
import type { Host } from "./hosts.ts";

/** Identifies the command that created an object. */
const REQUEST_ANNOTATION = "cluster-os.dev/request-id";

export interface ObjectQuery {
  readonly resource: ResourceDefinition;
  /** Without a name, the result is the list of all objects. */
  readonly name?: string;
  /** Defaults to the administrator's kubeconfig, which only servers have. */
  readonly kubeconfig?: string;
  /** Defaults to 4. */
  readonly timeoutSeconds?: number;
}

/** Reads a cluster-scoped object, without waiting for the API. Returns undefined if it or its CRD does not exist. */
export function readObject<T>(host: Host, query: ObjectQuery): Promise<T | undefined> {
  const { resource, name, kubeconfig, timeoutSeconds = 4 } = query;
  const what = `read ${resource.plural}`;
  const path = pathOf(resourceOfDefinition(resource), name === undefined ? {} : { name });
  return tryApi(host, { what, kubeconfig, timeoutSeconds }, (client) =>
    client.request<T>(what, { method: "GET", path }).catch(when(({ isNotFound }) => isNotFound, undefined)),
  );
}

/** Lists all ClusterNodes. Returns undefined while they cannot be read. */
export async function listClusterNodes(server: Host): Promise<readonly ClusterNodeObject[] | undefined> {
  const query = { resource: ClusterNode, timeoutSeconds: 30 };
  try {
    return (await readObject<{ readonly items: readonly ClusterNodeObject[] }>(server, query))?.items;
  } catch (error) {
    if (error instanceof CommandError) return undefined;
    throw error;
  }
}

/** Returns a call that creates an object. When it is repeated, it accepts the object that its earlier attempt created. */
export function creating<T extends KubeObject>(resource: Resource<T>, object: T): ApiCall<T> {
  const id = randomUUID();
  const { metadata } = object;
  const annotations = { ...metadata.annotations, [REQUEST_ANNOTATION]: id };
  return (client) =>
    client
      .create(resource, { ...object, metadata: { ...metadata, annotations } })
      .catch(async (error: unknown) => {
        if (!(error instanceof KubeError && error.isConflict)) throw error;
        const live = await client.find(resource, metadata);
        if (live?.metadata.annotations?.[REQUEST_ANNOTATION] !== id) throw error;
        return live;
      });
}

/** Returns a call that deletes an object if it exists. It does not wait for finalizers. */
export function deleting(resource: Resource<KubeObject>, object: ObjectName): ApiCall<void> {
  return (client) =>
    client
      .delete(resource, object, { propagationPolicy: "Background" })
      .catch(when(({ isNotFound }) => isNotFound, undefined));
}

/** Returns a call that sets an annotation of one of our ConfigMaps, or removes it with null. Its result is the line to print. */
export function annotating(name: string, key: string, value: string | null): ApiCall<string> {
  const patch = { metadata: { annotations: { [key]: value } } };
  return async (client) => {
    await client.patch(RESOURCES.configMap, { name, namespace: NAMESPACE }, patch);
    return `configmap/${name} annotated\n`;
  };
}
