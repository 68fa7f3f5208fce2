import type { ChildProcess } from "node:child_process";
import { randomUUID } from "node:crypto";
import { addAbortListener, once } from "node:events";
import { readFile, rm } from "node:fs/promises";
import { connect } from "node:net";
import { execa } from "execa";
import { waitFor } from "@cluster-os/std/drivers";
import { LabError } from "../lab-error.ts";
import { machineEnvironment } from "../nspawn.ts";
import { quoteForShell } from "../qemu.ts";
import { startDaemon } from "./daemon.ts";
import { runProgram, type ExecOptions, type ExecResult } from "./enter.ts";
import { pathExists } from "./layers.ts";
import { acquireLock } from "./lock.ts";

/** The SSH connection details of a guest or an emulated PC. */
export interface SshTarget {
  /** Its name in errors. */
  readonly name: string;
  /** A command prefix that enters the network namespace from which `host` is reachable. */
  readonly enter: readonly string[];
  readonly host: string;
  readonly port: number;
  readonly key: string;
  /** The control socket of the master connection, which all commands share. */
  readonly control: string;
}

/** Emulated machines respond slowly: on a busy host, the handshake alone can take 40 s. */
const CONNECT_TIMEOUT_MS = 120_000;
/** The exit code with which ssh reports its own failure, as opposed to the remote command's. */
const CLIENT_FAILED = 255;

/** Returns the ssh arguments for connecting to a machine. `info` also shows them, for manual use. */
export function sshArguments({ host, port, key }: SshTarget): readonly string[] {
  return [
    ...["-F", "/dev/null", "-i", key, "-p", String(port)],
    // The connection is private to the machine's namespace, and the machine generates its host keys at its first boot.
    ...["-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null", "-o", "LogLevel=ERROR"],
    // The default post-quantum hybrid key exchange takes seconds under emulation, and this link has no eavesdroppers.
    ...["-o", "KexAlgorithms=curve25519-sha256"],
    `root@${host}`,
  ];
}

/** Generates an SSH key unless it exists. */
export async function createSshKey(path: string): Promise<void> {
  await using _lock = await acquireLock(`key ${path}`, { what: "the lab's SSH key", timeoutMs: 30_000 });
  if (!(await pathExists(path)))
    await execa("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-C", "lab", "-f", path]);
}

/** Runs exactly this command in the machine, with a fresh login's environment. */
export async function runBySsh(
  target: SshTarget,
  argv: readonly string[],
  options: ExecOptions,
): Promise<ExecResult> {
  const environment = {
    ...machineEnvironment(isTerminal(options) ? process.env["TERM"] : undefined),
    ...options.env,
  };
  const variables = Object.entries(environment).map(([name, value]) => `${name}=${value}`);
  // The shell stays, because ssh does not pass on the signal that killed a command.
  const command = `cd / && ${quoteForShell(["env", "-i", ...variables, ...argv])}; exit`;
  if (options.signal === undefined) return runShellBySsh(target, command, options);
  // A remote command outlives its client. The link names its process group, or keeps it from starting after an early abort.
  const link = `/run/lab-command-${randomUUID()}`;
  const kill = `ln -s aborted ${link} || kill -KILL -- -$(readlink ${link})`;
  const killed = Promise.withResolvers<unknown>();
  using _listener = addAbortListener(options.signal, () =>
    killed.resolve(
      runShellBySsh(target, kill, { signal: AbortSignal.timeout(CONNECT_TIMEOUT_MS) }).catch(() => undefined),
    ),
  );
  const result = await runShellBySsh(target, `ln -s $$ ${link} && ${command}`, options);
  if (options.signal.aborted) await killed.promise;
  return result;
}

/** Runs a line in root's shell. Its signal kills only the client. */
export async function runShellBySsh(
  target: SshTarget,
  line: string,
  options: ExecOptions,
): Promise<ExecResult> {
  await openConnection(target);
  const args = [isTerminal(options) ? "-tt" : "-T", ...overMaster(target), line];
  const result = await runProgram(target.name, "ssh", args, { ...options, env: hostEnvironment() });
  if (result.exitCode === CLIENT_FAILED && !(await isListening(target.control)))
    throw new LabError(`the connection to ${target.name} broke: ${result.stderr.trim()}`);
  return result;
}

function isTerminal({ isInteractive }: ExecOptions): boolean {
  return isInteractive === true && process.stdin.isTTY;
}

/** The arguments that use only the master connection. If it has just broken, ssh must not open a new one. */
function overMaster(target: SshTarget): readonly string[] {
  return ["-S", target.control, "-o", "ProxyCommand=false", ...sshArguments(target)];
}

/** Forwards the host socket `local` to a socket in the machine, and returns `local`. */
export async function forwardSocket(target: SshTarget, local: string, inMachine: string): Promise<string> {
  await openConnection(target);
  await using _lock = await lock(target);
  if (await isListening(local)) return local;
  await rm(local, { force: true });
  await execa("ssh", ["-O", "forward", "-L", `${local}:${inMachine}`, ...overMaster(target)], {
    stdin: "ignore",
  });
  return local;
}

/** Opens the master connection unless it exists. It closes when the machine or the lab goes down. */
async function openConnection(target: SshTarget): Promise<void> {
  if (await isListening(target.control)) return;
  await using _lock = await lock(target);
  if (await isListening(target.control)) return;
  await rm(target.control, { force: true });
  const options = [
    ...["-M", "-N", "-S", target.control, "-o", "BatchMode=yes", "-o", "ConnectionAttempts=1"],
    ...["-o", `ConnectTimeout=${CONNECT_TIMEOUT_MS / 1000}`],
    ...["-o", "ServerAliveInterval=60", "-o", "ServerAliveCountMax=3", "-o", "StreamLocalBindUnlink=yes"],
  ];
  const client = await startDaemon([...target.enter, "ssh", ...options, ...sshArguments(target)], {
    log: `${target.control}.log`,
    env: hostEnvironment(),
  });
  const outcome = await waitFor(
    async () => ((await isListening(target.control)) && "open") || (hasExited(client) && "exited"),
    { what: `a connection to ${target.name}`, timeoutMs: CONNECT_TIMEOUT_MS + 5000, everyMs: 50 },
  );
  if (outcome === "exited") {
    throw new LabError(
      `${target.name} cannot be reached by SSH: ${(await readFile(`${target.control}.log`, "utf8")).trim()}`,
    );
  }
}

function hasExited({ exitCode, signalCode }: ChildProcess): boolean {
  return exitCode !== null || signalCode !== null;
}

function lock({ control }: SshTarget): Promise<AsyncDisposable> {
  return acquireLock(`ssh ${control}`, {
    what: "the connection to the machine",
    timeoutMs: CONNECT_TIMEOUT_MS + 10_000,
  });
}

/** Reports whether a Unix socket on the host accepts connections. */
async function isListening(path: string): Promise<boolean> {
  const socket = connect(path);
  try {
    await once(socket, "connect");
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}

function hostEnvironment(): Record<string, string> {
  return {
    PATH: process.env["PATH"] ?? "/usr/sbin:/usr/bin:/sbin:/bin",
    HOME: process.env["HOME"] ?? "/root",
    ...(process.env["TERM"] === undefined ? {} : { TERM: process.env["TERM"] }),
  };
}
