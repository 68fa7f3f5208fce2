import { hash } from "bcryptjs";
import {
  encodeSecretJson,
  MANAGED_BY,
  NAMESPACE,
  normalizeSshKeys,
  PASSWORD_COST,
  USER_SEED_KEY,
  USER_SEED_SECRET,
  type UserSeed,
} from "@cluster-os/api";
import type { ConfigUser } from "@cluster-os/config";
import { RESOURCES, when, type KubeClient } from "@cluster-os/kube";
import { describeError, type Logger } from "@cluster-os/std";

export interface UserSeederOptions {
  readonly kube: Pick<KubeClient, "find" | "create">;
  readonly users: readonly ConfigUser[];
  readonly logger: Logger;
}

/** Hands the `users` of the config file to workspace-operator. The Secret stays, so that this happens once per cluster. */
export class UserSeeder {
  readonly #options: UserSeederOptions;
  #hashing: Promise<void> | undefined;
  #seed: UserSeed | undefined;
  #isDone: boolean;
  #lastError: string | undefined;

  constructor(options: UserSeederOptions) {
    this.#options = options;
    this.#isDone = options.users.length === 0;
  }

  /** Never throws: a failure must not delay the pass in which the leader renews its Lease. */
  async round(): Promise<void> {
    if (this.#isDone) return;
    try {
      this.#isDone = await this.#step();
    } catch (cause) {
      const error = describeError(cause);
      if (error !== this.#lastError)
        this.#options.logger.warn("could not seed the users; retrying", { error });
      this.#lastError = error;
    }
  }

  async #step(): Promise<boolean> {
    const { kube, users, logger } = this.#options;
    const metadata = { name: USER_SEED_SECRET, namespace: NAMESPACE, labels: MANAGED_BY };
    if (await kube.find(RESOURCES.secret, metadata)) return true;
    // Hashing can take longer than the Lease lasts, so it runs in the background and a later pass creates the Secret.
    this.#hashing ??= this.#hash().catch((cause: unknown) =>
      logger.error("could not hash the passwords of the config file", { error: describeError(cause) }),
    );
    if (this.#seed === undefined) return false;
    const data = { [USER_SEED_KEY]: encodeSecretJson(this.#seed) };
    await kube
      .create(RESOURCES.secret, { apiVersion: "v1", kind: "Secret", metadata, data })
      .catch(when((error) => error.isConflict, undefined));
    logger.info("seeded the users of the config file", { users: users.map(({ name }) => name) });
    return true;
  }

  async #hash(): Promise<void> {
    const seed: UserSeed = [];
    for (const user of this.#options.users) seed.push(await seedOf(user));
    this.#seed = seed;
  }
}

async function seedOf({ password, sshKeys, ...user }: ConfigUser): Promise<UserSeed[number]> {
  return {
    ...user,
    ...(sshKeys && { sshKeys: normalizeSshKeys(sshKeys) }),
    ...(password !== undefined && { passwordHash: await hash(password, PASSWORD_COST) }),
  };
}
