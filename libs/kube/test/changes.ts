import { randomInteger, type Rng } from "@cluster-os/std";

/** A change of one object. `value` is its new content. */
export interface WorldChange {
  readonly kind: "create" | "update" | "delete";
  readonly name: string;
  readonly value: string;
}

/** Generates endless random creations, updates and deletions of `count` objects, in batches with one change per object. */
export function* randomChanges(
  rng: Rng,
  count: number,
  batchSize: number,
): Generator<readonly WorldChange[]> {
  const present = new Set<string>();
  for (let step = 0; ;) {
    const batch = new Map<string, WorldChange>();
    while (batch.size < batchSize) {
      const name = `object-${randomInteger(rng, count)}`;
      if (batch.has(name)) continue;
      const kind = !present.has(name) ? "create" : rng.fraction() < 0.1 ? "delete" : "update";
      if (kind === "create") present.add(name);
      if (kind === "delete") present.delete(name);
      batch.set(name, { kind, name, value: String((step += 1)) });
    }
    yield [...batch.values()];
  }
}
