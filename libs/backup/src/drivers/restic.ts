import { readFile, rm } from "node:fs/promises";
import { parseJson } from "@cluster-os/std";
import { execa } from "execa";
import { z } from "zod";
import { ACCESS_DENIED, BackupError, explainRestic, TARGET_FULL } from "../errors.ts";

/** The options and the whole environment with which restic reaches a repository. */
export interface Connection {
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** The file with ssh's errors, which restic can lose when ssh exits. */
  readonly sshLog?: string;
  /** A bash command that deletes the repository's file `$0`. It needs `env`. */
  readonly remove?: string;
  readonly warnings?: readonly string[];
}

export interface ResticOptions {
  readonly onLine?: ((line: string) => void) | undefined;
  /** Gets each line of its errors. */
  readonly onError?: ((line: string) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
  /** A command that runs restic. */
  readonly wrapper?: readonly string[];
  /** Gives up soon on any error, which restic would retry for 15 minutes. */
  readonly isProbe?: boolean;
}

const PROBE_MS = 120_000;
const ErrorLine = z.union([
  z.object({ message: z.string() }).transform(({ message }) => message),
  z.object({ error: z.object({ message: z.string() }) }).transform(({ error }) => error.message),
]);

/** Older versions have no exit codes that tell the failures apart. */
export async function requireRestic(): Promise<void> {
  const { stdout = "" } = await execa("restic", ["version"], { reject: false });
  const [, major, minor] = /^restic (\d+)\.(\d+)/.exec(stdout) ?? [];
  if (Number(major) > 0 || Number(minor) >= 17) return;
  throw new BackupError(
    "Failed",
    "this server lacks restic 0.17 or later",
    "apt-get install restic, on every node",
  );
}

/** Rejects with a {@link BackupError}, or with the reason of the signal. */
export function runRestic(
  connection: Connection,
  args: readonly string[],
  options: ResticOptions,
): Promise<void> {
  return run(connection, [...(options.wrapper ?? []), "restic", ...connection.args, ...args], options);
}

/** Runs another program that reads a backup's files, without the repository's credentials. */
export function runReader(
  argv: readonly string[],
  onLine: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  return run({ args: [], env: { PATH: "/usr/sbin:/usr/bin" } }, argv, { onLine, signal });
}

async function run(
  connection: Connection,
  [program = "restic", ...rest]: readonly string[],
  { onLine, onError, signal, isProbe = false }: ResticOptions,
): Promise<void> {
  signal?.throwIfAborted();
  const child = execa(program, rest, {
    env: { ...connection.env, RESTIC_PROGRESS_FPS: "1" },
    extendEnv: false,
    stdin: "ignore",
    buffer: false,
    reject: false,
    // restic removes its lock when it is interrupted.
    killSignal: "SIGINT",
    forceKillAfterDelay: 20_000,
    ...(signal && { cancelSignal: signal }),
    ...(isProbe && { timeout: PROBE_MS }),
  });
  const errors: string[] = [];
  const readErrors = async (): Promise<void> => {
    let retries = 0;
    let isAbandoned = false;
    for await (const line of child.iterable({ from: "stderr" })) {
      if (isAbandoned) continue;
      onError?.(line);
      const text = (parseJson(ErrorLine, line) ?? line).replace(/ returned error, retrying after \S+/, ":");
      if (!errors.includes(text) && errors.push(text) > 20) errors.splice(10, 1);
      const isRetry = /^\w+\(.*\) returned error, retrying/.test(line);
      isAbandoned =
        isRetry && (isProbe || TARGET_FULL.test(line) || ACCESS_DENIED.test(line)) && ++retries > 1;
      if (isAbandoned) child.kill();
    }
  };
  const readOutput = async (): Promise<void> => {
    for await (const line of child) onLine?.(line);
  };
  const [{ failed, exitCode, timedOut }] = await Promise.all([child, readErrors(), readOutput()]);
  signal?.throwIfAborted();
  if (timedOut) throw new BackupError("TargetMissing", "it does not respond");
  if (failed) throw explainRestic(exitCode, [await takeSshErrors(connection), ...errors].join("\n"));
}

export async function takeSshErrors({ sshLog }: Connection): Promise<string> {
  if (sshLog === undefined) return "";
  const text = await readFile(sshLog, "utf8").catch(() => "");
  await rm(sshLog, { force: true });
  return text;
}
