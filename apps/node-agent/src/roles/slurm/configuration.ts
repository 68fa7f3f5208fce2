import { constants } from "node:os";
import type { SlurmConfig } from "@cluster-os/api";
import type { FencerStatus } from "@cluster-os/fencer";
import { signerOf, type ConfigRecord } from "@cluster-os/slurm";
import type { ReplicaRole } from "./state.ts";

/** Replaces the hash from the request to reload until slurmctld has confirmed it. */
export const UNKNOWN = "unknown";

/** A configuration as slurmctld reads it. */
export type ConfigFiles = Pick<SlurmConfig, "hash" | "files">;

/** The configuration on this node. */
export interface ConfigObserved {
  /** The hash of the configuration that slurmctld last loaded, or will start with; {@link UNKNOWN} during an unconfirmed reload. */
  readonly configHash?: string | undefined;
  /** The installed files do not match that hash, because a change was interrupted. */
  readonly isConfigTorn?: boolean;
  readonly configRecord?: ConfigRecord;
}

export type ConfigAction =
  /** Validate it with a separate slurmctld, install it, and reload slurmctld if it runs. */
  | { readonly kind: "apply-config"; readonly config: ConfigFiles }
  /** Install the last working configuration again without validation, and reload slurmctld if it runs. */
  | { readonly kind: "restore-config"; readonly config: ConfigFiles }
  /** Record for the next controller that the installed configuration works, and which desired one was rejected. */
  | { readonly kind: "note-config"; readonly refused: ConfigRecord["refused"] };

const { SIGKILL, SIGTERM } = constants.signals;

/** After this many failed starts, the configuration is considered the cause. */
const FAILED_STARTS = 3;

/**
 * Plans the changes to the configuration. slurmctld starts with the last one that worked on any node, and loads the desired one
 * while it runs. A bad configuration therefore never leaves the cluster without a controller, and a takeover waits for no
 * validation. The desired configuration is installed before a start only if none is known to work.
 */
export function planConfig(
  observed: ConfigObserved & { readonly fencer?: FencerStatus | undefined },
  { hash, files }: SlurmConfig,
  replicaRole: ReplicaRole,
): readonly ConfigAction[] {
  const { fencer, configHash, isConfigTorn = false, configRecord: { ran, refused } = {} } = observed;
  const apply = { kind: "apply-config", config: { hash, files } } as const;
  const isRejected = refused?.hash === hash;
  const inPlace = isConfigTorn ? undefined : configHash;
  if (fencer?.state === "running") {
    // slurmctld may have loaded the installed files, or may still do so.
    if (isConfigTorn && ran && (isRejected || ran.hash === hash))
      return [{ kind: "restore-config", config: ran }];
    if (hash !== inPlace && !isRejected) return [apply];
    // A rejected configuration is forgotten once it is no longer desired, so that it can be tried again later.
    const stillRejected = isRejected ? refused : undefined;
    if (ran?.hash !== configHash || refused !== stillRejected)
      return [{ kind: "note-config", refused: stillRejected }];
    return [];
  }
  // Until the state has been restored, the record may be outdated.
  if (replicaRole !== "leads") return [];
  if (ran && signerOf(ran.files) === signerOf(files) && !isFailing(fencer))
    return ran.hash === inPlace ? [] : [{ kind: "restore-config", config: ran }];
  return hash === inPlace || isRejected ? [] : [apply];
}

function isFailing(fencer: FencerStatus | undefined): boolean {
  return fencer !== undefined && fencer.starts >= FAILED_STARTS && fencer.lastExit.code !== 0;
}

/**
 * The result of a reload by the slurmctld with this process ID: it runs with the configuration, or exited because of it. Undefined
 * if it has not responded yet, or another process killed it.
 */
export function reloadResult(
  pid: number,
  hasResponded: boolean,
  now: FencerStatus | undefined,
): "taken" | "rejected" | undefined {
  if (now?.pid === pid) return hasResponded ? "taken" : undefined;
  const { code = 0, signal = 0 } = now?.lastExit ?? {};
  return code !== 0 || ![0, SIGKILL, SIGTERM].includes(signal) ? "rejected" : undefined;
}
