import {
  ClusterUser,
  JupyterHub,
  JUPYTERHUB_NAME,
  MANAGED_BY,
  NAMESPACE,
  parseUidLedger,
  SLURM_CLUSTER_NAME,
  SlurmCluster,
  UID_LEDGER_CONFIG_MAP,
  UID_LEDGER_KEY,
  USER_PASSWORDS_SECRET,
  userNameOf,
  type ClusterUserObject,
  type JupyterHubObject,
  type SecretData,
  type SlurmClusterSpec,
  type UidLedger,
} from "@cluster-os/api";
import type { KubeObject } from "@cluster-os/kube";
import { unlessConflict } from "@cluster-os/kube/error";
import { resourceOfDefinition, RESOURCES } from "@cluster-os/kube/resource";
import { callApi, type ApiCall } from "../../cluster/api-call.ts";
import { creating, deleting, readObject } from "../../cluster/api-objects.ts";
import type { Context } from "../../cluster/context.ts";
import type { Host } from "../../cluster/hosts.ts";
import { waitForServer } from "../../cluster/kubectl.ts";
import { findSite } from "../../cluster/site.ts";
import { waitForApi } from "../../cluster/wait-for-api.ts";

const USERS = resourceOfDefinition<ClusterUserObject>(ClusterUser);
const SLURM_CLUSTERS = resourceOfDefinition<KubeObject & { readonly spec?: Partial<SlurmClusterSpec> }>(
  SlurmCluster,
);

/** The users in the Kubernetes API. */
export class UserApi {
  readonly #server: Host;
  readonly #context: Context;

  constructor(server: Host, context: Context) {
    this.#server = server;
    this.#context = context;
  }

  static async open(context: Context): Promise<UserApi> {
    return new UserApi(await waitForServer((await findSite(context)).hosts, context), context);
  }

  async list(): Promise<readonly ClusterUserObject[]> {
    return (await this.#call("list the users", (client) => client.list(USERS))).items;
  }

  /** If several objects claim the login name, returns the one that has the account. */
  async find(name: string): Promise<ClusterUserObject | undefined> {
    const users = (await this.list()).filter((user) => userNameOf(user) === name);
    return users.find(({ status }) => status?.uid !== undefined) ?? users[0];
  }

  async create(user: ClusterUserObject): Promise<void> {
    await this.#call(`add ${userNameOf(user)}`, creating(USERS, user));
  }

  async setDisabled(user: ClusterUserObject, isDisabled: boolean): Promise<void> {
    const patch = { spec: { disabled: isDisabled || null } };
    await this.#call(`change ${userNameOf(user)}`, (client) => client.patch(USERS, user.metadata, patch));
  }

  async setEmail(user: ClusterUserObject, email: string): Promise<void> {
    const patch = { spec: { email } };
    await this.#call(`change ${userNameOf(user)}`, (client) => client.patch(USERS, user.metadata, patch));
  }

  remove(user: ClusterUserObject): Promise<void> {
    return this.#call(`remove ${userNameOf(user)}`, deleting(USERS, user.metadata));
  }

  async isInSlurmCluster(name: string): Promise<boolean> {
    const cluster = await this.#call("read the SlurmCluster", (client) =>
      client.find(SLURM_CLUSTERS, { name: SLURM_CLUSTER_NAME }),
    );
    return cluster?.spec?.users?.some((user) => user.name === name) ?? false;
  }

  /** Undefined if the cluster has none. */
  jupyterHub(): Promise<JupyterHubObject | undefined> {
    const query = { resource: JupyterHub, name: JUPYTERHUB_NAME, timeoutSeconds: 30 };
    return waitForApi(this.#context, () => readObject<JupyterHubObject>(this.#server, query));
  }

  async ledger(): Promise<UidLedger> {
    const found = await this.#call("read the names in use", (client) =>
      client.find(RESOURCES.configMap, { name: UID_LEDGER_CONFIG_MAP, namespace: NAMESPACE }),
    );
    return parseUidLedger(found?.data?.[UID_LEDGER_KEY] ?? "");
  }

  async readSecret(name: string): Promise<SecretData> {
    const found = await this.#call(`read the Secret ${name}`, (client) =>
      client.find(RESOURCES.secret, { name, namespace: NAMESPACE }),
    );
    return found?.data ?? {};
  }

  /** Sets or deletes a password hash. */
  setPassword(name: string, hash: string | undefined): Promise<void> {
    return this.updateSecret(`change the password of ${name}`, USER_PASSWORDS_SECRET, (data) => {
      const hashes = new Map(Object.entries(data));
      if (hash !== undefined) hashes.set(name, btoa(hash));
      else if (!hashes.delete(name)) return undefined;
      return Object.fromEntries(hashes);
    });
  }

  /** Writes the data that `change` returns, unless that is undefined. */
  async updateSecret(
    what: string,
    name: string,
    change: (data: SecretData) => SecretData | undefined,
  ): Promise<void> {
    const metadata = { name, namespace: NAMESPACE, labels: MANAGED_BY };
    const live = await this.#call(what, (client) => client.find(RESOURCES.secret, metadata));
    const data = change(live?.data ?? {});
    if (data === undefined) return;
    const object = { apiVersion: "v1", kind: "Secret", metadata, ...live, data };
    const written = await this.#call(what, (client) =>
      unlessConflict(
        live ? client.replace(RESOURCES.secret, object) : client.create(RESOURCES.secret, object),
      ),
    );
    if (written === undefined) await this.updateSecret(what, name, change);
  }

  #call<T>(what: string, call: ApiCall<T>): Promise<T> {
    return callApi(this.#server, this.#context, what, call);
  }
}
