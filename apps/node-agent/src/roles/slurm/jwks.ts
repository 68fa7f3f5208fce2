import { signingKeyAt, type SlurmKeys } from "@cluster-os/api";
import { renderJwks } from "@cluster-os/slurm";
import { isDeepStrictEqual } from "node:util";
import { keyDigest, type LoadedKeys } from "./keys.ts";

/** The keys of auth/slurm on this node. */
export interface JwksObserved {
  /** The content of slurm.jwks, which is secret. */
  readonly text?: string | undefined;
  /** The keys that all of SLURM's local daemons have loaded, as last recorded. */
  readonly loaded?: LoadedKeys | undefined;
}

export type JwksAction =
  /** `generation` is that of the signing key. */
  | { readonly kind: "write-jwks"; readonly generation: number; readonly text: string }
  /** Reload the running daemons, and record that they have the installed keys. */
  | { readonly kind: "load-jwks"; readonly generation: number; readonly loaded: LoadedKeys };

export interface JwksPlan {
  readonly write: readonly JwksAction[];
  /** The actions that need SLURM's daemons to be reachable. */
  readonly load: readonly JwksAction[];
}

/**
 * Plans the changes to slurm.jwks at `wallTimeMs` (Unix ms). Unlike with munge, each step of a rotation installs a key before it is
 * needed, so the time of the reload does not matter. The reload is recorded last, because the next step waits for it.
 */
export function planJwks({ text, loaded }: JwksObserved, keys: SlurmKeys, wallTimeMs: number): JwksPlan {
  const desired = renderJwks(keys, wallTimeMs);
  const { generation } = signingKeyAt(keys, wallTimeMs);
  const desiredLoaded = loadedJwksKeys(keys, wallTimeMs);
  const isWritten = text === desired;
  const isLoaded = isWritten && isDeepStrictEqual(loaded, desiredLoaded);
  return {
    write: isWritten ? [] : [{ kind: "write-jwks", generation, text: desired }],
    load: isLoaded ? [] : [{ kind: "load-jwks", generation, loaded: desiredLoaded }],
  };
}

function loadedJwksKeys(keys: SlurmKeys, wallTimeMs: number): LoadedKeys {
  const signing = signingKeyAt(keys, wallTimeMs);
  const others = [keys.current, ...(keys.next ? [keys.next] : [])].filter((key) => key !== signing);
  return { signing: keyDigest(signing.secret), others: others.map(({ secret }) => keyDigest(secret)) };
}
