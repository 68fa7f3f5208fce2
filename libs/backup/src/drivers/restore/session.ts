import type { RestoreRequest } from "@cluster-os/api";
import { delay } from "@cluster-os/std/drivers";
import { execa } from "execa";
import { hasReason } from "../../errors.ts";
import type { Api } from "../store.ts";

/** Runs restic on the repository, and passes each line of its output to `onLine`. Rejects if it fails. */
export type Restic = (
  args: readonly string[],
  onLine: (line: string) => void,
  options?: { readonly onError: (line: string) => void },
) => Promise<unknown>;

/** What a restore has left out, as lines of text. */
export interface Omissions {
  readonly damaged: readonly string[];
  readonly problems: readonly string[];
}

/** What a restore uses of the server on which it runs. */
export interface Session {
  readonly restic: Restic;
  /** Where a backup holds the shared file system and the cluster's state. */
  readonly layout: { readonly files: string; readonly state: string; readonly links?: string };
  /** The mount point of the shared file system. */
  readonly root: string;
  readonly imageStaging: string;
  readonly libexec: string;
  /** Calls the API, and repeats the call during an outage. */
  readonly call: Api["call"];
  readonly retryMs: number;
  readonly progress: {
    /** Reports a completed step. */
    step(what: string): void;
    /** Replaces the live status lines. */
    statusLines(lines: readonly string[]): void;
  };
  /** Shows the plan. Throws unless the restore may proceed. */
  readonly approve: (plan: readonly string[], overwrites: boolean) => Promise<void>;
  /** Has a unit carry out the approved plan. Without it, this process does. */
  readonly handOver?: (request: RestoreRequest) => Promise<void>;
}

/** Removes the locks of dead processes, and waits while another one has exclusive use of the repository. Every read takes a lock, because a prune beside it would look like damage. A check's would be exclusive. */
export function waitingForLocks({ restic, progress, retryMs }: Session): Restic {
  return async (args, ...rest) => {
    const locking = args.filter((word) => word !== "--no-lock" || args[0] === "check");
    for (;;) {
      try {
        return await restic(locking, ...rest);
      } catch (error) {
        if (!hasReason(error, "Locked")) throw error;
      }
      progress.statusLines([
        "waiting for another restic; the lock of one that died on another computer expires in 30 minutes",
      ]);
      await restic(["unlock"], () => {});
      await delay(retryMs);
    }
  };
}

/** Runs a program and returns its output. `what` completes "cannot ..." in the error. */
export async function runTool(
  what: string,
  file: string,
  args: readonly string[],
  input = "",
): Promise<string> {
  const { failed, stdout, stderr, shortMessage } = await execa(file, args, {
    reject: false,
    input,
  });
  if (failed) throw new Error(`cannot ${what}: ${stderr ? stderr.slice(-1000) : shortMessage}`);
  return stdout;
}
