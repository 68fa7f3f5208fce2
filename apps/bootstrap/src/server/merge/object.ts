import { MergeDecision } from "@cluster-os/admission";
import {
  ABANDONED_ANNOTATION,
  MANAGED_BY,
  MERGE_FROZEN_LABEL,
  MERGE_OBJECT,
  NAMESPACE,
} from "@cluster-os/api";
import { isFrozenBy, type StoredMergeState } from "@cluster-os/formation";
import { RESOURCES, when, type ConfigMap, type KubeClient } from "@cluster-os/kube";
import { createOnce } from "../kube.ts";

const NAME = { name: MERGE_OBJECT, namespace: NAMESPACE };

/** The ConfigMap that stores the merge decision. Every write is conditional on the resource version that was read. */
export class MergeStateObject {
  readonly #kube: KubeClient;
  #read: ConfigMap | undefined;

  constructor(kube: KubeClient) {
    this.#kube = kube;
  }

  /** Reads the merge state. Creates the object if it does not exist. */
  async read(): Promise<StoredMergeState> {
    let found = await this.#kube.find(RESOURCES.configMap, NAME);
    if (!found) {
      await createOnce(this.#kube, toObject(undefined, {}));
      found = await this.#kube.find(RESOURCES.configMap, NAME);
    }
    if (!found) throw new Error(`${MERGE_OBJECT} is missing although it was just created`);
    this.#read = found;
    return {
      decision: MergeDecision.safeParse(found.data).data,
      isAbandoned: found.metadata.annotations?.[ABANDONED_ANNOTATION] !== undefined,
    };
  }

  /**
   * Replaces the decision. Returns false if the object has changed since it was read. An administrator's request to abandon the cluster is
   * retained as long as the cluster yields.
   */
  async decide(decision: MergeDecision | undefined): Promise<boolean> {
    const read = this.#read;
    if (!read) throw new Error("the merge state must be read before a merge is decided");
    const { metadata, data } = toObject(decision, read.metadata);
    return this.#kube.replace(RESOURCES.configMap, { ...read, metadata, data: data ?? {} }).then(
      () => true,
      when((error) => error.isConflict, false),
    );
  }
}

function toObject(
  decision: MergeDecision | undefined,
  { labels = {}, annotations = {}, ...metadata }: Partial<ConfigMap["metadata"]>,
): ConfigMap {
  const { [MERGE_FROZEN_LABEL]: _label, ...others } = labels;
  const { [ABANDONED_ANNOTATION]: _request, ...otherAnnotations } = annotations;
  const isFrozen = isFrozenBy(decision);
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: {
      ...metadata,
      ...NAME,
      labels: { ...others, ...MANAGED_BY, ...(isFrozen && { [MERGE_FROZEN_LABEL]: "true" }) },
      annotations: isFrozen ? annotations : otherAnnotations,
    },
    data: { ...decision },
  };
}
