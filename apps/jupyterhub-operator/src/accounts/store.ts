/** The accounts in the Kubernetes API. Nothing is cached, so all replicas return the same result. */
import {
  ClusterNode,
  ClusterUser,
  isEnabledUser,
  MANAGED_BY,
  NAMESPACE,
  USER_PASSWORDS_SECRET,
  userNameOf,
  type ClusterNodeObject,
  type ClusterUserObject,
  type SecretData,
} from "@cluster-os/api";
import { resourceOfDefinition, RESOURCES, when, type KubeClient, type Secret } from "@cluster-os/kube";
import type { Timeouts } from "@cluster-os/std";
import { Rejection } from "./rejection.ts";

const USERS = resourceOfDefinition<ClusterUserObject>(ClusterUser);
const NODES = resourceOfDefinition<ClusterNodeObject>(ClusterNode);
const CALL_TIMEOUT_MS = 10_000;
const MAX_CONFLICTS = 10;

export class AccountStore {
  readonly #client: KubeClient;
  readonly #call: { readonly timeoutMs: number };

  constructor(client: KubeClient) {
    this.#client = client;
    this.#call = { timeoutMs: client.timeouts.ms(CALL_TIMEOUT_MS) };
  }

  get timeouts(): Timeouts {
    return this.#client.timeouts;
  }

  async users(): Promise<readonly ClusterUserObject[]> {
    return (await this.#client.list(USERS, this.#call)).items;
  }

  async enabledUser(name: string): Promise<ClusterUserObject | undefined> {
    return (await this.users()).find((user) => userNameOf(user) === name && isEnabledUser(user));
  }

  /** The API server cannot keep addresses unique. A disabled user counts too, or disabling one would open another's account. */
  async userWithEmail(email: string): Promise<ClusterUserObject> {
    const [user, other] = (await this.users()).filter(({ spec }) => spec?.email === email);
    if (other)
      throw new Rejection(409, "Several users have your address. Ask an administrator to correct that.");
    if (user && isEnabledUser(user)) return user;
    throw new Rejection(
      404,
      `This cluster has no enabled user with the address ${email}. Ask an administrator to add you.`,
    );
  }

  async createUser(user: ClusterUserObject): Promise<void> {
    await this.#client.create(USERS, user, this.#call);
  }

  /** Fails if the user has changed since it was read. */
  async setSshKeys({ metadata }: ClusterUserObject, sshKeys: readonly string[]): Promise<void> {
    const patch = { metadata: { resourceVersion: metadata.resourceVersion }, spec: { sshKeys } };
    const write = this.#client.patch(USERS, metadata, patch, this.#call);
    if (!(await write.catch(when(({ isConflict }) => isConflict, undefined))))
      throw new Rejection(409, "Your account was changed at the same time. Try again.");
  }

  async nodes(): Promise<readonly ClusterNodeObject[]> {
    return (await this.#client.list(NODES, this.#call)).items;
  }

  secret(name: string): Promise<Secret | undefined> {
    return this.#client.find(RESOURCES.secret, { name, namespace: NAMESPACE }, this.#call);
  }

  /**
   * Compare-and-swap of a Secret's data. `change` gets undefined if the Secret does not exist, returns undefined to
   * leave it as it is, and is called again if another writer was faster. Resolves with whether it wrote.
   */
  async update(
    name: string,
    change: (data: SecretData | undefined) => SecretData | undefined,
  ): Promise<boolean> {
    for (let conflicts = 0; conflicts < MAX_CONFLICTS; conflicts++) {
      const live = await this.secret(name);
      const data = change(live && (live.data ?? {}));
      if (data === undefined) return false;
      const metadata = { name, namespace: NAMESPACE, labels: MANAGED_BY };
      const write = live
        ? this.#client.replace(RESOURCES.secret, { ...live, data }, this.#call)
        : this.#client.create(
            RESOURCES.secret,
            { apiVersion: "v1", kind: "Secret", metadata, data },
            this.#call,
          );
      if (await write.catch(when(({ isConflict }) => isConflict, undefined))) return true;
    }
    throw new Rejection(503, "The accounts are being changed by someone else. Try again.");
  }

  async passwordHash(name: string): Promise<string | undefined> {
    const value = new Map(Object.entries((await this.secret(USER_PASSWORDS_SECRET))?.data ?? {})).get(name);
    return value && Buffer.from(value, "base64").toString("utf8");
  }

  async setPasswordHash(name: string, hash: string): Promise<void> {
    await this.update(USER_PASSWORDS_SECRET, (data) => ({ ...data, [name]: btoa(hash) }));
  }
}
