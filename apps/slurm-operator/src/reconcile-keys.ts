import {
  NAMESPACE,
  readSlurmKeys,
  SLURM_CLUSTER_NAME,
  slurmKeysName,
  slurmKeysObject,
  type SlurmKeys,
} from "@cluster-os/api";
import { RESOURCES, type KubeClient, type Secret } from "@cluster-os/kube";
import type { Rng } from "@cluster-os/std";
import { applyKeysAction, type KeysUpdate } from "./apply-keys-action.ts";
import { keysRequeueMs, planKeys, type KeysObserved } from "./plan/keys.ts";

export interface KeysResult {
  /** The current keys, or undefined if the Secret cannot be parsed. */
  readonly keys: SlurmKeys | undefined;
  /** When to reconcile again if no event occurs. */
  readonly requeueAfterMs?: number | undefined;
  /** The rotation step that was executed, if any. */
  readonly done?: KeysUpdate;
}

/** Reads the Secret with SLURM's keys, and executes the next rotation step if one is due. */
export async function reconcileKeys(
  client: KubeClient,
  rules: Omit<KeysObserved, "keys">,
  rng: Rng,
  signal: AbortSignal,
): Promise<KeysResult> {
  const ref = { name: slurmKeysName(SLURM_CLUSTER_NAME), namespace: NAMESPACE };
  const secret = await client.find<Secret>(RESOURCES.secret, ref, { signal });
  const keys = readSlurmKeys(secret);
  // The Secret is foreign or corrupt. Overwriting it would break what still works, so only the KeysSynced condition reports it.
  if (secret && !keys) return { keys: undefined };
  const observed = { ...rules, keys };
  const action = planKeys(observed);
  if (action === undefined) return { keys, requeueAfterMs: keysRequeueMs(observed) };
  const done = applyKeysAction(action, observed, rng);
  const object = slurmKeysObject(SLURM_CLUSTER_NAME, done.keys);
  const { resourceVersion } = secret?.metadata ?? {};
  // Write conditionally on the version that was read. Two concurrent rotations would otherwise distribute two keys.
  if (resourceVersion === undefined) await client.create(RESOURCES.secret, object, { signal });
  else {
    const metadata = { ...object.metadata, resourceVersion };
    await client.replace(RESOURCES.secret, { ...object, metadata }, { signal });
  }
  return { keys: done.keys, requeueAfterMs: keysRequeueMs({ ...observed, keys: done.keys }), done };
}
