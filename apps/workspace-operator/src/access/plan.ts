/** Decides what the users who have a kubeconfig may do. `cluster-os kubeconfig` creates their ServiceAccounts. */
import {
  isEnabledUser,
  MANAGED_BY,
  POD_SECURITY_LABEL,
  USER_ACCESS_LABEL,
  USER_IDENTITIES_NAMESPACE,
  userNameOf,
  userNamespace,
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
}

/** Namespaces are never changed or deleted: they hold the users' data, and an administrator's edits stand. */
export function planAccess({ users, serviceAccounts, namespaces, bindings }: AccessObserved): AccessPlan {
  const enabled = new Map(users.filter(isEnabledUser).map((user) => [user.metadata.uid, user]));
  const revoked: KubeObject[] = [];
  const desired: AnyObject[] = [];
  for (const account of serviceAccounts) {
    const user = enabled.get(account.metadata.ownerReferences?.[0]?.uid);
    if (user) desired.push(...accessOf(user, account.metadata.name, namespaces));
    else revoked.push(account);
  }
  return { remove: [...without(bindings, desired), ...revoked], create: without(desired, bindings) };
}

/** A namespace is granted only after it was observed with this user's label, so an unrelated one is never handed out. */
function accessOf(user: ClusterUserObject, account: string, namespaces: readonly KubeObject[]): AnyObject[] {
  if (user.spec?.admin === true) return [binding(account, "cluster-admin")];
  const name = userNamespace(userNameOf(user));
  const existing = namespaces.find(({ metadata }) => metadata.name === name)?.metadata;
  if (!existing) {
    const labels = {
      ...labelsOf(account),
      [POD_SECURITY_LABEL]: "baseline",
      "pod-security.kubernetes.io/warn": "baseline",
    };
    return [{ apiVersion: "v1", kind: "Namespace", metadata: { name, labels } }];
  }
  const isUsable =
    existing.labels?.[USER_ACCESS_LABEL] === account && existing.deletionTimestamp === undefined;
  // With the role `admin`, users could pass their rights to a ServiceAccount that outlives a revocation.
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
