import {
  isEnabledUser,
  MANAGED_BY,
  NAMESPACE,
  USER_ACCESS_LABEL,
  USER_IDENTITIES_NAMESPACE,
  userNameOf,
  userPodDefaults,
  userServiceAccount,
  userServiceAccountName,
  WORKSPACE_OPERATOR_NAME,
  type ClusterUserObject,
  type PlainObject,
} from "@cluster-os/api";
import type { Resource } from "@cluster-os/kube";
import { when, unlessConflict } from "@cluster-os/kube/error";
import { pathOf, resourceOf, RESOURCES } from "@cluster-os/kube/resource";
import { CommandError } from "@cluster-os/std";
import { deleting } from "../../cluster/api-objects.ts";
import type { Server } from "../../cluster/server.ts";
import { UserApi } from "../user/api.ts";
import { requireUser } from "../user/subcommands.ts";

const ADMISSION = { group: "admissionregistration.k8s.io", version: "v1beta1", namespaced: false };
const MUTATING_POLICIES: readonly Resource[] = [
  { ...ADMISSION, kind: "MutatingAdmissionPolicy", plural: "mutatingadmissionpolicies" },
  { ...ADMISSION, kind: "MutatingAdmissionPolicyBinding", plural: "mutatingadmissionpolicybindings" },
];

export interface Token {
  readonly token: string;
  readonly expirationTimestamp: string;
}

function findUser({ host, context }: Server, name: string): Promise<ClusterUserObject> {
  return requireUser(new UserApi(host, context), name, context);
}

/** Waits for the account of a user who was just added. */
export function requireEnabledUser(server: Server, name: string): Promise<ClusterUserObject> {
  const rejection = (reason: string, command: string): CommandError =>
    new CommandError(`cannot issue a kubeconfig: ${name} ${reason}`, {
      hint: `${server.context.program} user ${command}`,
    });
  const noAccount = rejection("has no account", "list");
  return server.until(async () => {
    const user = await findUser(server, name);
    if (user.spec?.disabled === true) throw rejection("is disabled", `enable ${name}`);
    if (user.status && !isEnabledUser(user)) throw noAccount;
    return user.status && user;
  }, noAccount);
}

/** Returns once workspace-operator has granted `namespace`, or the whole cluster if that is undefined. */
export async function issueToken(
  server: Server,
  user: ClusterUserObject,
  namespace: string | undefined,
  seconds: number,
): Promise<Token> {
  const name = userServiceAccountName(userNameOf(user));
  if (namespace !== undefined) await rejectForeignNamespace(server, namespace, name);
  await installPodDefaults(server);
  const metadata = { name: USER_IDENTITIES_NAMESPACE, labels: MANAGED_BY };
  await createIfMissing(server, { apiVersion: "v1", kind: "Namespace", metadata });
  await server.until(
    async () => {
      // Never an update, which would pass a removed namesake's tokens to this user. The operator deletes such an account.
      await createIfMissing(server, userServiceAccount(user));
      return mayCreatePods(server, name, namespace);
    },
    new CommandError(`cannot issue a kubeconfig: ${WORKSPACE_OPERATOR_NAME} has not granted the access`, {
      log: `${server.context.program} kubectl logs -n ${NAMESPACE} deployment/${WORKSPACE_OPERATOR_NAME} --all-pods`,
      hint: "upgrade the package cluster-os on all servers, if they differ",
    }),
  );
  const path = pathOf(RESOURCES.serviceAccount, { name, namespace: USER_IDENTITIES_NAMESPACE }, "token");
  const body = {
    apiVersion: "authentication.k8s.io/v1",
    kind: "TokenRequest",
    spec: { expirationSeconds: seconds },
  };
  return post<Token>(server, "issue a token", path, body);
}

async function mayCreatePods(
  server: Server,
  account: string,
  namespace: string | undefined,
): Promise<boolean> {
  const apiVersion = "authorization.k8s.io/v1";
  const spec = {
    user: `system:serviceaccount:${USER_IDENTITIES_NAMESPACE}:${account}`,
    groups: [
      "system:authenticated",
      "system:serviceaccounts",
      `system:serviceaccounts:${USER_IDENTITIES_NAMESPACE}`,
    ],
    resourceAttributes: { verb: "create", resource: "pods", namespace },
  };
  const review = { apiVersion, kind: "SubjectAccessReview", spec };
  const path = `/apis/${apiVersion}/subjectaccessreviews`;
  return (await post<{ readonly allowed: boolean }>(server, "check the access", path, review)).allowed;
}

/** Sends an object that the API does not store, and returns the status that the API fills in. */
async function post<T>(server: Server, what: string, path: string, body: object): Promise<T> {
  const call = { method: "POST", path, body } as const;
  return (await server.call(what, (client) => client.request<{ readonly status: T }>(what, call))).status;
}

export async function revokeTokens(server: Server, name: string): Promise<void> {
  await findUser(server, name);
  const account = { name: userServiceAccountName(name), namespace: USER_IDENTITIES_NAMESPACE };
  await server.call(`revoke the kubeconfigs of ${name}`, deleting(RESOURCES.serviceAccount, account));
}

async function rejectForeignNamespace(server: Server, name: string, account: string): Promise<void> {
  const found = await server.call("read the namespace", (client) =>
    client.find(RESOURCES.namespace, { name }),
  );
  if (found && found.metadata.labels?.[USER_ACCESS_LABEL] !== account)
    throw new CommandError(`cannot issue a kubeconfig: the namespace ${name} was not created for this user`, {
      hint: "move its contents to another namespace and delete it",
    });
}

async function installPodDefaults(server: Server): Promise<void> {
  // Released versions applied these objects with kubectl. Under another manager's name, obsolete fields would stay.
  const options = { fieldManager: "kubectl", force: true };
  for (const object of userPodDefaults()) {
    const applied = await server.call("install the defaults for users' pods", (client) =>
      client
        .apply(resourceOf(object, MUTATING_POLICIES), object, options)
        .catch(when(({ isNotFound }) => isNotFound, undefined)),
    );
    if (applied === undefined)
      return server.context.stderr.write(
        "warning: until Kubernetes is upgraded, pods in users' namespaces must set their own securityContext; see docs/guides/kubernetes.md\n",
      );
  }
}

async function createIfMissing(server: Server, object: PlainObject): Promise<void> {
  await server.call(`create the ${object.kind} ${object.metadata.name}`, (client) =>
    unlessConflict(client.create(resourceOf(object), object)),
  );
}
