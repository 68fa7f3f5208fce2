import type { ChildProcess } from "node:child_process";
import { constants } from "node:os";
import type { Readable, Writable } from "node:stream";
import { execa } from "execa";
import { LabError } from "../lab-error.ts";
import { killWithChildren } from "./processes.ts";
import { enterCommand, machineEnvironment } from "../nspawn.ts";
import type { ProcessRef } from "../state.ts";

export interface ExecOptions {
  /** The command's input: none (the default), this process's standard input, a buffer or a stream. */
  readonly stdin?: "ignore" | "inherit" | Uint8Array | Readable;
  /** Where the output goes: into the result (the default), to this process's output, nowhere, or into a stream. */
  readonly stdout?: "capture" | "inherit" | "ignore" | Writable;
  readonly stderr?: "capture" | "inherit" | "ignore" | Writable;
  /** Variables to add to a fresh login's environment. Never pass secrets: any user in the machine can read them. */
  readonly env?: Readonly<Record<string, string>>;
  /** Kills the command. */
  readonly signal?: AbortSignal;
  /** Whether the command runs on a terminal and handles keys such as Ctrl-C itself. */
  readonly isInteractive?: boolean;
}

export interface ExecResult {
  /** The command's exit code, or 128 plus the signal number if a signal killed it. */
  readonly exitCode: number;
  /** The captured output. Empty if it was not captured. */
  readonly stdout: string;
  readonly stderr: string;
}

/** Returns the output of a command that had to succeed on the host called `where`. */
export function requireSuccess(where: string, argv: readonly string[], result: ExecResult): string {
  const { exitCode, stdout, stderr } = result;
  if (exitCode === 0) return stdout;
  throw new LabError(
    `"${argv.join(" ")}" in ${where} exited with ${exitCode}: ${stderr.trim() || stdout.trim()}`,
  );
}

export interface ExecTarget {
  readonly machine: string;
  readonly leader: ProcessRef;
  /** The script that joins cgroups, and the file that lists them. */
  readonly enter: string;
  readonly joined: string;
}

/** Runs a command in a machine's namespaces and cgroups, so that the machine's limits apply to it. */
export async function runInMachine(
  { leader, machine, enter, joined }: ExecTarget,
  argv: readonly string[],
  options: ExecOptions,
): Promise<ExecResult> {
  const terminal = options.isInteractive === true ? process.env["TERM"] : undefined;
  return runProgram(machine, "/bin/sh", [enter, joined, ...enterCommand(leader.pid, argv)], {
    ...options,
    env: { ...machineEnvironment(terminal), ...options.env },
  });
}

/** Runs a host program according to {@link ExecOptions}, with `env` as its whole environment. */
export async function runProgram(
  what: string,
  program: string,
  args: readonly string[],
  options: ExecOptions,
): Promise<ExecResult> {
  // A terminal signals the whole foreground process group. Leave these signals to the command, and wait for it to exit.
  const ignore = (): void => {};
  const done = new AbortController();
  if (options.isInteractive === true) process.on("SIGINT", ignore).on("SIGQUIT", ignore);
  try {
    const { stdin = "ignore", stdout = "capture", stderr = "capture" } = options;
    const running = execa(program, args, {
      reject: false,
      env: options.env ?? {},
      extendEnv: false,
      cwd: "/",
      stripFinalNewline: false,
      // execa would also buffer output that goes to a stream, and kill the command at 100 MB.
      buffer: { stdout: typeof stdout === "string", stderr: true },
      ...(stdin instanceof Uint8Array
        ? { input: stdin }
        : { stdin: stdin === "ignore" || stdin === "inherit" ? stdin : ([stdin, "pipe"] as const) }),
      stdout: outputOf(stdout),
      stderr: outputOf(stderr),
    });
    const kill = (): void => void killIfRunning(running.nodeChildProcess).catch(() => undefined);
    options.signal?.addEventListener("abort", kill, { once: true, signal: done.signal });
    if (options.signal?.aborted === true) kill();
    const result = await running;
    const exitCode = result.signal === undefined ? result.exitCode : 128 + constants.signals[result.signal];
    if (exitCode === undefined) {
      throw new LabError(`could not run a command in ${what}`, { cause: result.cause ?? result });
    }
    return {
      exitCode,
      stdout: textOf(result.stdout),
      stderr: textOf(result.stderr),
    };
  } finally {
    done.abort();
    if (options.isInteractive === true) process.off("SIGINT", ignore).off("SIGQUIT", ignore);
  }
}

/**
 * Kills nsenter and its children. The command dies with nsenter only after setpriv has set the parent-death signal. Before that,
 * it would outlive nsenter and keep the pipes open.
 */
async function killIfRunning({ pid, exitCode, signalCode }: ChildProcess): Promise<void> {
  if (pid !== undefined && exitCode === null && signalCode === null) await killWithChildren(pid);
}

function outputOf(
  choice: "capture" | "inherit" | "ignore" | Writable,
): "pipe" | "inherit" | "ignore" | [Writable, "pipe"] {
  if (choice === "capture") return "pipe";
  return choice === "inherit" || choice === "ignore" ? choice : [choice, "pipe"];
}

function textOf(output: unknown): string {
  return typeof output === "string" ? output : "";
}
