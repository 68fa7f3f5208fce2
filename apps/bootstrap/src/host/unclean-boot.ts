import { existsSync } from "node:fs";
import { uptime } from "node:os";
import type { Problem } from "@cluster-os/api";
import { readTextIfExists } from "@cluster-os/std/drivers";

/** Written by libexec/boot-record. */
const MARKER = "/run/cluster-os-unclean-boot";
const BOOT_STATUS = "/sys/class/watchdog/watchdog0/bootstatus";
/** WDIOF_CARDRESET. Many watchdogs never set it. */
const WATCHDOG_RESET = 0x20;
const REPORTED_FOR_S = 24 * 3600;

export interface UncleanBoot {
  readonly uptimeSeconds: number;
  readonly watchdogStatus: number;
}

export function uncleanBootProblems({ uptimeSeconds, watchdogStatus }: UncleanBoot): readonly Problem[] {
  if (uptimeSeconds >= REPORTED_FOR_S) return [];
  const cause =
    (watchdogStatus & WATCHDOG_RESET) === 0
      ? "it lost power, crashed or was reset"
      : "it hung, and its watchdog reset it";
  const advice = `see journalctl --boot=-1 there; this notice ends a day after the boot, or with: rm ${MARKER}`;
  return [
    { kind: "unclean-boot", message: `the node started without a clean shutdown: ${cause}; ${advice}` },
  ];
}

export async function readBootProblems(): Promise<readonly Problem[]> {
  if (!existsSync(MARKER)) return [];
  const status = await readTextIfExists(BOOT_STATUS).catch(() => undefined);
  return uncleanBootProblems({ uptimeSeconds: uptime(), watchdogStatus: Number(status ?? 0) });
}
