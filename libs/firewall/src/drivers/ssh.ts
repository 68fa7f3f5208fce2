import { glob, readFile } from "node:fs/promises";
import { execa } from "execa";
import { Timeouts } from "@cluster-os/std";
import type { SshFacts } from "../ssh-ports.ts";

const SSHD = "/usr/sbin/sshd";
const FILES = ["/etc/ssh/sshd_config", "/etc/ssh/sshd_config.d/*.conf"];
const SOCKETS = ["ssh.socket", "sshd.socket"];
const TCP_TABLES = ["/proc/net/tcp", "/proc/net/tcp6"];
const TCP_LISTEN = "0A";
const CACHE_MS = 3_600_000;

/** Queries sshd, its configuration files, systemd and the kernel for SSH's ports. A source that fails is omitted. */
export async function readSshFacts(timeouts = Timeouts.DEFAULT): Promise<SshFacts> {
  const [effective, configuration, sockets, waiting] = await Promise.all([
    outputOf(timeouts, SSHD, "-T"),
    readFiles(),
    outputOf(timeouts, "systemctl", "show", "--property=Listen", ...SOCKETS),
    outputOf(timeouts, "ss", "-Hltnpe"),
  ]);
  return { effective, configuration, sockets, waiting };
}

/**
 * Returns a cached {@link readSshFacts}, which starts three processes. They run again when sshd's configuration files or the
 * host's listening TCP sockets have changed, and otherwise once an hour.
 */
export function cachedSshFacts(
  clock: { now(): number },
  { timeouts = Timeouts.DEFAULT, read = readSshFacts, fingerprint = readFingerprint } = {},
): () => Promise<SshFacts> {
  let cached: { readonly key: string; readonly at: number; readonly facts: SshFacts } | undefined;
  return async () => {
    const key = await fingerprint();
    if (cached?.key === key && clock.now() - cached.at < CACHE_MS) return cached.facts;
    const facts = await read(timeouts);
    // Without `ss`'s response, a port on which sshd still listens could be missing.
    cached = facts.waiting === undefined ? undefined : { key, at: clock.now(), facts };
    return facts;
  };
}

/** The configuration, and the address and inode of each listening socket. See proc_net(5). */
async function readFingerprint(): Promise<string> {
  const tables = await Promise.all(TCP_TABLES.map((path) => readFile(path, "utf8").catch(() => "")));
  const listeners = tables
    .flatMap((table) => table.split("\n").filter((line) => line.includes(` ${TCP_LISTEN} `)))
    .map((line) => line.trim().split(/\s+/))
    .flatMap((fields) => (fields[3] === TCP_LISTEN ? `${fields[1]} ${fields[9]}` : []));
  return [await readFiles(), ...listeners.sort()].join("\n");
}

async function outputOf(
  timeouts: Timeouts,
  command: string,
  ...args: readonly string[]
): Promise<string | undefined> {
  const { stdout, exitCode } = await execa(command, args, {
    reject: false,
    stdin: "ignore",
    timeout: timeouts.ms(5_000),
  });
  return exitCode === 0 ? stdout : undefined;
}

async function readFiles(): Promise<string> {
  const texts: string[] = [];
  for await (const path of glob(FILES)) texts.push(await readFile(path, "utf8").catch(() => ""));
  return texts.join("\n");
}
