/** The output of the commands that show where SSH listens on this host. A field is undefined if its command failed. */
export interface SshFacts {
  /** `sshd -T`: the effective configuration. */
  readonly effective: string | undefined;
  /** The concatenated configuration files. They are used only if `sshd -T` fails. */
  readonly configuration: string | undefined;
  /** `systemctl show --property=Listen ssh.socket sshd.socket`: the ports of socket activation. */
  readonly sockets: string | undefined;
  /** `ss -Hltnpe`: all listening TCP sockets, with their processes and owners. */
  readonly waiting: string | undefined;
}

/** SSH's IANA port. */
export const SSH_PORT = 22;

/**
 * Returns every port on which SSH may listen, in ascending order. An extra port is harmless, while a missing one would lock out
 * the administrator. So port 22 is included unless sshd itself reports other ports. Listening sockets count too, because sshd
 * reports its configuration and keeps its old ports until it restarts.
 */
export function sshPorts({ effective, configuration, sockets, waiting }: SshFacts): readonly number[] {
  const reported = [
    ...portsOf(effective ?? ""),
    ...socketUnitPorts(sockets ?? ""),
    ...sshdListeningPorts(waiting ?? ""),
  ];
  const fallback = effective === undefined ? [...portsOf(configuration ?? ""), SSH_PORT] : [];
  const all = [...new Set([...reported, ...fallback])].filter((port) => port >= 1 && port <= 65_535);
  return all.length === 0 ? [SSH_PORT] : all.sort((left, right) => left - right);
}

/** Extracts the ports of `port 2222` and `listenaddress [::]:2222`. Configuration files may use any case, and `=`. */
function portsOf(text: string): readonly number[] {
  return text.split("\n").flatMap((line) => {
    const [, keyword = "", value = ""] = /^\s*([A-Za-z]+)(?:\s+|\s*=\s*)"?([^\s"]+)/.exec(line) ?? [];
    if (keyword.toLowerCase() === "port") return [Number(value)];
    const port =
      keyword.toLowerCase() === "listenaddress" ? /^(?:[^:]+|\[.*\]):(\d+)$/.exec(value)?.[1] : undefined;
    return port === undefined ? [] : [Number(port)];
  });
}

/** Parses lines such as `Listen=[::]:22 (Stream)`. */
function socketUnitPorts(text: string): readonly number[] {
  return [...text.matchAll(/^Listen=.*?:(\d+) \(Stream\)$/gm)].map(([, port]) => Number(port));
}

/**
 * Parses lines such as `LISTEN 0 128 [::]:22 [::]:* users:(("sshd",pid=845,fd=4)) uid:1000 ino:7 sk:1`. Root's sockets have no
 * `uid:`. sshd also listens on ports that it forwards for logged-in users. Those sockets belong to the user or are on loopback,
 * and are skipped.
 */
function sshdListeningPorts(text: string): readonly number[] {
  return text.split("\n").flatMap((line) => {
    const [, address = "", port, processes = ""] =
      /^LISTEN\s+\d+\s+\d+\s+(\S+):(\d+)\s+\S+\s+(.*)/.exec(line) ?? [];
    const isLoginPort = !/^(127\.|\[::1\]|\[::ffff:127\.)/.test(address) && !/ uid:\d/.test(processes);
    return isLoginPort && processes.includes('("sshd",') ? [Number(port)] : [];
  });
}
