import { K3S } from "../../k3s-settings.ts";
import { RUN_DIRECTORY } from "../../settings.ts";
import type { Command, Host } from "./host.ts";

/** Commands that change nothing on a host that is already in the desired state. Any other command counts as a change. */
const NON_MUTATING_COMMANDS = [
  /^systemctl (--no-block )?(start|is-active) /,
  /^iptables .* -[CS] /,
  /^modprobe /,
  /^ctr -n k8s\.io (containers|tasks) list/,
  new RegExp(`^${K3S.linkImages} `),
  // Issues a certificate for the calling process, which requests a new one at each start.
  /^kubeadm kubeconfig user /,
];

/**
 * Wraps a host so that `onChange` is called for each changed file and each mutating command. It receives file paths, but never
 * file contents.
 */
export function observedHost(host: Host, onChange: (change: string) => void): Host {
  return {
    ...host,
    run: (command, signal) => {
      if (!isNonMutating(command)) onChange([command.file, ...command.args].join(" "));
      return host.run(command, signal);
    },
    writeFile: async (path, content, mode) => {
      const isChanged = await host.writeFile(path, content, mode);
      if (isChanged && !isTransient(path)) onChange(`write ${path}`);
      return isChanged;
    },
    move: (from, to) => {
      onChange(`move ${from} ${to}`);
      return host.move(from, to);
    },
    converse: (socketPath, line, timeoutMs) => {
      if (!line.startsWith("show ")) onChange(`send to ${socketPath}: ${line}`);
      return host.converse(socketPath, line, timeoutMs);
    },
  };
}

/** Matches the configuration of a single command, and kubeconfigs that a process issues for itself. */
function isTransient(path: string): boolean {
  return path.startsWith(`${RUN_DIRECTORY}/`) || path.endsWith(".kubeconfig");
}

function isNonMutating({ file, args }: Command): boolean {
  const line = [file, ...args].join(" ");
  return NON_MUTATING_COMMANDS.some((pattern) => pattern.test(line));
}
