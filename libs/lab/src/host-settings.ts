/** A sysctl that a lab changes. It is restored when the host's last lab goes down. */
export interface HostSetting {
  /** The path below /proc/sys. */
  readonly name: string;
  /** The minimum that a lab's machines need. Undefined if the setting is only restored. */
  readonly least?: number;
}

/** The sysctls that machines share with their host. */
export const HOST_SETTINGS: readonly HostSetting[] = [
  // Each machine's systemd, container runtime and kubelet use about 20 instances, all as the same user. When none are left,
  // different units fail on each run. Five machines exhaust the kernel's default of 128.
  { name: "fs/inotify/max_user_instances", least: 1024 },
  // The machines' packages and kubelets change these, and they are not namespaced.
  { name: "fs/inotify/max_user_watches" },
  { name: "kernel/keys/root_maxbytes" },
  { name: "kernel/keys/root_maxkeys" },
  { name: "kernel/panic" },
  { name: "kernel/panic_on_oops" },
  { name: "vm/overcommit_memory" },
];

export type SettingValues = Readonly<Record<string, string>>;

/** Returns the values to write so that each setting reaches its minimum. Never lowers a value. */
export function planRaise(settings: readonly HostSetting[], current: SettingValues): SettingValues {
  return Object.fromEntries(
    settings.flatMap(({ name, least }) => {
      const value = current[name];
      return least === undefined || value === undefined || Number(value) >= least
        ? []
        : [[name, String(least)]];
    }),
  );
}

/** Returns the values to write to restore `saved`, including those that the machines' packages have changed. */
export function planRestore(saved: SettingValues, current: SettingValues): SettingValues {
  return Object.fromEntries(
    Object.entries(saved).filter(([name, value]) => current[name] !== undefined && current[name] !== value),
  );
}
