import type { SlurmKeys } from "@cluster-os/api";
import type { Timeouts } from "@cluster-os/std";
import type { NodeInfo } from "./node-info.ts";

/** How far ahead the key switch is scheduled, so that every node-agent learns of it in time. */
const NOTICE_MS = 5000;
/** How long a rotation waits for a node to receive a key or to switch to it. See {@link nodesWithStaleKey}. */
const NODE_WAIT_MS = 60_000;
/** With auth/slurm, how long the old key is still accepted after the switch, for messages that were signed with it. */
const OVERLAP_MS = 120_000;

/** A step of key management. It contains no secrets: `applyKeysAction` generates them. */
export type KeysAction =
  | { readonly kind: "create" }
  /** Distributes a new key, which does not sign yet. */
  | { readonly kind: "stage"; readonly generation: number; readonly reason: string }
  | { readonly kind: "switch"; readonly at: string }
  | { readonly kind: "promote" };

export interface KeysObserved {
  readonly keys: SlurmKeys | undefined;
  readonly auth: "munge" | "slurm";
  readonly rotationSeconds: number;
  /** The value of the annotation that requests a rotation, or empty if there is none. */
  readonly rotationRequest: string;
  /** Digest of the names of all revoked nodes. */
  readonly revocations: string;
  readonly nodeInfos: readonly NodeInfo[];
  readonly nowMs: number;
  readonly timeouts: Timeouts;
}

/**
 * Plans the next step of a rotation: stage the new key on all nodes, schedule the switch, and promote the key after the switch
 * time. An offline node does not block the rotation, because it receives the key before its slurmd starts.
 */
export function planKeys(observed: KeysObserved): KeysAction | undefined {
  const { keys, nowMs, timeouts, revocations } = observed;
  if (keys === undefined) return { kind: "create" };
  const { current, next, switchAt } = keys;
  if (next === undefined) {
    const reason = whyRotate(observed, keys);
    return reason === undefined ? undefined : { kind: "stage", generation: current.generation + 1, reason };
  }
  if (switchAt === undefined) {
    // A node that was revoked in the meantime may have read the staged key.
    if (keys.revocations !== revocations)
      return { kind: "stage", generation: next.generation + 1, reason: "a node was revoked" };
    const late = overdue(observed);
    const waiting = lacking(observed.nodeInfos, ({ next: staged }) => staged === next.generation);
    if (waiting.some((name) => !late.includes(name))) return undefined;
    return { kind: "switch", at: new Date(nowMs + timeouts.ms(NOTICE_MS)).toISOString() };
  }
  const sinceMs = nowMs - Date.parse(switchAt);
  if (sinceMs < overlapMs(observed)) return undefined;
  const waiting = lacking(observed.nodeInfos, ({ current: signing }) => signing === next.generation);
  return waiting.length === 0 || sinceMs >= timeouts.ms(NODE_WAIT_MS) ? { kind: "promote" } : undefined;
}

function overlapMs({ auth, timeouts }: KeysObserved): number {
  return auth === "slurm" ? timeouts.ms(OVERLAP_MS) : 0;
}

function whyRotate(
  { rotationRequest, revocations, rotationSeconds, nowMs }: KeysObserved,
  keys: SlurmKeys,
): string | undefined {
  if (keys.revocations !== revocations) return "a node was revoked";
  if (rotationRequest !== "" && rotationRequest !== keys.askedBy)
    return "an administrator requested a rotation";
  const ageMs = nowMs - Date.parse(keys.current.madeAt);
  return ageMs >= rotationSeconds * 1000 ? "the rotation interval has elapsed" : undefined;
}

type Generations = NonNullable<NonNullable<NodeInfo["slurm"]>["keyGenerations"]>;

/** Returns the names of the ready SLURM nodes whose key generations do not satisfy `has`. */
export function lacking(
  nodeInfos: readonly NodeInfo[],
  has: (generations: Generations) => boolean,
): readonly string[] {
  return nodeInfos
    .filter(({ isReady, slurm }) => isReady && slurm !== undefined && !has(slurm.keyGenerations ?? {}))
    .map(({ name }) => name);
}

type KeyDistribution = Pick<KeysObserved, "keys" | "nodeInfos" | "nowMs" | "timeouts">;

/**
 * Returns the nodes that still have an older key after being ready for a minute since the newest was created. They are drained
 * and avoided as controllers. A node without any key is not listed, because its slurmd starts only once it has the newest.
 */
export function nodesWithStaleKey(observed: KeyDistribution): readonly string[] {
  const keyless = observed.nodeInfos.filter(({ slurm }) => slurm?.keyGenerations === undefined);
  return overdue(observed).filter((name) => keyless.every((node) => node.name !== name));
}

/**
 * Returns all nodes that lack the newest key after that time. A rotation does not wait for them, as the old key may be
 * compromised.
 */
function overdue({ keys, nodeInfos, nowMs, timeouts }: KeyDistribution): readonly string[] {
  if (keys === undefined) return [];
  const { generation, madeAt } = keys.next ?? keys.current;
  const present = nodeInfos.filter(
    ({ since }) => nowMs - Math.max(since, Date.parse(madeAt)) >= timeouts.ms(NODE_WAIT_MS),
  );
  return lacking(present, ({ current, next }) => current === generation || next === generation);
}

/** Returns the milliseconds until the next time-based rotation step may be due. A node that loads a key causes a watch event. */
export function keysRequeueMs(observed: KeysObserved): number | undefined {
  const { keys, rotationSeconds, nowMs, timeouts } = observed;
  if (keys === undefined) return undefined;
  const waitMs = timeouts.ms(NODE_WAIT_MS);
  if (keys.switchAt !== undefined) {
    const sinceMs = nowMs - Date.parse(keys.switchAt);
    const dueMs = [0, overlapMs(observed), waitMs].find((ms) => ms > sinceMs) ?? 0;
    return Math.max(1000, Math.min(dueMs - sinceMs, waitMs));
  }
  if (keys.next) return Math.max(1000, Date.parse(keys.next.madeAt) + waitMs - nowMs);
  return Math.max(
    1000,
    Math.min(Date.parse(keys.current.madeAt) + rotationSeconds * 1000 - nowMs, 3_600_000),
  );
}
