import {
  durationSeconds,
  MANAGED_BY,
  ROTATE_KEYS_ANNOTATION,
  SLURM_CLUSTER_API_VERSION,
  SLURM_CLUSTER_DEFAULTS,
  SLURM_CLUSTER_NAME,
  SlurmClusterSpecSchema,
} from "@cluster-os/api";
import { when, type KubeError } from "@cluster-os/kube";
import { again, DONE, type Outcome } from "@cluster-os/reconcile";
import {
  FIELD_MANAGER,
  leaseHolder,
  recordEvent,
  SLURM_CLUSTER,
  type Observed,
  type SlurmReconcilerOptions,
} from "./context.ts";
import { observeNodes } from "./observe-nodes.ts";
import { nodesWithStaleKey } from "./plan/keys.ts";
import { participatingNodes } from "./plan/node-info.ts";
import { reconcileConfig } from "./reconcile-config.ts";
import { reconcileController } from "./reconcile-controller.ts";
import { reconcileKeys } from "./reconcile-keys.ts";
import { reconcileRestEndpoints } from "./rest-endpoints.ts";
import { revocationsDigest } from "./revocations.ts";
import { updateStatus } from "./update-status.ts";
import { Vacancy } from "./vacancy.ts";

/** Where `kubectl apply` stores the last applied configuration. It warns about an object without this annotation. */
const LAST_APPLIED_ANNOTATION = "kubectl.kubernetes.io/last-applied-configuration";

/**
 * Observes the SlurmCluster and all nodes, plans, applies the plan and publishes the status. It is a singleton and ignores the
 * key.
 */
export class SlurmReconciler {
  readonly #options: SlurmReconcilerOptions;
  readonly #vacancy = new Vacancy();
  /** Nodes that lacked the newest key in the last reconcile pass. */
  #behind: readonly string[] = [];

  constructor(options: SlurmReconcilerOptions) {
    this.#options = options;
  }

  readonly reconcile = async (_key: string, signal: AbortSignal): Promise<Outcome> => {
    const options = this.#options;
    const { slurmClusters, leaseMonitor, clock, timeouts } = options;
    const cluster = slurmClusters.get(SLURM_CLUSTER_NAME);
    this.#vacancy.observe(cluster !== undefined, clock.now());
    if (!cluster) return this.#createDefault(signal);
    const parsed = SlurmClusterSpecSchema.safeParse(cluster.spec ?? {});
    const spec = parsed.data ?? SLURM_CLUSTER_DEFAULTS;
    const nodeInfos = observeNodes(options, spec);
    const observed: Observed = { cluster, spec, nodeInfos, nowMs: Math.floor(clock.wallTime()) };
    // The controller comes first, because job submission depends on it and any later call may hang on a struggling API server.
    const conflictMs = parsed.success
      ? await reconcileController(options, { ...observed, behind: this.#behind }, signal)
      : undefined;
    const config = await reconcileConfig(options, observed, signal);
    const ofMembers: Observed = {
      ...observed,
      nodeInfos: participatingNodes(nodeInfos, leaseHolder(options)),
    };
    const keys = parsed.success ? await this.#reconcileKeys(ofMembers, signal) : undefined;
    this.#behind = nodesWithStaleKey({ ...ofMembers, keys: keys?.keys, timeouts });
    await updateStatus(options, observed, { ...config, keys: keys?.keys, behind: this.#behind }, signal);
    if (parsed.success) await this.#reconcileRest(observed, signal);
    const delays = [keys?.requeueAfterMs, conflictMs, leaseMonitor.requeueAfterMs(clock.now())].filter(
      (ms) => ms !== undefined,
    );
    return delays.length === 0 ? DONE : again(Math.min(...delays));
  };

  /** Creates the default SlurmCluster, which runs SLURM on every node. An administrator can apply another spec over it. */
  async #createDefault(signal: AbortSignal): Promise<Outcome> {
    const { client, clock, logger } = this.#options;
    const waitMs = this.#vacancy.waitMs(clock.now());
    if (waitMs > 0) return again(waitMs);
    const type = { apiVersion: SLURM_CLUSTER_API_VERSION, kind: "SlurmCluster" } as const;
    const applied = JSON.stringify({ ...type, metadata: { name: SLURM_CLUSTER_NAME }, spec: {} });
    const object = {
      ...type,
      metadata: {
        name: SLURM_CLUSTER_NAME,
        labels: MANAGED_BY,
        annotations: { [LAST_APPLIED_ANNOTATION]: applied },
      },
      spec: {},
    };
    // Another writer was faster, or the cache has not seen our own object yet. Either way a watch event follows.
    const alreadyExists = ({ reason }: KubeError): boolean => reason === "AlreadyExists";
    await client.create(SLURM_CLUSTER, object, { signal }).catch(when(alreadyExists, undefined));
    logger.info("created the default SlurmCluster", {});
    return DONE;
  }

  async #reconcileKeys({ cluster, spec, nodeInfos, nowMs }: Observed, signal: AbortSignal) {
    const { client, revocations, rng, timeouts, logger } = this.#options;
    const rules = {
      auth: spec.auth,
      rotationSeconds: durationSeconds(spec.keys.rotationInterval) ?? Infinity,
      rotationRequest: cluster.metadata.annotations?.[ROTATE_KEYS_ANNOTATION] ?? "",
      revocations: revocationsDigest(revocations.list()),
    };
    const result = await reconcileKeys(client, { ...rules, nodeInfos, nowMs, timeouts }, rng, signal);
    if (result.done) {
      logger.info("updated the keys", { action: result.done.reason });
      recordEvent(this.#options, cluster, result.done.reason, result.done.note);
    }
    return result;
  }

  /** Points the REST API's Service at the Lease holder, or at no endpoint while the API is disabled. */
  async #reconcileRest({ spec, nodeInfos }: Observed, signal: AbortSignal): Promise<void> {
    const { client } = this.#options;
    const holder = leaseHolder(this.#options);
    const address = spec.rest.enabled ? nodeInfos.find(({ name }) => name === holder)?.address : undefined;
    await reconcileRestEndpoints(client, address, { fieldManager: FIELD_MANAGER, signal });
  }
}
