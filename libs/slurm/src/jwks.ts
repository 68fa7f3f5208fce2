import { signingKeyAt, type SlurmKeys } from "@cluster-os/api";
import { toBase64 } from "@cluster-os/std";

/** The key length for HS256. Only munge uses the rest of a secret. */
const KEY_BYTES = 32;

/**
 * Renders slurm.jwks for `auth: slurm` at `wallTimeMs` (Unix milliseconds). SLURM accepts all listed keys and signs with the
 * default one, which is `next` from the switch time on. Nodes that reload the file a few seconds apart can therefore still
 * authenticate each other. The result contains secrets.
 */
export function renderJwks(slurmKeys: SlurmKeys, wallTimeMs: number): string {
  const { current, next } = slurmKeys;
  const signing = signingKeyAt(slurmKeys, wallTimeMs);
  const keys = [current, ...(next ? [next] : [])].map((key) => ({
    alg: "HS256",
    kty: "oct",
    kid: `generation-${key.generation}`,
    k: toBase64(key.secret.subarray(0, KEY_BYTES)),
    ...(key === signing && { use: "default" }),
  }));
  return `${JSON.stringify({ keys }, undefined, 2)}\n`;
}
