import {
  isEnabledUser,
  JUPYTERHUB_OPERATOR_NAME,
  JUPYTERHUB_USERS_CONFIG_MAP,
  JUPYTERHUB_USERS_LABEL,
  MANAGED_BY,
  NAMESPACE,
  type ClusterUserObject,
} from "@cluster-os/api";
import { feed, RESOURCES, type ConfigMap } from "@cluster-os/kube";
import { again } from "@cluster-os/reconcile";
import type { JupyterContext } from "./context.ts";

const REAPPLY_MS = 300_000;

const uidOf = (user: ClusterUserObject): number | undefined =>
  isEnabledUser(user) ? user.status?.uid : undefined;

const gidsOf = ({ status }: ClusterUserObject): string =>
  (status?.groups ?? []).map(({ gid }) => gid).join(" ");

/** The parameter of the admission policy cluster-os-notebook-users. */
export function uidConfigMap(users: readonly ClusterUserObject[]): ConfigMap {
  const uids = users.flatMap((user) => uidOf(user) ?? []).sort((left, right) => left - right);
  const groups = users
    .filter((user) => isEnabledUser(user) && gidsOf(user) !== "")
    .map((user) => [`groups.${String(uidOf(user))}`, gidsOf(user)] as const);
  const labels = { ...MANAGED_BY, [JUPYTERHUB_USERS_LABEL]: "true" };
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: JUPYTERHUB_USERS_CONFIG_MAP, namespace: NAMESPACE, labels },
    data: { uids: uids.join(" "), ...Object.fromEntries(groups) },
  };
}

export function addUidController({ addController, client, clusterUsers }: JupyterContext): void {
  const controller = addController("notebook-uids", async (_key, signal) => {
    const options = { fieldManager: JUPYTERHUB_OPERATOR_NAME, force: true, signal };
    await client.apply(RESOURCES.configMap, uidConfigMap(clusterUsers.store.list()), options);
    return again(REAPPLY_MS);
  });
  controller.enqueue(JUPYTERHUB_USERS_CONFIG_MAP);
  feed(clusterUsers, controller, {
    map: () => [JUPYTERHUB_USERS_CONFIG_MAP],
    when: (change) =>
      change.kind !== "updated" ||
      uidOf(change.object) !== uidOf(change.previous) ||
      gidsOf(change.object) !== gidsOf(change.previous),
  });
}
