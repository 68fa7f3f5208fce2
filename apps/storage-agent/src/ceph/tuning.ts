import { stat } from "node:fs/promises";
import { DISK_SAMPLE_MS, OsdLatency, recoveryPause, SMALLEST_CACHES } from "@cluster-os/storage";
import type { CephNode } from "./node.ts";

const TIMEOUT_MS = 5_000;

/** Changes the settings of running daemons, which read ceph.conf only when they start. BlueStore cannot resize its cache. */
export class Tuning {
  readonly #node: CephNode;
  readonly #latencies = new Map<string, OsdLatency>();
  /** The last value of each socket's settings, and when that socket was created. */
  readonly #applied = new Map<string, string>();

  constructor(node: CephNode) {
    this.#node = node;
  }

  async apply(osds: readonly { readonly socket: string }[]): Promise<number> {
    const { host, layout, timeouts } = this.#node;
    const { mdsMib, logEntries } = this.#node.desired().caches ?? SMALLEST_CACHES;
    await this.#set(layout.socket("mds"), "mds_cache_memory_limit", `${mdsMib}M`);
    for (const { socket } of osds) {
      const counter = { logger: "osd", counter: "op_latency" };
      const latency = OsdLatency.safeParse(
        await host.queryDaemon(socket, "perf dump", TIMEOUT_MS, counter),
      ).data;
      if (latency === undefined) continue;
      const pause = recoveryPause(this.#latencies.get(socket), latency, timeouts);
      this.#latencies.set(socket, latency);
      await this.#set(socket, "osd_recovery_sleep_hdd", String(pause));
      await this.#set(socket, "osd_max_pg_log_entries", String(logEntries));
    }
    return DISK_SAMPLE_MS;
  }

  async #set(socket: string, name: string, value: string): Promise<void> {
    const created = (await stat(socket).catch(() => undefined))?.mtimeMs;
    const [key, applied] = [`${socket} ${name}`, `${created} ${value}`];
    if (created === undefined || this.#applied.get(key) === applied) return;
    const response = await this.#node.host.queryDaemon(socket, "config set", TIMEOUT_MS, {
      var: name,
      val: [value],
    });
    if (response !== undefined) this.#applied.set(key, applied);
  }
}
