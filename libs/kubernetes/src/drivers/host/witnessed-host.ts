import { K3S } from "../../k3s-settings.ts";
import { RUN_FOLDER } from "../../settings.ts";
import type { Command, Host } from "./host.ts";

/** Commands that leave a machine as it is, if it is as it should be. Whatever is not among them counts as a change. */
const LOOKS = [
  /^systemctl (--no-block )?(start|is-active) /,
  /^iptables .* -[CS] /,
  /^modprobe /,
  /^ctr -n k8s\.io (containers|tasks) list/,
  new RegExp(`^${K3S.linkImages} `),
  // A certificate for whoever runs it, which it gets anew whenever it starts.
  /^kubeadm kubeconfig user /,
];

/**
 * The same machine, with somebody who is told of each change that is made to it: a file that is another one now, or a command that is no
 * mere look. Nothing of a file but its path is told.
 */
export function witnessedHost(host: Host, onChange: (change: string) => void): Host {
  return {
    ...host,
    run: (command, signal) => {
      if (!isLook(command)) onChange([command.file, ...command.args].join(" "));
      return host.run(command, signal);
    },
    writeFile: async (path, content, mode) => {
      const isChanged = await host.writeFile(path, content, mode);
      if (isChanged && !isPassing(path)) onChange(`write ${path}`);
      return isChanged;
    },
    move: (from, to) => {
      onChange(`move ${from} ${to}`);
      return host.move(from, to);
    },
    converse: (socketPath, line) => {
      if (!line.startsWith("show ")) onChange(`tell ${socketPath}: ${line}`);
      return host.converse(socketPath, line);
    },
  };
}

/** Configuration for a single command, and certificates of a program for itself. */
function isPassing(path: string): boolean {
  return path.startsWith(`${RUN_FOLDER}/`) || path.endsWith(".kubeconfig");
}

function isLook({ file, args }: Command): boolean {
  const line = [file, ...args].join(" ");
  return LOOKS.some((look) => look.test(line));
}
