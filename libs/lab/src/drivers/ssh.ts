import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { readFile, rm } from "node:fs/promises";
import { connect } from "node:net";
import { execa } from "execa";
import { waitFor } from "@cluster-os/std/drivers";
import { LabError } from "../lab-error.ts";
import { machineEnvironment } from "../nspawn.ts";
import { quoteForShell, sshPort } from "../qemu.ts";
import { startDaemon } from "./daemon.ts";
import { runProgram, type ExecOptions, type ExecResult } from "./enter.ts";
import { NAMESPACES } from "./ip.ts";
import { acquireLock } from "./lock.ts";
import type { LabStore } from "./store.ts";
import { runTool, toolCommand, type Tools } from "./tools.ts";

/** The SSH connection details of a VM. */
export interface SshTarget {
  readonly number: number;
  /** The machine's name on the host, which is also the name of its network namespace. */
  readonly name: string;
  readonly tools: Tools;
  readonly key: string;
  /** The control socket of the master connection, which all commands share. */
  readonly control: string;
}

/** Emulated machines respond slowly: on a busy host, the handshake alone can take 40 s. */
const CONNECT_TIMEOUT_MS = 120_000;
/** The exit code with which ssh reports its own failure, as opposed to the remote command's. */
const CLIENT_FAILED = 255;

/** Returns the ssh arguments for connecting to a machine. `info` also shows them, for manual use. */
export function sshArguments({ number, key }: Pick<SshTarget, "number" | "key">): readonly string[] {
  return [
    ...["-i", key, "-p", String(sshPort(number))],
    // The connection is private to the machine's namespace, and the machine generates its host keys at its first boot.
    ...["-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null", "-o", "LogLevel=ERROR"],
    // The default post-quantum hybrid key exchange takes seconds under emulation, and this link has no eavesdroppers.
    ...["-o", "KexAlgorithms=curve25519-sha256"],
    "root@127.0.0.1",
  ];
}

/** Generates the SSH key for a lab's machines. It is deleted with the lab. */
export async function generateSshKey(store: LabStore, tree: string): Promise<void> {
  const tools = { tree, script: store.script("tools") };
  await rm(store.sshKey, { force: true });
  await runTool(tools, ["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "lab", "-f", store.sshKey]);
}

/** Runs exactly this command in the machine, with a fresh login's environment. */
export async function runBySsh(
  target: SshTarget,
  argv: readonly string[],
  options: ExecOptions,
): Promise<ExecResult> {
  await openConnection(target);
  const isTerminal = options.isInteractive === true && process.stdin.isTTY;
  const environment = {
    ...machineEnvironment(isTerminal ? process.env["TERM"] : undefined),
    ...options.env,
  };
  const variables = Object.entries(environment).map(([name, value]) => `${name}=${value}`);
  const command = `cd / && exec ${quoteForShell(["env", "-i", ...variables, ...argv])}`;
  const args = [
    isTerminal ? "-tt" : "-T",
    // Use only the master connection. If it has just broken, ssh must not open a new one.
    ...["-S", target.control, "-o", "ProxyCommand=false"],
    ...sshArguments(target),
    command,
  ];
  const [program = "", ...rest] = inNamespace(target, ["ssh", ...args]);
  const result = await runProgram(`m${target.number}`, program, rest, {
    ...options,
    // The variables above are for the remote command. The ssh client needs the host's.
    env: hostEnvironment(),
  });
  if (result.exitCode === CLIENT_FAILED && !(await isListening(target.control))) {
    throw new LabError(`the connection to m${target.number} broke: ${result.stderr.trim()}`);
  }
  return result;
}

/** Forwards the host socket `local` to a socket in the machine, and returns `local`. */
export async function forwardSocket(target: SshTarget, local: string, inMachine: string): Promise<string> {
  await openConnection(target);
  await using _lock = await lock(target);
  if (await isListening(local)) return local;
  await rm(local, { force: true });
  await runClient(target, ["-S", target.control, "-O", "forward", "-L", `${local}:${inMachine}`]);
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
  const client = await startDaemon(inNamespace(target, ["ssh", ...options, ...sshArguments(target)]), {
    log: `${target.control}.log`,
    env: hostEnvironment(),
  });
  const outcome = await waitFor(
    async () => ((await isListening(target.control)) && "open") || (hasExited(client) && "exited"),
    { what: `a connection to m${target.number}`, timeoutMs: CONNECT_TIMEOUT_MS + 5000, everyMs: 50 },
  );
  if (outcome === "exited") {
    throw new LabError(
      `m${target.number} cannot be reached by SSH: ${(await readFile(`${target.control}.log`, "utf8")).trim()}`,
    );
  }
}

function hasExited({ exitCode, signalCode }: ChildProcess): boolean {
  return exitCode !== null || signalCode !== null;
}

function inNamespace({ name, tools }: SshTarget, argv: readonly string[]): readonly string[] {
  return ["nsenter", `--net=${NAMESPACES}/${name}`, ...toolCommand(tools, argv)];
}

async function runClient(target: SshTarget, options: readonly string[]): Promise<void> {
  const [program = "", ...args] = inNamespace(target, ["ssh", ...options, ...sshArguments(target)]);
  const { exitCode, stderr } = await execa(program, args, { reject: false, cwd: "/", stdin: "ignore" });
  if (exitCode !== 0) throw new LabError(`ssh to m${target.number} failed: ${stderr?.trim() ?? ""}`);
}

function lock({ name }: SshTarget): Promise<AsyncDisposable> {
  return acquireLock(`ssh ${name}`, {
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
