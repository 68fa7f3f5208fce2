/** Decides what the users who have a kubeconfig may do. `cluster-os kubeconfig` creates their ServiceAccounts. */
import {
  isEnabledUser,
  MANAGED_BY,
  POD_SECURITY_LABEL,
  USER_ACCESS_LABEL,
  USER_DISABLED_ANNOTATION,
  USER_IDENTITIES_NAMESPACE,
  USER_UID_ANNOTATION,
  userNameOf,
  userNamespace,
  userServiceAccountName,
  type ClusterUserObject,
} from "@cluster-os/api";
import { keyOf, type AnyObject, type KubeObject } from "@cluster-os/kube";

const RBAC = "rbac.authorization.k8s.io";

/** Apart from the users, only the objects with {@link USER_ACCESS_LABEL}. */
export interface AccessObserved {
  readonly users: readonly ClusterUserObject[];
  readonly serviceAccounts: readonly KubeObject[];
  readonly namespaces: readonly KubeObject[];
  /** RoleBindings and ClusterRoleBindings. */
  readonly bindings: readonly KubeObject[];
}

export interface AccessPlan {
  readonly remove: readonly KubeObject[];
  readonly create: readonly AnyObject[];
  /** Namespaces that lack their owner's UID. */
  readonly annotate: readonly { readonly name: string; readonly uid: string }[];
}

/** Namespaces are never deleted, because they hold the users' data. An administrator's edits stay, except to the UID. */
export function planAccess({ users, serviceAccounts, namespaces, bindings }: AccessObserved): AccessPlan {
  const enabled = new Map(users.filter(isEnabledUser).map((user) => [user.metadata.uid, user]));
  const revoked: KubeObject[] = [];
  const desired: AnyObject[] = [];
  for (const account of serviceAccounts) {
    const user = enabled.get(account.metadata.ownerReferences?.[0]?.uid);
    if (user) desired.push(...accessOf(user, account.metadata.name, namespaces));
    else revoked.push(account);
  }
  return {
    remove: [...without(bindings, desired), ...revoked],
    create: without(desired, bindings),
    annotate: missingUids(users, namespaces),
  };
}

/** The namespaces whose lock must change. Without it, a disabled user's CronJobs would keep starting Jobs. */
export function planLocks({
  users,
  namespaces,
}: AccessObserved): readonly { readonly name: string; readonly isLocked: boolean }[] {
  const enabled = new Set(
    users.filter(isEnabledUser).map((user) => userServiceAccountName(userNameOf(user))),
  );
  return namespaces.flatMap(({ metadata: { name, labels, annotations } }) => {
    const isLocked = !enabled.has(labels?.[USER_ACCESS_LABEL] ?? "");
    return isLocked === (annotations?.[USER_DISABLED_ANNOTATION] === "true") ? [] : [{ name, isLocked }];
  });
}

/** Includes users without a kubeconfig, because their Deployments still create pods. */
function missingUids(
  users: readonly ClusterUserObject[],
  namespaces: readonly KubeObject[],
): AccessPlan["annotate"] {
  const uids = new Map<string | undefined, string>();
  for (const user of users)
    if (user.status?.uid !== undefined)
      uids.set(userServiceAccountName(userNameOf(user)), String(user.status.uid));
  return namespaces.flatMap(({ metadata: { name, labels, annotations } }) => {
    const uid = uids.get(labels?.[USER_ACCESS_LABEL]);
    return uid === undefined || uid === annotations?.[USER_UID_ANNOTATION] ? [] : [{ name, uid }];
  });
}

/** A namespace is granted only after it was observed with this user's label, so an unrelated one is never handed out. */
function accessOf(user: ClusterUserObject, account: string, namespaces: readonly KubeObject[]): AnyObject[] {
  if (user.spec?.admin === true) return [binding(account, "cluster-admin")];
  const name = userNamespace(userNameOf(user));
  const existing = namespaces.find(({ metadata }) => metadata.name === name)?.metadata;
  const uid = String(user.status?.uid);
  if (!existing) {
    const labels = {
      ...labelsOf(account),
      [POD_SECURITY_LABEL]: "baseline",
      "pod-security.kubernetes.io/warn": "baseline",
    };
    const annotations = { [USER_UID_ANNOTATION]: uid };
    return [{ apiVersion: "v1", kind: "Namespace", metadata: { name, labels, annotations } }];
  }
  const isUsable =
    existing.labels?.[USER_ACCESS_LABEL] === account &&
    existing.deletionTimestamp === undefined &&
    // The UID of an earlier user of this name must be replaced first.
    (existing.annotations?.[USER_UID_ANNOTATION] ?? uid) === uid;
  // With the role `admin`, users could pass their permissions to a ServiceAccount that outlives a revocation.
  return isUsable ? [binding(account, "edit", name)] : [];
}

function binding(account: string, role: string, namespace?: string): AnyObject {
  return {
    apiVersion: `${RBAC}/v1`,
    kind: namespace === undefined ? "ClusterRoleBinding" : "RoleBinding",
    metadata: {
      name: `cluster-os:user:${account}`,
      ...(namespace !== undefined && { namespace }),
      labels: labelsOf(account),
    },
    roleRef: { apiGroup: RBAC, kind: "ClusterRole", name: role },
    subjects: [{ kind: "ServiceAccount", name: account, namespace: USER_IDENTITIES_NAMESPACE }],
  };
}

function labelsOf(account: string): Record<string, string> {
  return { ...MANAGED_BY, [USER_ACCESS_LABEL]: account };
}

function without<T extends KubeObject>(objects: readonly T[], others: readonly KubeObject[]): T[] {
  const keys = new Set(others.map(({ metadata }) => keyOf(metadata)));
  return objects.filter(({ metadata }) => !keys.has(keyOf(metadata)));
}
