import type { CephDaemon } from "@cluster-os/storage";
import type { CephNode } from "./node.ts";

/** systemd restarts a daemon that fails. This repeats the start for one that was stopped by hand. */
const REPEAT_START_MS = 60_000;

export function unitOf(daemon: CephDaemon): string {
  return `cluster-os-ceph-${daemon}.service`;
}

export function systemctl({ host, patience }: CephNode, ...args: string[]): Promise<string> {
  return host.run("systemctl", args, 90_000 * patience);
}

/** The unit of one of Ceph's daemons. Both methods are cheap to call in every round. */
export class Daemon {
  readonly #node: CephNode;
  readonly #unit: string;
  #startedAt: number | undefined;
  #isStopped = false;

  constructor(node: CephNode, daemon: CephDaemon) {
    this.#node = node;
    this.#unit = unitOf(daemon);
  }

  async start(): Promise<void> {
    const now = this.#node.clock.now();
    if (this.#startedAt !== undefined && now - this.#startedAt < REPEAT_START_MS) return;
    this.#isStopped = false;
    await systemctl(this.#node, "start", "--no-block", this.#unit);
    this.#startedAt = now;
  }

  async stop(): Promise<void> {
    if (this.#isStopped) return;
    this.#startedAt = undefined;
    await systemctl(this.#node, "stop", this.#unit);
    this.#isStopped = true;
  }
}
