import { z } from "zod";

/** A list whose entries are identified by `keys`, so that different writers can own different entries. */
export function listMap<Item extends z.ZodType>(
  item: Item,
  keys: readonly string[],
  maxItems: number,
  description: string,
) {
  return z.array(item).max(maxItems).optional().meta({
    description,
    "x-kubernetes-list-type": "map",
    "x-kubernetes-list-map-keys": keys,
  });
}
