import { MergerDecision } from "@cluster-os/admission";
import {
  GIVEN_UP_ANNOTATION,
  MANAGED_BY,
  MERGER_FROZEN_LABEL,
  MERGER_OBJECT,
  NAMESPACE,
} from "@cluster-os/api";
import { RESOURCES, when, type ConfigMap, type KubeClient } from "@cluster-os/kube";
import { createOnce } from "../kube.ts";

const NAME = { name: MERGER_OBJECT, namespace: NAMESPACE };

/** What this cluster decided about another one, as etcd has it. */
export interface StoredMerger {
  readonly decision: MergerDecision | undefined;
  /** Whether a person gives this cluster up with all that is in it. */
  readonly isGivenUp: boolean;
}

/** The object in the API that holds it: one decision at a time, each written at the version that the one before was read at. */
export class MergerObject {
  readonly #kube: KubeClient;
  #read: ConfigMap | undefined;

  constructor(kube: KubeClient) {
    this.#kube = kube;
  }

  /** As it is now; made if there is none. */
  async read(): Promise<StoredMerger> {
    let found = await this.#kube.find(RESOURCES.configMap, NAME);
    if (!found) {
      await createOnce(this.#kube, toObject(undefined, {}));
      found = await this.#kube.find(RESOURCES.configMap, NAME);
    }
    if (!found) throw new Error(`${MERGER_OBJECT} is missing although it was just created`);
    this.#read = found;
    return {
      decision: MergerDecision.safeParse(found.data).data,
      isGivenUp: found.metadata.annotations?.[GIVEN_UP_ANNOTATION] !== undefined,
    };
  }

  /**
   * Puts a decision in the place of the one that was read, unless somebody changed the object since: then false. A person's word that
   * gives this cluster up stays for as long as the cluster yields.
   */
  async decide(decision: MergerDecision | undefined): Promise<boolean> {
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
  decision: MergerDecision | undefined,
  { labels = {}, annotations = {}, ...metadata }: Partial<ConfigMap["metadata"]>,
): ConfigMap {
  const { [MERGER_FROZEN_LABEL]: _label, ...others } = labels;
  const { [GIVEN_UP_ANNOTATION]: _word, ...notes } = annotations;
  const isFrozen = decision?.kind === "yields" || decision?.kind === "dissolved";
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: {
      ...metadata,
      ...NAME,
      labels: { ...others, ...MANAGED_BY, ...(isFrozen && { [MERGER_FROZEN_LABEL]: "true" }) },
      annotations: isFrozen ? annotations : notes,
    },
    data: { ...decision },
  };
}
