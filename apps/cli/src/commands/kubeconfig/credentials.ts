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
import { CommandError } from "../../command.ts";
import { captureKubectl, outputOf } from "../../kubectl.ts";
import { UserApi } from "../user/api.ts";
import { requireUser } from "../user/subcommands.ts";
import type { Server } from "./server.ts";

const IDENTITIES = `--namespace=${USER_IDENTITIES_NAMESPACE}`;

export interface Token {
  readonly token: string;
  readonly expirationTimestamp: string;
}

function findUser({ machine, context }: Server, name: string): Promise<ClusterUserObject> {
  return requireUser(new UserApi(machine, context), name, context);
}

/** Waits for the account of a user who was just added. */
export function requireEnabledUser(server: Server, name: string): Promise<ClusterUserObject> {
  const refusal = (reason: string, command: string): CommandError =>
    new CommandError(`cannot issue a kubeconfig: ${name} ${reason}`, {
      hint: `${server.context.program} user ${command}`,
    });
  const noAccount = refusal("has no account", "list");
  return server.until(async () => {
    const user = await findUser(server, name);
    if (user.spec?.disabled === true) throw refusal("is disabled", `enable ${name}`);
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
  if (namespace !== undefined) await refuseForeignNamespace(server, namespace, name);
  await installPodDefaults(server);
  const metadata = { name: USER_IDENTITIES_NAMESPACE, labels: MANAGED_BY };
  await createIfMissing(server, { apiVersion: "v1", kind: "Namespace", metadata });
  const question = [
    ...["auth", "can-i", "create", "pods", `--as=system:serviceaccount:${USER_IDENTITIES_NAMESPACE}:${name}`],
    namespace === undefined ? "--all-namespaces" : `--namespace=${namespace}`,
  ];
  await server.until(
    async () => {
      // Never an update, which would pass a removed namesake's tokens to this user. The operator deletes such an account.
      await createIfMissing(server, userServiceAccount(user));
      return (await captureKubectl(server.machine, server.context, question)).exitCode === 0;
    },
    new CommandError(`cannot issue a kubeconfig: ${WORKSPACE_OPERATOR_NAME} has not granted the access`, {
      log: `${server.context.program} kubectl logs -n ${NAMESPACE} deployment/${WORKSPACE_OPERATOR_NAME} --all-pods`,
      hint: "upgrade the package cluster-os on all servers, if they differ",
    }),
  );
  const request = ["create", "token", name, IDENTITIES, `--duration=${seconds}s`, "--output=json"];
  return (JSON.parse(await server.kubectl("issue a token", request)) as { readonly status: Token }).status;
}

export async function revokeTokens(server: Server, name: string): Promise<void> {
  await findUser(server, name);
  const account = `serviceaccount/${userServiceAccountName(name)}`;
  await server.kubectl(`revoke the kubeconfigs of ${name}`, [
    "delete",
    account,
    IDENTITIES,
    "--ignore-not-found",
  ]);
}

async function refuseForeignNamespace(server: Server, name: string, account: string): Promise<void> {
  const found = await server.json<PlainObject>("read the namespace", [
    "get",
    "namespace",
    name,
    "--ignore-not-found",
  ]);
  if (found && found.metadata.labels?.[USER_ACCESS_LABEL] !== account)
    throw new CommandError(`cannot issue a kubeconfig: the namespace ${name} was not created for this user`, {
      hint: "move its contents to another namespace and delete it",
    });
}

async function installPodDefaults({ machine, context }: Server): Promise<void> {
  const apply = ["apply", "--server-side", "--force-conflicts", "--validate=false", "--filename=-"];
  const result = await captureKubectl(machine, context, apply, {
    apiVersion: "v1",
    kind: "List",
    items: userPodDefaults(),
  });
  if (/no matches for kind|\(NotFound\)/.test(result.stderr))
    context.stderr.write(
      "warning: until Kubernetes is upgraded, pods in users' namespaces must set their own securityContext; see docs/guides/kubernetes.md\n",
    );
  else outputOf("install the defaults for users' pods", result, context.program);
}

async function createIfMissing({ machine, context }: Server, object: PlainObject): Promise<void> {
  const result = await captureKubectl(
    machine,
    context,
    ["create", "--validate=false", "--filename=-"],
    object,
  );
  if (!result.stderr.includes("(AlreadyExists)"))
    outputOf(`create the ${object.kind} ${object.metadata.name}`, result, context.program);
}
