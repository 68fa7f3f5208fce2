import {
  ClusterUser,
  JupyterHub,
  JUPYTERHUB_NAME,
  MANAGED_BY,
  NAMESPACE,
  SLURM_CLUSTER_NAME,
  SlurmCluster,
  USER_PASSWORDS_SECRET,
  userNameOf,
  type ClusterUserObject,
  type JupyterHubObject,
  type SecretData,
} from "@cluster-os/api";
import { readObject } from "../../api-objects.ts";
import type { Context } from "../../command.ts";
import { captureKubectl, createObject, outputOf, waitForServer } from "../../kubectl.ts";
import type { Machine } from "../../machines.ts";
import { findSite } from "../../site.ts";
import { waitForApi } from "../../wait-for-api.ts";

const USERS = `${ClusterUser.plural}.${ClusterUser.group}`;

/** The users in the Kubernetes API, through kubectl on a server. */
export class UserApi {
  readonly #server: Machine;
  readonly #context: Context;

  constructor(server: Machine, context: Context) {
    this.#server = server;
    this.#context = context;
  }

  static async open(context: Context): Promise<UserApi> {
    return new UserApi(await waitForServer((await findSite(context)).machines, context), context);
  }

  async list(): Promise<readonly ClusterUserObject[]> {
    const text = await this.#kubectl("list the users", ["get", USERS, "--output=json"]);
    return (JSON.parse(text) as { readonly items: readonly ClusterUserObject[] }).items;
  }

  /** If several objects claim the login name, returns the one that has the account. */
  async find(name: string): Promise<ClusterUserObject | undefined> {
    const users = (await this.list()).filter((user) => userNameOf(user) === name);
    return users.find(({ status }) => status?.uid !== undefined) ?? users[0];
  }

  async create(user: ClusterUserObject): Promise<void> {
    const result = await createObject(this.#server, this.#context, USERS, user);
    outputOf(`add ${userNameOf(user)}`, result, this.#context.program);
  }

  async setDisabled(user: ClusterUserObject, isDisabled: boolean): Promise<void> {
    const patch = JSON.stringify({ spec: { disabled: isDisabled || null } });
    const args = ["patch", USERS, user.metadata.name, "--type=merge", `--patch=${patch}`];
    await this.#kubectl(`change ${userNameOf(user)}`, args);
  }

  async remove(user: ClusterUserObject): Promise<void> {
    await this.#kubectl(`remove ${userNameOf(user)}`, [
      "delete",
      USERS,
      user.metadata.name,
      "--ignore-not-found",
    ]);
  }

  async isInSlurmCluster(name: string): Promise<boolean> {
    const names = await this.#kubectl("read the SlurmCluster", [
      ...["get", `${SlurmCluster.plural}.${SlurmCluster.group}`, SLURM_CLUSTER_NAME],
      ...["--ignore-not-found", "--output=jsonpath={.spec.users[*].name}"],
    ]);
    return names.split(/\s+/).includes(name);
  }

  /** Undefined if the cluster has none. */
  jupyterHub(): Promise<JupyterHubObject | undefined> {
    const query = { resource: JupyterHub, name: JUPYTERHUB_NAME, timeoutSeconds: 30 };
    return waitForApi(this.#context, () => readObject<JupyterHubObject>(this.#server, query));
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

  /**
   * Writes the data that `change` returns, unless that is undefined. It travels on standard input, because any user can
   * read a process's arguments.
   */
  async updateSecret(
    what: string,
    name: string,
    change: (data: SecretData) => SecretData | undefined,
  ): Promise<void> {
    const secret = ["secret", name, `--namespace=${NAMESPACE}`];
    const metadata = { name, namespace: NAMESPACE, labels: MANAGED_BY };
    const text = await this.#kubectl(what, ["get", ...secret, "--ignore-not-found", "--output=json"]);
    const live = text.trim() === "" ? undefined : (JSON.parse(text) as { readonly data?: SecretData });
    const data = change(live?.data ?? {});
    if (data === undefined) return;
    const object = { apiVersion: "v1", kind: "Secret", metadata, ...live, data };
    const result = await captureKubectl(
      this.#server,
      this.#context,
      [live ? "replace" : "create", "--filename=-"],
      object,
    );
    // Another writer was faster, or an attempt without a response was applied.
    if (/\((Conflict|AlreadyExists)\)/.test(result.stderr)) return this.updateSecret(what, name, change);
    outputOf(what, result, this.#context.program);
  }

  async #kubectl(what: string, args: readonly string[]): Promise<string> {
    return outputOf(what, await captureKubectl(this.#server, this.#context, args), this.#context.program);
  }
}
