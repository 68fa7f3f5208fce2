import { isDeepStrictEqual } from "node:util";
import {
  ClusterGroup,
  ClusterUser,
  findCondition,
  MANAGED_BY,
  NAMESPACE,
  parseSecretJson,
  seededUserObject,
  USER_PASSWORDS_SECRET,
  USER_SEED_KEY,
  USER_SEED_SECRET,
  userNameOf,
  UserSeed,
  type ClusterGroupObject,
  type ClusterGroupStatus,
  type ClusterUserObject,
  type ClusterUserStatus,
} from "@cluster-os/api";
import {
  resourceOfDefinition,
  RESOURCES,
  when,
  type ConfigMap,
  type EventRecorder,
  type KubeClient,
  type Resource,
  type Secret,
} from "@cluster-os/kube";
import type { Logger } from "@cluster-os/std";
import type { SlurmUserChanges } from "./slurm-users.ts";

const CLUSTER_USERS = resourceOfDefinition<ClusterUserObject>(ClusterUser);
const CLUSTER_GROUPS = resourceOfDefinition<ClusterGroupObject>(ClusterGroup);

/** The cache is behind the API. Its next event starts another pass. */
const ignoreStale = when((error) => error.isConflict || error.isNotFound, undefined);

export interface UserWriterOptions {
  readonly client: KubeClient;
  readonly events: Pick<EventRecorder, "record">;
  readonly logger: Logger;
}

export function inNamespace(name: string): { readonly name: string; readonly namespace: string } {
  return { name, namespace: NAMESPACE };
}

/** The API calls of one pass. */
export class UserWriter {
  readonly #options: UserWriterOptions;
  readonly #call: { readonly signal: AbortSignal };

  constructor(options: UserWriterOptions, signal: AbortSignal) {
    this.#options = options;
    this.#call = { signal };
  }

  findSecret(name: string): Promise<Secret | undefined> {
    return this.#options.client.find(RESOURCES.secret, inNamespace(name), this.#call);
  }

  /** Sets the data of a Secret or a ConfigMap. Fails if it has changed since `live` was read. */
  async write(
    resource: Resource<Secret | ConfigMap>,
    name: string,
    live: Secret | ConfigMap | undefined,
    data: Readonly<Record<string, string>>,
  ): Promise<void> {
    const { client } = this.#options;
    const metadata = { ...inNamespace(name), labels: MANAGED_BY };
    if (!live)
      await client.create(resource, { apiVersion: "v1", kind: resource.kind, metadata, data }, this.#call);
    else if (!isDeepStrictEqual(live.data ?? {}, data))
      await client.replace(resource, { ...live, data }, this.#call);
  }

  /** Deletes the passwords of removed users, so that a user who is added again does not inherit one. */
  async dropPasswords(secret: Secret | undefined, removed: readonly string[]): Promise<void> {
    const passwords = Object.entries(secret?.data ?? {});
    if (!passwords.some(([name]) => removed.includes(name))) return;
    // The user may have been added again with a new password, which the cache does not show yet.
    const current = (await this.#options.client.list(CLUSTER_USERS, this.#call)).items
      .filter(({ status }) => status?.uid === undefined)
      .map(userNameOf);
    const kept = passwords.filter(([name]) => !removed.includes(name) || current.includes(name));
    await this.write(RESOURCES.secret, USER_PASSWORDS_SECRET, secret, Object.fromEntries(kept));
  }

  async writeStatus(user: ClusterUserObject, status: ClusterUserStatus): Promise<void> {
    const { client, events } = this.#options;
    if (isDeepStrictEqual(user.status, status)) return;
    const written = await client
      .replace(CLUSTER_USERS, { ...user, status }, { ...this.#call, subresource: "status" })
      .catch(ignoreStale);
    if (!written) return;
    if (status.uid !== undefined && status.uid !== user.status?.uid)
      events.record(user, {
        type: "Normal",
        reason: "UidAssigned",
        action: "Assign",
        note: `uid ${status.uid}`,
      });
    const [before, now] = [user.status, status].map((one) => findCondition(one?.conditions, "Ready"));
    if (
      now?.status === "False" &&
      now.reason !== before?.reason &&
      !["Pending", "Disabled"].includes(now.reason)
    )
      events.record(user, {
        type: "Warning",
        reason: now.reason,
        action: "Apply",
        note: now.message.slice(0, 1000),
      });
  }

  async writeGroupStatus(group: ClusterGroupObject, status: ClusterGroupStatus): Promise<void> {
    if (isDeepStrictEqual(group.status, status)) return;
    await this.#options.client
      .replace(CLUSTER_GROUPS, { ...group, status }, { ...this.#call, subresource: "status" })
      .catch(ignoreStale);
  }

  async changeUsers({ create, update, remove }: SlurmUserChanges): Promise<void> {
    const { client } = this.#options;
    for (const user of create) await client.create(CLUSTER_USERS, user, this.#call).catch(ignoreStale);
    for (const user of update) await client.replace(CLUSTER_USERS, user, this.#call).catch(ignoreStale);
    for (const { metadata } of remove) {
      const { name, resourceVersion = "" } = metadata;
      await client
        .delete(CLUSTER_USERS, { name }, { ...this.#call, preconditions: { resourceVersion } })
        .catch(ignoreStale);
    }
  }

  /** Creates the users of the config file, except for `known` names. The emptied Secret prevents a second seeding. */
  async seed(known: ReadonlySet<string>): Promise<void> {
    const { client, logger } = this.#options;
    const secret = await this.findSecret(USER_SEED_SECRET);
    if (secret?.data?.[USER_SEED_KEY] === undefined) return;
    const seed = parseSecretJson(UserSeed, secret.data[USER_SEED_KEY]);
    if (!seed) return logger.warn("cannot read the users of the config file", { secret: USER_SEED_SECRET });
    // In a fixed order, so that clusters created from the same file assign the same UIDs.
    const users = seed.filter(({ name }) => !known.has(name)).sort((a, b) => (a.name < b.name ? -1 : 1));
    const hashes = users.flatMap(({ name, passwordHash }) =>
      passwordHash === undefined ? [] : [[name, btoa(passwordHash)] as const],
    );
    if (hashes.length > 0) {
      const passwords = await this.findSecret(USER_PASSWORDS_SECRET);
      const data = { ...passwords?.data, ...Object.fromEntries(hashes) };
      await this.write(RESOURCES.secret, USER_PASSWORDS_SECRET, passwords, data);
    }
    for (const user of users)
      await client
        .create(CLUSTER_USERS, seededUserObject(user), this.#call)
        .catch(when((error) => error.isConflict, undefined));
    await this.write(RESOURCES.secret, USER_SEED_SECRET, secret, {});
    logger.info("created the users of the config file", { users: users.map(({ name }) => name) });
  }
}
