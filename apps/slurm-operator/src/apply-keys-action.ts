import type { SlurmKeys } from "@cluster-os/api";
import type { Rng } from "@cluster-os/std";
import type { KeysAction, KeysObserved } from "./plan/keys.ts";

/** munge accepts keys of up to 1024 bytes, and its own key generator creates 128. */
const KEY_BYTES = 128;
const JWT_BYTES = 32;

export interface KeysUpdate {
  readonly keys: SlurmKeys;
  /** `reason` and `note` go into an event, so they must never contain key material. */
  readonly reason: string;
  readonly note: string;
}

/** Applies an action to the keys. Throws RangeError if the action is not valid in their current state. */
export function applyKeysAction(
  action: KeysAction,
  {
    keys,
    rotationRequest,
    revocations,
    nowMs,
  }: Pick<KeysObserved, "keys" | "rotationRequest" | "revocations" | "nowMs">,
  rng: Rng,
): KeysUpdate {
  const generate = (generation: number) => ({
    generation,
    secret: rng.bytes(KEY_BYTES),
    madeAt: new Date(nowMs).toISOString(),
  });
  if (action.kind === "create") {
    const created = {
      current: generate(1),
      jwt: rng.bytes(JWT_BYTES),
      askedBy: rotationRequest,
      revocations,
    };
    return { keys: created, reason: "KeyMade", note: "created the first key" };
  }
  if (keys === undefined) throw new RangeError(`there are no keys to ${action.kind}`);
  const { current, next, jwt } = keys;
  switch (action.kind) {
    case "stage": {
      const staged = {
        current,
        next: generate(action.generation),
        jwt,
        askedBy: rotationRequest,
        revocations,
      };
      const note = `distributing key generation ${action.generation}: ${action.reason}`;
      return { keys: staged, reason: "KeyRotationStarted", note };
    }
    case "switch": {
      if (next === undefined) throw new RangeError("there is no next key to switch to");
      const note = `key generation ${next.generation} becomes active at ${action.at}`;
      return { keys: { ...keys, switchAt: action.at }, reason: "KeySwitch", note };
    }
    case "promote": {
      if (next === undefined) throw new RangeError("there is no next key to promote");
      const { askedBy, revocations: covered } = keys;
      // Replace the JWT key too. Every node can read it, so a holder of the old key may have created tokens with it.
      const promoted = { current: next, jwt: rng.bytes(JWT_BYTES), askedBy, revocations: covered };
      const note = `key rotation is complete: only generation ${next.generation} is in use`;
      return { keys: promoted, reason: "KeyRotationCompleted", note };
    }
  }
}
