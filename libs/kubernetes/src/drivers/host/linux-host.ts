import { chmod, cp, link, mkdir, open, readFile, rename, rm, statfs, writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import {
  listDirectory,
  pathExists,
  readFileIfExists,
  readTextIfExists,
  writeFileIfChanged,
} from "@cluster-os/std/drivers";
import { execa } from "execa";
import { canLowerOomScore, type HostFacts } from "../../host-facts.ts";
import type { FilePatch } from "../../plan/etcd-log.ts";
import type { Command, CommandResult, Host } from "./host.ts";
import { downloadHttps, requestHttps } from "./https.ts";
import { readNameservers } from "./resolver.ts";

/** CGROUP2_SUPER_MAGIC (linux/magic.h): the file system type that statfs(2) reports for a cgroup v2 mount. */
const CGROUP2_MAGIC = 0x63677270;

/** The host that this process runs on. Requires root. */
export const linuxHost: Host = {
  patience: 1,
  run,
  request: requestHttps,
  download: downloadHttps,
  converse,
  readFile: readTextIfExists,
  writeFile: (path, content, mode) => writeFileIfChanged(path, content, { mode }),
  patchFile,
  setKernelParameter,
  makeFolder: async (path, mode) => {
    await mkdir(path, { recursive: true });
    await chmod(path, mode);
  },
  list: listDirectory,
  remove: (path) => rm(path, { recursive: true, force: true }),
  link: async (from, to) => {
    await mkdir(dirname(to), { recursive: true });
    // link(2) cannot replace an existing name, so link to a temporary name and rename it.
    const temporary = `${to}.new`;
    await rm(temporary, { force: true });
    await link(from, temporary);
    await rename(temporary, to);
    // rename(2) does nothing if both names refer to the same file, which leaves the temporary name behind.
    await rm(temporary, { force: true });
  },
  move,
  empty: async (directory) => {
    const names = await listDirectory(directory);
    for (const name of names) await rm(join(directory, name), { recursive: true, force: true });
  },
  inspect,
};

async function run(command: Command, signal: AbortSignal): Promise<CommandResult> {
  const { logPath } = command;
  if (logPath !== undefined) await makePrivateFile(logPath);
  const output = logPath === undefined ? ("pipe" as const) : { file: logPath, append: true };
  const result = await execa(command.file, command.args, {
    stdin: "ignore",
    stdout: output,
    stderr: output,
    timeout: command.timeoutMs,
    forceKillAfterDelay: 2000,
    cancelSignal: signal,
    reject: false,
  });
  signal.throwIfAborted();
  // The command neither exited nor was killed, so it never started, for example because the binary is missing.
  if (result.exitCode === undefined && !result.isTerminated && !result.timedOut) throw result as Error;
  return { exitCode: result.exitCode, stdout: result.stdout ?? "", stderr: result.stderr ?? "" };
}

async function converse(socketPath: string, line: string, timeoutMs = 1000): Promise<string | undefined> {
  const socket = connect(socketPath);
  socket.setTimeout(timeoutMs, () => socket.destroy(new Error("no response")));
  socket.write(`${line}\n`);
  try {
    return await text(socket);
  } catch {
    return undefined;
  }
}

async function move(from: string, to: string): Promise<void> {
  await mkdir(dirname(to), { recursive: true, mode: 0o700 });
  try {
    await rename(from, to);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT") return;
    if (code !== "EXDEV") throw error;
    // rename(2) reports EXDEV before it checks whether the source exists.
    if (!(await pathExists(from))) return;
    await cp(from, to, { recursive: true, preserveTimestamps: true });
    await execa("sync", ["--file-system", dirname(to)]);
    await rm(from, { recursive: true, force: true });
  }
}

async function patchFile(path: string, patch: (content: Uint8Array) => FilePatch): Promise<void> {
  await using file = await open(path, "r+");
  const { offset, bytes } = patch(await file.readFile());
  await file.write(bytes, 0, bytes.length, offset);
  await file.sync();
}

async function makePrivateFile(path: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  const file = await open(path, "a", 0o600);
  await file.close();
}

async function setKernelParameter(name: string, value: string): Promise<boolean> {
  const path = `/proc/sys/${name.replaceAll(".", "/")}`;
  const present = await readFileIfExists(path);
  if (present === undefined) return false;
  if (present.toString("utf8").trim() !== value) await writeFile(path, value);
  return true;
}

async function inspect(): Promise<HostFacts> {
  const { type } = await statfs("/sys/fs/cgroup");
  const resolvConf = await readFileIfExists("/etc/resolv.conf");
  const appArmor = await readFileIfExists("/sys/module/apparmor/parameters/enabled");
  return {
    cgroupVersion: type === CGROUP2_MAGIC ? 2 : 1,
    canLowerOomScore: canLowerOomScore(await readFile("/proc/self/status", "utf8")),
    hasAppArmor: appArmor?.toString("utf8").trim() === "Y",
    isContainer: (await readFileIfExists("/run/systemd/container")) !== undefined,
    hasResolvConf: resolvConf !== undefined,
    nameservers: await readNameservers(),
  };
}
