import type { CallOptions, KubeClient } from "../client/client.ts";
import { when } from "../client/error.ts";
import { keyOf, type KubeObject, type OwnerReference } from "../object.ts";
import type { Resource } from "../resource.ts";

/** Adds a finalizer. Fails with a conflict if the object has changed since it was read, so the caller must reread it. */
export async function addFinalizer<T extends KubeObject>(
  client: KubeClient,
  resource: Resource<T>,
  object: T,
  finalizer: string,
  options?: CallOptions,
): Promise<T> {
  const { finalizers = [], resourceVersion } = object.metadata;
  if (finalizers.includes(finalizer)) return object;
  const metadata = { resourceVersion, finalizers: [...finalizers, finalizer] };
  return client.patch(resource, object.metadata, { metadata }, options);
}

/** Removes a finalizer, so that a pending deletion can proceed. Succeeds if the object no longer exists. */
export async function removeFinalizer<T extends KubeObject>(
  client: KubeClient,
  resource: Resource<T>,
  object: T,
  finalizer: string,
  options?: CallOptions,
): Promise<void> {
  const { finalizers = [], resourceVersion } = object.metadata;
  if (!finalizers.includes(finalizer)) return;
  const metadata = { resourceVersion, finalizers: finalizers.filter((other) => other !== finalizer) };
  await client
    .patch(resource, object.metadata, { metadata }, options)
    .catch(when<unknown>((error) => error.isNotFound, undefined));
}

/**
 * Returns the controller reference that makes `dependent` get garbage-collected with `owner`. Throws for an owner in another
 * namespace: Kubernetes looks only in the dependent's namespace, would find no owner, and would delete the dependent.
 */
export function ownerReference(
  owner: KubeObject,
  dependent: Pick<KubeObject["metadata"], "namespace" | "name">,
): OwnerReference {
  const { apiVersion, kind, metadata } = owner;
  const { name, namespace, uid } = metadata;
  if (uid === undefined)
    throw new RangeError(`${kind} ${keyOf(metadata)} was not read from the API: it has no uid`);
  if (namespace !== undefined && namespace !== dependent.namespace)
    throw new RangeError(
      `${kind} ${keyOf(metadata)} cannot own ${keyOf(dependent)}: an owner is of the same namespace, or of none`,
    );
  return { apiVersion, kind, name, uid, controller: true, blockOwnerDeletion: true };
}

/** Returns whether `owner` controls `object`. It compares UIDs, so an earlier object of the same name does not match. */
export function isControlledBy(object: KubeObject, owner: KubeObject): boolean {
  const controller = object.metadata.ownerReferences?.find((reference) => reference.controller);
  return controller !== undefined && controller.uid === owner.metadata.uid;
}
