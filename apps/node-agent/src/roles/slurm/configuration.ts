import { constants } from "node:os";
import type { SlurmConfig } from "@cluster-os/api";
import type { FencerStatus } from "@cluster-os/fencer";
import { signerOf, type ConfigRecord } from "@cluster-os/slurm";
import type { Standing } from "./state.ts";

/** Stands in place of a hash from when slurmctld is told to read its configuration until it has done so. */
export const UNKNOWN = "unknown";

/** A configuration as slurmctld reads it. */
export type ConfigFiles = Pick<SlurmConfig, "hash" | "files">;

/** The configuration on this machine. */
export interface ConfigObserved {
  /** Hash of the one that slurmctld took over last, or is to begin with; {@link UNKNOWN} where it did not say yet which one it has. */
  readonly configHash?: string | undefined;
  /** What lies there is not that one: a change was cut off. */
  readonly isConfigTorn?: boolean;
  readonly configRecord?: ConfigRecord;
}

export type ConfigAction =
  /** Have a slurmctld of its own try it, put it in place, and tell slurmctld if it runs. */
  | { readonly kind: "apply-config"; readonly config: ConfigFiles }
  /** Put the last one with which slurmctld ran in place again, and tell slurmctld if it runs: that needs no trial. */
  | { readonly kind: "restore-config"; readonly config: ConfigFiles }
  /** slurmctld runs with what lies there: whoever runs it next is to know, and what is still desired and refused. */
  | { readonly kind: "note-config"; readonly refused: ConfigRecord["refused"] };

const { SIGKILL, SIGTERM } = constants.signals;

/** A slurmctld that ended by itself so often will not run with what it has. */
const FAILED_STARTS = 3;

/**
 * What to do about the configuration. slurmctld begins with the last one with which it ran, wherever that was, and takes another one while
 * it runs: so whatever is desired, jobs have a controller, and a takeover waits for no trial. Only where nothing is known to have run is
 * what is desired put in place before a start.
 */
export function planConfig(
  observed: ConfigObserved & { readonly fencer?: FencerStatus | undefined },
  { hash, files }: SlurmConfig,
  standing: Standing,
): readonly ConfigAction[] {
  const { fencer, configHash, isConfigTorn = false, configRecord: { ran, refused } = {} } = observed;
  const apply = { kind: "apply-config", config: { hash, files } } as const;
  const isRefused = refused?.hash === hash;
  const inPlace = isConfigTorn ? undefined : configHash;
  if (fencer?.state === "running") {
    // slurmctld may have read what lies there, or do so yet.
    if (isConfigTorn && ran && (isRefused || ran.hash === hash))
      return [{ kind: "restore-config", config: ran }];
    if (hash !== inPlace && !isRefused) return [apply];
    // What is desired no longer may be desired again, and be tried anew.
    const stillRefused = isRefused ? refused : undefined;
    if (ran?.hash !== configHash || refused !== stillRefused)
      return [{ kind: "note-config", refused: stillRefused }];
    return [];
  }
  // Before that, the record is of another time.
  if (standing !== "leads") return [];
  if (ran && signerOf(ran.files) === signerOf(files) && !isFailing(fencer))
    return ran.hash === inPlace ? [] : [{ kind: "restore-config", config: ran }];
  return hash === inPlace || isRefused ? [] : [apply];
}

function isFailing(fencer: FencerStatus | undefined): boolean {
  return fencer !== undefined && fencer.starts >= FAILED_STARTS && fencer.lastExit.code !== 0;
}

/**
 * What became of a configuration that the slurmctld with this process ID was told to read: it runs with it, or ended over it. Undefined where
 * neither is known: it did not answer in time, which it may do yet, or somebody ended it.
 */
export function judgeReload(
  pid: number,
  hasAnswered: boolean,
  now: FencerStatus | undefined,
): "taken" | "refused" | undefined {
  if (now?.pid === pid) return hasAnswered ? "taken" : undefined;
  const { code = 0, signal = 0 } = now?.lastExit ?? {};
  return code !== 0 || ![0, SIGKILL, SIGTERM].includes(signal) ? "refused" : undefined;
}
