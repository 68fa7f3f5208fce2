import {
  USER_ACCESS_LABEL,
  USER_DISABLED_ANNOTATION,
  USER_IDENTITIES_NAMESPACE,
  USER_UID_ANNOTATION,
} from "@cluster-os/api";
import { feed, resourceOf, RESOURCES, when, type KubeClient } from "@cluster-os/kube";
import { again } from "@cluster-os/reconcile";
import type { WorkspaceContext } from "../context.ts";
import { planAccess, planLocks, type AccessObserved } from "./plan.ts";

const RESYNC_MS = 300_000;

export function addAccessController(context: WorkspaceContext): void {
  const { client, clusterUsers, userNamespaces: namespaces, watch, addController } = context;
  const selection = { labelSelector: USER_ACCESS_LABEL };
  const accounts = watch(RESOURCES.serviceAccount, {
    selection: { ...selection, namespace: USER_IDENTITIES_NAMESPACE },
  });
  const bindings = [RESOURCES.roleBinding, RESOURCES.clusterRoleBinding].map((resource) =>
    watch(resource, { selection }),
  );
  const controller = addController("user-access", async (_, signal) => {
    const observed = {
      users: clusterUsers.store.list(),
      serviceAccounts: accounts.store.list(),
      namespaces: namespaces.store.list(),
      bindings: bindings.flatMap(({ store }) => store.list()),
    };
    await execute(client, observed, signal);
    return again(RESYNC_MS);
  });
  const map = (): readonly string[] => ["access"];
  feed(clusterUsers, controller, { map });
  for (const informer of [accounts, namespaces, ...bindings]) feed(informer, controller, { map });
}

/** One user's failure does not hold up another's revocation. */
async function execute(client: KubeClient, observed: AccessObserved, signal: AbortSignal): Promise<void> {
  const { remove, create, annotate } = planAccess(observed);
  const setAnnotation = (name: string, key: string, value: string | null): Promise<unknown> =>
    client
      .patch(RESOURCES.namespace, { name }, { metadata: { annotations: { [key]: value } } }, { signal })
      .catch(when((error) => error.isNotFound, undefined));
  const calls = [
    ...remove.map((object) =>
      client
        .delete(resourceOf(object), object.metadata, {
          signal,
          preconditions: { uid: object.metadata.uid ?? "" },
        })
        .catch(when((error) => error.isNotFound || error.isConflict, undefined)),
    ),
    ...create.map((object) =>
      client
        .create(resourceOf(object), object, { signal })
        .catch(when((error) => error.isConflict, undefined)),
    ),
    ...annotate.map(({ name, uid }) => setAnnotation(name, USER_UID_ANNOTATION, uid)),
    ...planLocks(observed).map(({ name, isLocked }) =>
      setAnnotation(name, USER_DISABLED_ANNOTATION, isLocked ? "true" : null),
    ),
  ];
  await Promise.allSettled(calls);
  await Promise.all(calls);
}
