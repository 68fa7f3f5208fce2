import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { execa } from "execa";
import { Timeouts } from "@cluster-os/std";
import { readTextIfExists, writeFileIfChanged } from "@cluster-os/std/drivers";
import { timeServersOfLease } from "../lease.ts";
import type { TimeAction, TimeObserved } from "../plan.ts";
import { canSetClock } from "./can-set-clock.ts";
import { readFallbackPool } from "./fallback-pool.ts";
import { measureClock } from "./measure-clock.ts";
import { saveClock } from "./save-clock.ts";

// Paths that Debian's chrony and its AppArmor profile expect.
const CONFIG = "/etc/chrony/cluster-os.conf";
const SOURCES = "/etc/chrony/sources.d/cluster-os.sources";
const PID_FILE = "/run/chrony/chronyd.pid";
const LEASES = "/run/systemd/netif/leases";
const UNIT = "chrony.service";
const POOL_TRUSTED = "/var/lib/cluster-os/time-pool-trusted";

/** The host's chrony service: Debian's unit with the Cluster-OS configuration. */
export class HostChrony {
  readonly #timeouts: Timeouts;

  constructor(timeouts = Timeouts.DEFAULT) {
    this.#timeouts = timeouts;
  }

  /** Returns chrony's current state. Only reads files, so it is cheap to poll. */
  async observe(): Promise<TimeObserved> {
    return {
      config: await readTextIfExists(CONFIG),
      sources: await readTextIfExists(SOURCES),
      isRunning: await isAlive(await readTextIfExists(PID_FILE)),
    };
  }

  /** Time servers that DHCP offered to systemd-networkd. For other DHCP clients, Debian's hooks write chrony's files directly. */
  async offered(): Promise<readonly string[]> {
    const leases = await readdir(LEASES).catch(() => []);
    const texts = await Promise.all(leases.map((name) => readTextIfExists(join(LEASES, name))));
    return texts.flatMap((text) => timeServersOfLease(text ?? ""));
  }

  /** The public pool to use where no source is configured or offered; undefined if there is none. */
  fallbackPool(): Promise<string | undefined> {
    return readFallbackPool();
  }

  /** Returns how far this clock is ahead of these sources in milliseconds, or undefined if none responds or it cannot be set. */
  async measure(sources: readonly string[], signal: AbortSignal): Promise<number | undefined> {
    return (await canSetClock()) ? measureClock(sources, signal, this.#timeouts) : undefined;
  }

  /** Returns whether this server has verified that following the pool does not step the cluster's time back too far. */
  async isPoolTrusted(): Promise<boolean> {
    return (await readTextIfExists(POOL_TRUSTED)) !== undefined;
  }

  async setPoolTrusted(isTrusted: boolean): Promise<void> {
    if (isTrusted) await writeFileIfChanged(POOL_TRUSTED, "yes\n", { mode: 0o644 });
    else await rm(POOL_TRUSTED, { force: true });
  }

  /** Ensures that the next boot does not start earlier than now. */
  saveClock(): Promise<void> {
    return saveClock();
  }

  async act(action: TimeAction, signal: AbortSignal): Promise<void> {
    switch (action.kind) {
      case "write-config":
        await writeFileIfChanged(CONFIG, action.text, { mode: 0o644 });
        return;
      case "write-sources":
        await writeFileIfChanged(SOURCES, action.text, { mode: 0o644 });
        return;
      case "restart":
        await execa("systemctl", ["restart", UNIT], { cancelSignal: signal });
        return;
      case "reload-sources":
        await execa("chronyc", ["reload", "sources"], { cancelSignal: signal });
        return;
      default:
        action satisfies never;
    }
  }
}

async function isAlive(pidText: string | undefined): Promise<boolean> {
  const pid = pidText?.trim() ?? "";
  if (!/^[0-9]+$/.test(pid)) return false;
  return (await readTextIfExists(`/proc/${pid}/comm`))?.trim() === "chronyd";
}
