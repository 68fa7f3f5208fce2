import { MANAGED_BY } from "@cluster-os/api";
import { RESOURCES, when, type ConfigMap, type KubeClient } from "@cluster-os/kube";
import { z } from "zod";
import { PeerApiError } from "../peer-api/protocol.ts";
import { RELEASE_ROLLOUT as NAME } from "../server/watches.ts";
import { ROLLOUT_FORMAT, RolloutState } from "./protocol.ts";

export interface StoredRollout {
  readonly rollout: RolloutState | undefined;
  /** False if another server has written since the read. */
  readonly write: (next: RolloutState) => Promise<boolean>;
}

/** Reads the rollout from its ConfigMap. */
export async function readRollout(kube: KubeClient): Promise<StoredRollout> {
  const found = await kube.find(RESOURCES.configMap, NAME);
  const text = found?.data?.["rollout"];
  const write = async (next: RolloutState): Promise<boolean> => {
    // Parsing puts the fields in a fixed order.
    const data = { rollout: JSON.stringify(RolloutState.parse(next)) };
    if (data.rollout === text) return true;
    const empty = { apiVersion: "v1", kind: "ConfigMap", metadata: { ...NAME, labels: MANAGED_BY } };
    const written = found
      ? kube.replace(RESOURCES.configMap, { ...found, data })
      : kube.create(RESOURCES.configMap, { ...empty, data });
    return written.then(
      () => true,
      when((error) => error.isConflict || error.reason === "AlreadyExists", false),
    );
  };
  return { rollout: rolloutIn(found), write };
}

export function rolloutIn(object: ConfigMap | undefined): RolloutState | undefined {
  const text = object?.data?.["rollout"];
  if (text === undefined) return undefined;
  const stored = z.looseObject({ format: z.int() }).parse(JSON.parse(text));
  if (stored.format > ROLLOUT_FORMAT)
    throw new PeerApiError(409, `a newer version wrote the ConfigMap ${NAME.name}; upgrade this server`);
  return RolloutState.parse(stored);
}
