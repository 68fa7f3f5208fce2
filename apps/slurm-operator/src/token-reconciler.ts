import { isDeepStrictEqual } from "node:util";
import {
  NAMESPACE,
  readSlurmKeys,
  SLURM_CLUSTER_NAME,
  SlurmClusterSpecSchema,
  slurmKeysName,
  SlurmToken,
  slurmTokenSecretObject,
  type ClusterNodeObject,
  type ClusterUserObject,
  type SlurmClusterObject,
  type SlurmTokenObject,
  type SlurmTokenStatus,
} from "@cluster-os/api";
import {
  KubeError,
  resourceOfDefinition,
  RESOURCES,
  type KubeClient,
  type Resource,
  type Secret,
  type Store,
} from "@cluster-os/kube";
import { again, DONE, type Outcome } from "@cluster-os/reconcile";
import { signToken } from "@cluster-os/slurm";
import type { Clock, Logger } from "@cluster-os/std";
import { issuingStatus, planToken, type TokenObserved, type TokenPlan } from "./plan/token.ts";

export const SLURM_TOKEN: Resource<SlurmTokenObject> = resourceOfDefinition<SlurmTokenObject>(SlurmToken);
const FIELD_MANAGER = "cluster-os-slurm-operator";
/** The resync interval in milliseconds, which repairs a Secret that was changed or deleted. */
const RESYNC_MS = 600_000;
/** The API server's status for an attempt to change a Secret's type. */
const INVALID = 422;

export interface TokenReconcilerOptions {
  readonly client: KubeClient;
  readonly tokens: Pick<Store<SlurmTokenObject>, "get">;
  readonly slurmClusters: Pick<Store<SlurmClusterObject>, "get">;
  readonly clusterNodes: Pick<Store<ClusterNodeObject>, "get">;
  readonly clusterUsers: Pick<Store<ClusterUserObject>, "list">;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Reconciles the Secret of each SlurmToken. It never reads these Secrets: the same claims and key yield the same token, so
 * applying it again is a no-op if the Secret is correct.
 */
export class TokenReconciler {
  readonly #options: TokenReconcilerOptions;

  constructor(options: TokenReconcilerOptions) {
    this.#options = options;
  }

  /** `key` is NAMESPACE/NAME. */
  readonly reconcile = async (key: string, signal: AbortSignal): Promise<Outcome> => {
    const { client, tokens, slurmClusters, clusterUsers, clock } = this.#options;
    const cached = tokens.get(key);
    // The cache can lack the status of the previous pass, and the token would then be replaced with another one.
    const token = cached && (await client.find(SLURM_TOKEN, cached.metadata, { signal }));
    // Garbage collection deletes the Secret together with its SlurmToken.
    if (!token || token.metadata.deletionTimestamp !== undefined) return DONE;
    const cluster = slurmClusters.get(SLURM_CLUSTER_NAME);
    const keys = await this.#keys(signal);
    const observed: TokenObserved = {
      spec: token.spec,
      generation: token.metadata.generation ?? 0,
      before: token.status,
      cluster: cluster && SlurmClusterSpecSchema.safeParse(cluster.spec ?? {}).data,
      clusterUsers: clusterUsers.list(),
      keyGeneration: keys?.current.generation,
      loadedKeyGeneration: this.#loadedKeyGeneration(cluster),
      nowMs: Math.floor(clock.wallTime()),
    };
    const plan = planToken(observed);
    const { claims } = plan;
    if (claims !== undefined && claims !== "nothing" && token.status?.user === undefined)
      await this.#updateStatus(token, issuingStatus(observed, claims), signal);
    const problem = await this.#writeSecret(token, claims, keys?.jwt, signal);
    const { status } = problem === undefined ? plan : planToken({ ...observed, problem });
    await this.#updateStatus(token, status, signal);
    return again(Math.min(plan.requeueAfterMs ?? Infinity, RESYNC_MS));
  };

  #loadedKeyGeneration(cluster: SlurmClusterObject | undefined): number | undefined {
    const node = cluster?.status?.activeController?.node;
    const { controller } = (node !== undefined && this.#options.clusterNodes.get(node)?.status?.slurm) || {};
    return controller?.running === true ? controller.tokenKeyGeneration : undefined;
  }

  async #keys(signal: AbortSignal) {
    const ref = { name: slurmKeysName(SLURM_CLUSTER_NAME), namespace: NAMESPACE };
    return readSlurmKeys(await this.#options.client.find<Secret>(RESOURCES.secret, ref, { signal }));
  }

  /** Writes the token, or removes an existing one for "nothing". Returns the API server's message if it rejects the write. */
  async #writeSecret(
    { metadata, status: before }: SlurmTokenObject,
    claims: TokenPlan["claims"],
    key: Uint8Array | undefined,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    if (claims === undefined || (claims === "nothing" && before?.user === undefined)) return undefined;
    const { name, namespace = "default", uid = "" } = metadata;
    const credentials =
      claims === "nothing" || !key ? undefined : { user: claims.user, token: signToken(claims, key) };
    const object = slurmTokenSecretObject({ name, namespace, uid }, credentials);
    const options = { fieldManager: FIELD_MANAGER, force: true, signal };
    try {
      await this.#options.client.apply(RESOURCES.secret, object, options);
      return undefined;
    } catch (error) {
      if (!(error instanceof KubeError) || !(error.isForbidden || error.status === INVALID)) throw error;
      return error.message;
    }
  }

  async #updateStatus(
    { apiVersion, kind, metadata, status: before }: SlurmTokenObject,
    status: SlurmTokenStatus,
    signal: AbortSignal,
  ): Promise<void> {
    if (isDeepStrictEqual(before, status)) return;
    const { client, logger } = this.#options;
    const { name, namespace = "default", uid } = metadata;
    const object = {
      apiVersion,
      kind,
      metadata: { name, namespace, ...(uid !== undefined && { uid }) },
      status,
    };
    const options = { fieldManager: FIELD_MANAGER, force: true, subresource: "status", signal };
    await client.apply(SLURM_TOKEN, object, options);
    const [ready] = status.conditions ?? [];
    logger.info("reconciled a token", {
      namespace,
      name,
      user: status.user ?? "",
      reason: ready?.reason ?? "",
    });
  }
}
