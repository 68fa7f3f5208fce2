import {
  MANAGED_BY,
  NAMESPACE,
  readStorageSecret,
  STORAGE_STATE_SECRET,
  storageNodeSecretName,
  StorageRecovery,
  storageRecoverySecretName,
  storageSecretData,
  WORKSPACE_OPERATOR_NAME,
  type ClusterNodeObject,
  type StorageNodeSpec,
} from "@cluster-os/api";
import { RESOURCES, when, type KubeClient, type Secret } from "@cluster-os/kube";
import type { Clock, Instant } from "@cluster-os/std";
import { PlacementState } from "@cluster-os/storage";

/** The nodes' Secrets are not watched. They are applied again this often, in case one was edited. */
const REAPPLY_MS = 300_000;

type Owners = (nodeName: string) => ClusterNodeObject | undefined;

export interface StoredState {
  readonly secret: Secret | undefined;
  readonly state: PlacementState | undefined;
}

/** The Secrets of the shared file system: the operator's state, each node's desired state, and recovery requests. */
export class StorageSecrets {
  readonly #client: KubeClient;
  readonly #clock: Clock;
  readonly #owners: Owners;
  readonly #applied = new Map<string, { readonly json: string; readonly at: Instant }>();
  readonly #requested = new Set<string>();

  constructor(client: KubeClient, clock: Clock, owners: Owners) {
    this.#client = client;
    this.#clock = clock;
    this.#owners = owners;
  }

  /** Reads from the API, not from a cache. A state that cannot be read is never replaced. */
  async readState(signal: AbortSignal): Promise<StoredState> {
    const secret = await this.#find(STORAGE_STATE_SECRET, signal);
    const state = readStorageSecret(secret, PlacementState);
    if (secret && !state)
      throw new Error(
        `Secret ${NAMESPACE}/${STORAGE_STATE_SECRET} is damaged or from a newer version; if it is damaged, delete it, and it is rebuilt from the monitors`,
      );
    return { secret, state };
  }

  /** Fails with a conflict if the Secret has changed since it was read. It has no owner, so it is never collected. */
  async writeState({ secret }: StoredState, state: PlacementState, signal: AbortSignal): Promise<void> {
    const data = storageSecretData(PlacementState.parse(state));
    if (secret) await this.#client.replace(RESOURCES.secret, { ...secret, data }, { signal });
    else await this.#client.create(RESOURCES.secret, { ...secretOf(STORAGE_STATE_SECRET), data }, { signal });
  }

  /** Writes the Secrets that changed, and deletes those of nodes that no longer get one. */
  async applyNodeSpecs(specs: readonly StorageNodeSpec[], signal: AbortSignal): Promise<void> {
    for (const spec of specs) {
      const { name } = spec.node;
      const owner = this.#owners(name);
      if (!owner) continue;
      const secret = { ...secretOf(storageNodeSecretName(name), owner), data: storageSecretData(spec) };
      const json = JSON.stringify(secret);
      const last = this.#applied.get(name);
      if (last?.json === json && this.#clock.now() - last.at < REAPPLY_MS) continue;
      await this.#client.apply(RESOURCES.secret, secret, {
        fieldManager: WORKSPACE_OPERATOR_NAME,
        force: true,
        signal,
      });
      this.#applied.set(name, { json, at: this.#clock.now() });
    }
    const wanted = new Set(specs.map(({ node }) => node.name));
    for (const name of [...this.#applied.keys()].filter((name) => !wanted.has(name))) {
      await this.#delete(storageNodeSecretName(name), signal);
      this.#applied.delete(name);
    }
  }

  /** The responses to the open recovery requests. */
  async readRecoveries(signal: AbortSignal): Promise<ReadonlyMap<string, StorageRecovery>> {
    const recoveries = new Map<string, StorageRecovery>();
    for (const name of this.#requested) {
      const secret = await this.#find(storageRecoverySecretName(name), signal);
      if (!secret) this.#requested.delete(name);
      const recovery = readStorageSecret(secret, StorageRecovery);
      if (recovery) recoveries.set(name, recovery);
    }
    return recoveries;
  }

  /** Requests recovery data from exactly these nodes, by creating an empty Secret that each may fill. */
  async requestRecovery(nodeNames: readonly string[], signal: AbortSignal): Promise<void> {
    for (const name of nodeNames.filter((name) => !this.#requested.has(name))) {
      const secret = secretOf(storageRecoverySecretName(name), this.#owners(name));
      await this.#client
        .create(RESOURCES.secret, secret, { signal })
        .catch(when(({ isConflict }) => isConflict, undefined));
      this.#requested.add(name);
    }
    for (const name of [...this.#requested].filter((name) => !nodeNames.includes(name))) {
      await this.#delete(storageRecoverySecretName(name), signal);
      this.#requested.delete(name);
    }
  }

  #find(name: string, signal: AbortSignal): Promise<Secret | undefined> {
    return this.#client.find(RESOURCES.secret, { name, namespace: NAMESPACE }, { signal });
  }

  #delete(name: string, signal: AbortSignal): Promise<void> {
    return this.#client
      .delete(RESOURCES.secret, { name, namespace: NAMESPACE }, { signal })
      .catch(when(({ isNotFound }) => isNotFound, undefined));
  }
}

function secretOf(name: string, owner?: ClusterNodeObject): Secret {
  const uid = owner?.metadata.uid;
  const ownerReferences =
    owner && uid !== undefined
      ? [{ apiVersion: owner.apiVersion, kind: owner.kind, name: owner.metadata.name, uid }]
      : undefined;
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name, namespace: NAMESPACE, labels: MANAGED_BY, ...(ownerReferences && { ownerReferences }) },
    type: "Opaque",
  };
}
