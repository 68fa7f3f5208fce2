import { NodeProduct, PRODUCT_ANNOTATION, type ClusterNodeObject } from "@cluster-os/api";
import type { Member } from "@cluster-os/membership";
import { parseJson } from "@cluster-os/std";
import { z } from "zod";
import { isMarkedLeft } from "../../server/node-conditions.ts";

const NodeRecord = z.object({
  description: z.string().exactOptional(),
  product: NodeProduct.exactOptional(),
  hasLeft: z.literal(true).exactOptional(),
});
export type NodeRecord = z.infer<typeof NodeRecord>;

/** What each server stores about the nodes, by name. It is needed most while they and the API are down. */
export const NodeRecords = z.record(z.string(), NodeRecord);
export type NodeRecords = z.infer<typeof NodeRecords>;

export interface RecordSources {
  readonly saved: NodeRecord | undefined;
  readonly object: ClusterNodeObject | undefined;
  readonly reported: NodeProduct | undefined;
  readonly gossip: Member["status"] | undefined;
}

/** Takes each field from the most recent source that is available. */
export function planRecord({ saved, object, reported, gossip }: RecordSources): NodeRecord {
  const description = object ? object.spec?.description : saved?.description;
  const product = reported ?? productOf(object) ?? saved?.product;
  const hasLeft =
    gossip === undefined ? (saved?.hasLeft ?? (object && isMarkedLeft(object))) : gossip === "left";
  return {
    ...(description && { description }),
    ...(product && Object.keys(product).length > 0 && { product }),
    ...(hasLeft && { hasLeft }),
  };
}

export function productOf(object: ClusterNodeObject | undefined): NodeProduct | undefined {
  return parseJson(NodeProduct, object?.metadata.annotations?.[PRODUCT_ANNOTATION]);
}
