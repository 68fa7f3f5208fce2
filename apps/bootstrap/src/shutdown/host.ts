import { existsSync } from "node:fs";
import { mkdir, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { ShutdownPlan, STORAGE_FLUSH_PROGRAM } from "@cluster-os/api";
import { runProgram, systemUnits, tryProgram } from "@cluster-os/host";
import type { Timeouts } from "@cluster-os/std";
import { readFileIfExists, writeFileAtomic } from "@cluster-os/std/drivers";

/** What a shutdown needs from this node. */
export interface PowerHost {
  readPlan(): Promise<ShutdownPlan | undefined>;
  /** Stores a plan until the next boot, and shows `notice` at each login. Without arguments, removes both. */
  writePlan(planned?: { readonly plan: ShutdownPlan; readonly notice: string }): Promise<void>;
  /** Writes to the users' terminals. It never fails. */
  warn(message: string): Promise<void>;
  powerOff(deadlineS: number): Promise<void>;
  /** Whether a poweroff or reboot has begun, for any reason. */
  isStopping(): Promise<boolean>;
  hasStorage(): boolean;
  flush(): Promise<unknown>;
}

const PLAN_PATH = "/run/cluster-os/shutdown.json";
const NOTICE_PATH = "/run/motd.d/cluster-os-shutdown";
/** Keeps slurmd from starting, and gives slurm-stop-jobs the seconds that jobs get. */
const POWERING_OFF_PATH = "/run/cluster-os/powering-off";
/** The time that a forced poweroff needs. */
const FORCE_S = 20;
const QUERY_MS = 5_000;
const LOGIND = ["org.freedesktop.login1", "/org/freedesktop/login1", "org.freedesktop.login1.Manager"];

export function systemPower(timeouts: Timeouts): PowerHost {
  const query = (program: string, ...args: readonly string[]): Promise<string> =>
    tryProgram(program, args, { timeoutMs: timeouts.ms(QUERY_MS) }).then(
      ({ stdout }) => stdout,
      () => "",
    );
  return {
    async readPlan() {
      const content = await readFileIfExists(PLAN_PATH);
      return content && ShutdownPlan.parse(JSON.parse(content.toString()));
    },
    async writePlan(planned) {
      if (!planned) {
        for (const path of [PLAN_PATH, NOTICE_PATH]) await rm(path, { force: true });
        return;
      }
      await writeFileAtomic(PLAN_PATH, JSON.stringify(planned.plan), { mode: 0o644 });
      await mkdir(dirname(NOTICE_PATH), { recursive: true, mode: 0o755 });
      await writeFileAtomic(NOTICE_PATH, `\n${planned.notice}\n`, { mode: 0o644 });
    },
    warn: async (message) => void (await query("wall", "--timeout=1", message)),
    async powerOff(deadlineS) {
      await writeFileAtomic(POWERING_OFF_PATH, `${Math.floor(deadlineS / 2)}\n`, { mode: 0o644 });
      await query("systemd-run", ...deadlineService(deadlineS));
      // Jobs then stop while the kubelet delays the poweroff, and while slurmctld can still requeue them.
      await systemUnits.command("stop", "slurmd.service", { wait: false }).catch(() => {});
      await runProgram("systemctl", ["poweroff", "--check-inhibitors=no"]).catch(() =>
        // Without logind, which may have hung or may be handling another poweroff.
        runProgram("systemctl", [
          "start",
          "--no-block",
          "--job-mode=replace-irreversibly",
          "poweroff.target",
        ]),
      );
    },
    // While the kubelet delays a poweroff, only logind knows of it.
    isStopping: async () =>
      existsSync(POWERING_OFF_PATH) ||
      (await query("busctl", "get-property", ...LOGIND, "PreparingForShutdown")) === "b true" ||
      (await query("systemctl", "is-system-running")) === "stopping",
    hasStorage: () => existsSync(STORAGE_FLUSH_PROGRAM),
    flush: () => runProgram(STORAGE_FLUSH_PROGRAM, []),
  };
}

/** A service that outlives the others. Shortly before the deadline, it unmounts shared storage and forces the poweroff. */
function deadlineService(deadlineS: number): readonly string[] {
  const properties = [
    "DefaultDependencies=no",
    "ExecStopPost=-/usr/lib/cluster-os/libexec/storage-unmount --now",
    "KillMode=process",
    "SuccessAction=poweroff-force",
  ];
  return [
    "--unit=cluster-os-shutdown-deadline",
    "--no-block",
    ...properties.map((property) => `--property=${property}`),
    "sleep",
    String(deadlineS - FORCE_S),
  ];
}
