/** Annotation of an operator's Deployment: its number of replicas in a cluster that has a node for each. */
const MAX_REPLICAS_ANNOTATION = "cluster-os.dev/max-replicas";

interface Annotated {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> | undefined };
}

/**
 * How many replicas an operator's Deployment gets, or undefined for another object. Replicas never share a node, so a surplus one
 * would stay Pending and block every rollout.
 */
export function operatorReplicasOf({ metadata }: Annotated, nodeCount: number): number | undefined {
  const most = Number(metadata.annotations?.[MAX_REPLICAS_ANNOTATION]);
  return most >= 1 ? Math.min(most, Math.max(1, nodeCount)) : undefined;
}

/** The chart's objects for a cluster of this size. */
export function withOperatorReplicas<T extends Annotated & { readonly spec?: object }>(
  objects: readonly T[],
  nodeCount: number,
): readonly T[] {
  return objects.map((object) => {
    const replicas = operatorReplicasOf(object, nodeCount);
    return replicas === undefined ? object : { ...object, spec: { ...object.spec, replicas } };
  });
}
