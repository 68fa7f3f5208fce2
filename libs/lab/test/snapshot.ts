import { readdir, readFile, readlink, stat } from "node:fs/promises";

/** The host resources that have a lab's name or are in its directory. */
export interface Traces {
  /** Mounts of any process. */
  readonly mounts: readonly string[];
  readonly namespaces: readonly string[];
  readonly cgroups: readonly string[];
  readonly processes: readonly string[];
  readonly loopDevices: readonly string[];
}

/** Searches for a lab's resources, including in other processes' namespaces. Ignores unrelated activity on the host. */
export async function findTraces(lab: string, stateDirectory: string): Promise<Traces> {
  const prefix = `cos-${lab}-`;
  const isOurs = (text: string): boolean =>
    text.includes(prefix) || text.includes(`${stateDirectory}/${lab}`);
  const pids = (await readdir("/proc")).filter(
    (entry) => /^\d+$/.test(entry) && entry !== String(process.pid),
  );
  const mounts = new Set<string>();
  const processes = new Set<string>();
  for (const pid of pids) {
    const [mountinfo, cmdline, cgroup] = await Promise.all(
      ["mountinfo", "cmdline", "cgroup"].map((file) =>
        readFile(`/proc/${pid}/${file}`, "utf8").catch(() => ""),
      ),
    );
    for (const line of (mountinfo ?? "").split("\n").filter(isOurs)) mounts.add(line);
    // Match a machine's processes by cgroup, because they can have any name, and its launchers by their arguments.
    const isLaunch = cmdline?.includes(`--directory=${stateDirectory}/${lab}/`) === true;
    if (isLaunch || cgroup?.includes(prefix) === true)
      processes.add(`${pid} ${cmdline?.replaceAll("\0", " ")}`);
  }
  return {
    mounts: [...mounts],
    namespaces: (await readdir("/run/netns").catch(() => [])).filter(isOurs),
    cgroups: await cgroupsNamed(prefix, "/sys/fs/cgroup"),
    processes: [...processes],
    loopDevices: await loopDevices(isOurs),
  };
}

async function cgroupsNamed(prefix: string, directory: string): Promise<string[]> {
  const entries = await readdir(directory, { withFileTypes: true }).catch(() => []);
  const directories = entries.filter((entry) => entry.isDirectory());
  const below = await Promise.all(
    directories.map((entry) => cgroupsNamed(prefix, `${directory}/${entry.name}`)),
  );
  return [
    ...directories
      .filter((entry) => entry.name.startsWith(prefix))
      .map((entry) => `${directory}/${entry.name}`),
    ...below.flat(),
  ];
}

async function loopDevices(isOurs: (text: string) => boolean): Promise<string[]> {
  const devices = (await readdir("/sys/block")).filter((name) => name.startsWith("loop"));
  const files = await Promise.all(
    devices.map(
      async (name) =>
        `${name} ${await readFile(`/sys/block/${name}/loop/backing_file`, "utf8").catch(() => "")}`,
    ),
  );
  return files.filter(isOurs);
}

/** Reads the host properties that a lab must never change. */
export async function hostSnapshot(): Promise<object> {
  const nullStat = await stat("/dev/null");
  const setting = (name: string): Promise<string> => readFile(`/proc/sys/${name}`, "utf8").catch(() => "");
  return {
    null: `${nullStat.mode.toString(8)} ${nullStat.uid}:${nullStat.gid}`,
    network: await readlink("/proc/self/ns/net"),
    hostname: await setting("kernel/hostname"),
    corePattern: await setting("kernel/core_pattern"),
    forwarding: await setting("net/ipv4/ip_forward"),
    namespaceDirectory: (await readFile("/proc/self/mountinfo", "utf8")).includes(" /run/netns "),
  };
}
