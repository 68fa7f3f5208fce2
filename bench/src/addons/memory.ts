import type { Machine } from "@cluster-os/lab";

/** The command line of each component's main processes. */
const COMMANDS = {
  policies: /^\/addons network-policy/,
  metrics: /^\/addons metrics-server/,
  api: /haproxy .*\/run\/cluster-os-api\/|\/libexec\/api-address /,
} as const;

export type Component = keyof typeof COMMANDS;

export interface Usage {
  readonly rssMib: number;
  /** Pages that processes share are divided among them. Lab machines also share pages with each other. */
  readonly pssMib: number;
}

export interface NodeMemory extends Readonly<Record<Component, Usage>> {
  readonly machine: string;
}

interface Process {
  readonly pid: number;
  readonly parent: number;
  readonly rssKib: number;
  readonly pssKib: number;
  readonly command: string;
}

/** Throws unless the policy controller runs on every machine, and metrics-server on one. */
export async function measureMemory(machines: readonly Machine[]): Promise<readonly NodeMemory[]> {
  const nodes = await Promise.all(
    machines.map(async (machine) => ({
      machine: machine.name,
      ...usageIn(await machine.run(["ps", "-eww", "-o", "pid=,ppid=,rss=,pss=,args="])),
    })),
  );
  if (
    nodes.some(({ policies }) => policies.rssMib === 0) ||
    nodes.every(({ metrics }) => metrics.rssMib === 0)
  )
    throw new Error(
      "the add-ons do not run on all nodes; run `make cluster`, and wait until `kubectl top nodes` works",
    );
  return nodes;
}

/** `listing` has a line for each process: PID, parent, RSS and PSS in KiB, and command line. A pod counts with its shim and sandbox. */
export function usageIn(listing: string): Readonly<Record<Component, Usage>> {
  const processes = listing.split("\n").flatMap(parseProcess);
  const usageOf = (component: Component): Usage => {
    const roots = processes
      .filter(({ command }) => COMMANDS[component].test(command))
      .map(({ pid, parent }) => {
        const isInPod = processes.some(
          (one) => one.pid === parent && one.command.includes("containerd-shim"),
        );
        return isInPod ? parent : pid;
      });
    const members = processes.filter(({ pid, parent }) => roots.includes(pid) || roots.includes(parent));
    return {
      rssMib: members.reduce((sum, { rssKib }) => sum + rssKib, 0) / 1024,
      pssMib: members.reduce((sum, { pssKib }) => sum + pssKib, 0) / 1024,
    };
  };
  return { policies: usageOf("policies"), metrics: usageOf("metrics"), api: usageOf("api") };
}

function parseProcess(line: string): readonly Process[] {
  const [, pid, parent, rss, pss, command] = /^ *(\d+) +(\d+) +(\d+) +(\d+) (.*)/.exec(line) ?? [];
  if (command === undefined) return [];
  return [{ pid: Number(pid), parent: Number(parent), rssKib: Number(rss), pssKib: Number(pss), command }];
}
