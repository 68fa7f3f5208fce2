/** A user's identity in Kubernetes is a ServiceAccount, because deleting it revokes its tokens. */
import { createHash } from "node:crypto";
import type { PlainObject } from "../objects/kubernetes-object.ts";
import { MANAGED_BY } from "../objects/names.ts";
import { clusterUserObject, userNameOf, type ClusterUserObject } from "./cluster-user.ts";

/** Holds the ServiceAccounts. In their own namespaces, users could issue themselves tokens. */
export const USER_IDENTITIES_NAMESPACE = "cluster-os-users";
/** Marks a user's ServiceAccount, namespace and role binding. Its value is the ServiceAccount's name. */
export const USER_ACCESS_LABEL = "cluster-os.dev/user";
/** Annotation of a user's namespace: the UID and GID with which its pods must run. Users cannot edit their namespace object. */
export const USER_UID_ANNOTATION = "cluster-os.dev/uid";
export const USER_NAMESPACE_PREFIX = "user-";
export const POD_SECURITY_LABEL = "pod-security.kubernetes.io/enforce";

export function userServiceAccountName(loginName: string): string {
  return clusterUserObject(loginName, {}).metadata.name;
}

/** A namespace cannot have a dot, and user-ada-lovelace belongs to ada-lovelace, so ada.lovelace gets user--ada-lovelace. */
export function userNamespace(loginName: string): string {
  if (!loginName.includes("."))
    return `${USER_NAMESPACE_PREFIX}${userServiceAccountName(loginName).replace(".", "-")}`;
  const name = `${USER_NAMESPACE_PREFIX}-${loginName.replaceAll(/[._]/g, "-")}`;
  const isAmbiguous = /[_-]|\.\./.test(loginName);
  return isAmbiguous ? `${name}--${createHash("sha256").update(loginName).digest("hex").slice(0, 10)}` : name;
}

/** It names the ClusterUser's UID, so a later user of the same name does not inherit it. */
export function userServiceAccount(user: ClusterUserObject): PlainObject {
  const { apiVersion, kind, metadata } = user;
  const name = userServiceAccountName(userNameOf(user));
  return {
    apiVersion: "v1",
    kind: "ServiceAccount",
    metadata: {
      name,
      namespace: USER_IDENTITIES_NAMESPACE,
      labels: { ...MANAGED_BY, [USER_ACCESS_LABEL]: name },
      ownerReferences: [{ apiVersion, kind, name: metadata.name, uid: metadata.uid ?? "" }],
    },
  };
}

/** "true" on the namespace of a disabled or removed user. workspace-operator writes it. */
export const USER_DISABLED_ANNOTATION = "cluster-os.dev/user-disabled";
