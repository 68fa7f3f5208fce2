import { fromBase64, toBase64 } from "@cluster-os/std";
import { z } from "zod";
import type { PlainObject } from "../objects/kubernetes-object.ts";
import { MANAGED_BY, NAMESPACE } from "../objects/names.ts";
import { slurmKeysName } from "./names.ts";

/** One key that signs SLURM's messages. */
export interface SlurmKey {
  /** Starts at 1 and increases with each new key. */
  readonly generation: number;
  /**
   * The content of munge's key file, or the secret of an auth/slurm key. Must never appear in a log, an event
   * or a status.
   */
  readonly secret: Uint8Array;
  /** The creation time, in RFC 3339. */
  readonly madeAt: string;
}

/**
 * The keys of a SlurmCluster. A new key is first distributed as `next`. When all nodes have it, `switchAt` is
 * set, and `next` signs from that time on. Finally it replaces `current`.
 */
export interface SlurmKeys {
  readonly current: SlurmKey;
  readonly next?: SlurmKey;
  /** When `next` takes over, in RFC 3339. Set only together with `next`. */
  readonly switchAt?: string;
  /**
   * The 32-byte key that signs REST API tokens, used on the controller's node. It changes whenever `current`
   * does.
   */
  readonly jwt: Uint8Array;
  /** The value of the annotation that last requested a rotation, or empty if none has. */
  readonly askedBy: string;
  /** A digest of the names of all nodes that had been revoked when the newest key was created. */
  readonly revocations: string;
}

/**
 * Returns the key that signs at `wallTimeMs` (Unix milliseconds): `next` from `switchAt` on, and otherwise
 * `current`.
 */
export function signingKeyAt({ current, next, switchAt }: SlurmKeys, wallTimeMs: number): SlurmKey {
  return next !== undefined && switchAt !== undefined && wallTimeMs >= Date.parse(switchAt) ? next : current;
}

const PREFIX = "cluster-os.dev/key-";
const annotation = (name: string): string => `${PREFIX}${name}`;

/** Builds the Secret from which node-agents read the keys. */
export function slurmKeysObject(cluster: string, keys: SlurmKeys) {
  const { current, next, switchAt, jwt, askedBy, revocations } = keys;
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: {
      name: slurmKeysName(cluster),
      namespace: NAMESPACE,
      labels: MANAGED_BY,
      annotations: {
        [annotation("current")]: String(current.generation),
        [annotation("current-made-at")]: current.madeAt,
        ...(next && {
          [annotation("next")]: String(next.generation),
          [annotation("next-made-at")]: next.madeAt,
        }),
        ...(switchAt !== undefined && { [annotation("switch-at")]: switchAt }),
        [annotation("asked-by")]: askedBy,
        [annotation("revocations")]: revocations,
      },
    },
    type: "Opaque",
    data: {
      current: toBase64(current.secret),
      ...(next && { next: toBase64(next.secret) }),
      jwt: toBase64(jwt),
    },
  } satisfies PlainObject;
}

const Generation = z
  .string()
  .regex(/^[1-9][0-9]{0,8}$/)
  .transform(Number);
const Bytes = z.base64().transform(fromBase64);
const Key = Bytes.refine((bytes) => bytes.length >= 32);

const SecretShape = z.object({
  metadata: z.object({
    annotations: z.object({
      [annotation("current")]: Generation,
      [annotation("current-made-at")]: z.iso.datetime(),
      [annotation("next")]: Generation.optional(),
      [annotation("next-made-at")]: z.iso.datetime().optional(),
      [annotation("switch-at")]: z.iso.datetime().optional(),
      [annotation("asked-by")]: z.string().default(""),
      [annotation("revocations")]: z.string().default(""),
    }),
  }),
  data: z.object({ current: Key, next: Key.optional(), jwt: Key }),
});

/**
 * Parses the output of {@link slurmKeysObject}. Returns undefined if it is malformed. It never throws,
 * because the error could quote a key.
 */
export function readSlurmKeys(secret: unknown): SlurmKeys | undefined {
  const { data: parsed } = SecretShape.safeParse(secret);
  if (!parsed) return undefined;
  const { annotations } = parsed.metadata;
  const { current, next, jwt } = parsed.data;
  const nextGeneration = annotations[annotation("next")] as number | undefined;
  const nextCreatedAt = annotations[annotation("next-made-at")] as string | undefined;
  const switchAt = annotations[annotation("switch-at")] as string | undefined;
  const hasNext = next && nextGeneration !== undefined && nextCreatedAt !== undefined;
  return {
    current: {
      generation: annotations[annotation("current")] as number,
      madeAt: annotations[annotation("current-made-at")] as string,
      secret: current,
    },
    ...(hasNext && { next: { generation: nextGeneration, madeAt: nextCreatedAt, secret: next } }),
    ...(hasNext && switchAt !== undefined && { switchAt }),
    jwt,
    askedBy: annotations[annotation("asked-by")] as string,
    revocations: annotations[annotation("revocations")] as string,
  };
}
