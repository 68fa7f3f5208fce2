import type { SlurmKeys } from "@cluster-os/api";
import type { Machine } from "./machine.ts";

/** From the moment at which the instant is written to the instant itself: time for every agent to hear of it. */
const NOTICE_MS = 5000;
/** A machine that has not taken a key, or has not changed to it, for so long is waited for no longer: see {@link leftBehind}. */
const PATIENCE_MS = 60_000;
/** With several keys at a time, the old one stays believed for what was signed with it. */
const OVERLAP_MS = 120_000;

/** What is to be done with the keys; secrets are made by whoever carries it out. */
export type KeysAction =
  | { readonly kind: "create" }
  /** A new key is handed out; it signs nothing yet. */
  | { readonly kind: "stage"; readonly generation: number; readonly reason: string }
  | { readonly kind: "switch"; readonly at: string }
  | { readonly kind: "promote" };

export interface KeysObserved {
  readonly keys: SlurmKeys | undefined;
  readonly auth: "munge" | "slurm";
  readonly rotationSeconds: number;
  /** Value of the annotation that asks for a rotation; empty if there is none. */
  readonly asked: string;
  /** Digest of the names of all revoked nodes. */
  readonly revocations: string;
  readonly machines: readonly Machine[];
  readonly nowMs: number;
  readonly patience: number;
}

/**
 * The next step of a rotation: stage everywhere, name an instant, and when it has passed, let the new key take the old
 * one's place. A machine that is away does not hold it up: it gets the key before its slurmd starts.
 */
export function planKeys(observed: KeysObserved): KeysAction | undefined {
  const { keys, nowMs, patience, revocations } = observed;
  if (keys === undefined) return { kind: "create" };
  const { current, next, switchAt } = keys;
  if (next === undefined) {
    const reason = whyRotate(observed, keys);
    return reason === undefined ? undefined : { kind: "stage", generation: current.generation + 1, reason };
  }
  if (switchAt === undefined) {
    // Who was revoked meanwhile may have read the one that was handed out.
    if (keys.revocations !== revocations)
      return { kind: "stage", generation: next.generation + 1, reason: "a node was revoked" };
    const late = overdue(observed);
    const waiting = lacking(observed.machines, ({ next: staged }) => staged === next.generation);
    if (waiting.some((name) => !late.includes(name))) return undefined;
    return { kind: "switch", at: new Date(nowMs + NOTICE_MS * patience).toISOString() };
  }
  const sinceMs = nowMs - Date.parse(switchAt);
  if (sinceMs < (observed.auth === "slurm" ? OVERLAP_MS * patience : 0)) return undefined;
  const waiting = lacking(observed.machines, ({ current: signing }) => signing === next.generation);
  return waiting.length === 0 || sinceMs >= PATIENCE_MS * patience ? { kind: "promote" } : undefined;
}

function whyRotate(
  { asked, revocations, rotationSeconds, nowMs }: KeysObserved,
  keys: SlurmKeys,
): string | undefined {
  if (keys.revocations !== revocations) return "a node was revoked";
  if (asked !== "" && asked !== keys.askedBy) return "an administrator requested a rotation";
  const ageMs = nowMs - Date.parse(keys.current.madeAt);
  return ageMs >= rotationSeconds * 1000 ? "the rotation interval has elapsed" : undefined;
}

type Generations = NonNullable<NonNullable<Machine["slurm"]>["keyGenerations"]>;

/** Names of the machines that answer, take part, and do not have it. */
export function lacking(
  machines: readonly Machine[],
  has: (generations: Generations) => boolean,
): readonly string[] {
  return machines
    .filter(({ isReady, slurm }) => isReady && slurm !== undefined && !has(slurm.keyGenerations ?? {}))
    .map(({ name }) => name);
}

type Holding = Pick<KeysObserved, "keys" | "machines" | "nowMs" | "patience">;

/**
 * Names of the machines that have been there for a minute since the newest key was made, and have an older one. They take no jobs until they
 * have it, and do not control. One without any key takes none anyway: its slurmd does not begin before it has the newest.
 */
export function leftBehind(observed: Holding): readonly string[] {
  const keyless = observed.machines.filter(({ slurm }) => slurm?.keyGenerations === undefined);
  return overdue(observed).filter((name) => keyless.every((machine) => machine.name !== name));
}

/** Names of all that do not have it after that time. No rotation waits for them: the reason of one may be that somebody has the old key. */
function overdue({ keys, machines, nowMs, patience }: Holding): readonly string[] {
  if (keys === undefined) return [];
  const { generation, madeAt } = keys.next ?? keys.current;
  const present = machines.filter(
    ({ since }) => nowMs - Math.max(since, Date.parse(madeAt)) >= PATIENCE_MS * patience,
  );
  return lacking(present, ({ current, next }) => current === generation || next === generation);
}

/** When planning again may find something to do though nothing happens, in milliseconds. */
export function nextKeysLookMs({ keys, rotationSeconds, nowMs, patience }: KeysObserved): number | undefined {
  if (keys === undefined) return undefined;
  if (keys.switchAt !== undefined)
    return Math.max(1000, Math.min(Date.parse(keys.switchAt) - nowMs, PATIENCE_MS * patience));
  if (keys.next) return Math.max(1000, Date.parse(keys.next.madeAt) + PATIENCE_MS * patience - nowMs);
  return Math.max(
    1000,
    Math.min(Date.parse(keys.current.madeAt) + rotationSeconds * 1000 - nowMs, 3_600_000),
  );
}
