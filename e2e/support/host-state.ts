import { existsSync } from "node:fs";
import { readdir, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { execa } from "execa";
import { LAB } from "./cluster-os.ts";

/** Everything that a lab could leave behind on this host, one line per item. */
export interface HostState {
  readonly mounts: readonly string[];
  readonly namespaces: readonly string[];
  readonly links: readonly string[];
  readonly cgroups: readonly string[];
  readonly loopDevices: readonly string[];
  readonly processes: readonly string[];
}

/** Identifies a process. The start time guards against PID reuse. */
export interface ProcessRef {
  readonly pid: number;
  readonly startTicks: string;
}

export async function hostState(): Promise<HostState> {
  const mounts = (await readFile("/proc/self/mountinfo", "utf8")).trim().split("\n");
  return {
    // Keep the mount point and the source. The IDs are arbitrary.
    mounts: ours(mounts.map((line) => line.split(" ").slice(3).join(" "))),
    namespaces: ours(await listDirectory("/run/netns")),
    links: ours(await lines("ip", ["-oneline", "link", "show"])),
    cgroups: ours((await Promise.all((await ownCgroups()).map(cgroupDirectories))).flat()),
    loopDevices: ours(await lines("losetup", ["--list", "--noheadings", "--output", "NAME,BACK-FILE"])),
    // The host's processes come and go, so only those with the lab's name in their command line count.
    processes: (await commandLines()).filter(
      (line) => line.includes(`cos-${LAB}`) || line.includes(`/${LAB}/m`),
    ),
  };
}

/** Lists all processes in the machines whose init processes have these PIDs. */
export async function processesInside(leaders: readonly number[]): Promise<readonly ProcessRef[]> {
  const namespaces = new Set(await Promise.all(leaders.map((pid) => processNamespace(pid))));
  // An emulator may run in the host's namespace.
  namespaces.delete(await processNamespace(process.pid));
  const refs = await Promise.all(
    (await pids()).map(async (pid) => {
      const inside = leaders.includes(pid) || namespaces.has(await processNamespace(pid));
      const startTicks = inside ? await startTicksOf(pid) : undefined;
      return startTicks === undefined ? [] : [{ pid, startTicks }];
    }),
  );
  return refs.flat();
}

/** Returns those of the processes that still run. */
export async function stillRunning(processes: readonly ProcessRef[]): Promise<readonly ProcessRef[]> {
  const starts = await Promise.all(processes.map(({ pid }) => startTicksOf(pid)));
  return processes.filter(({ startTicks }, index) => starts[index] === startTicks);
}

/** Returns the permission bits of the host's /dev/null, which a badly isolated machine could change. */
export async function nullMode(): Promise<number> {
  return (await stat("/dev/null")).mode & 0o777;
}

/** Drops the entries of other labs on this host, which come and go. Each contains its lab's name. */
function ours(found: readonly string[]): readonly string[] {
  const another = new RegExp(
    `cos-(?!${LAB}-)[a-z][a-z0-9]*-(m[0-9]+|fabric|router|laptop)|cluster-os-lab/(?!${LAB}/)|/draft\\.`,
  );
  return found.filter((line) => !another.test(line)).toSorted();
}

async function lines(program: string, args: readonly string[]): Promise<readonly string[]> {
  const { stdout } = await execa(program, args);
  return stdout.split("\n").filter((line) => line !== "");
}

async function listDirectory(path: string): Promise<readonly string[]> {
  return existsSync(path) ? readdir(path) : [];
}

/**
 * Returns this process's cgroups in every hierarchy. A lab creates its cgroups below them; unrelated ones come and go elsewhere.
 */
async function ownCgroups(): Promise<readonly string[]> {
  const text = await readFile("/proc/self/cgroup", "utf8");
  const directories = text
    .trim()
    .split("\n")
    .map((line) => {
      const [, controllers = "", path = "/"] = /^[0-9]+:([^:]*):(.*)$/.exec(line) ?? [];
      const hierarchy = controllers === "" ? "unified" : controllers.replace("name=", "");
      return join("/sys/fs/cgroup", hierarchy, path);
    });
  return directories.map((directory) => (existsSync(directory) ? directory : "/sys/fs/cgroup"));
}

async function cgroupDirectories(directory: string): Promise<readonly string[]> {
  // Ignore a cgroup that is removed during the walk.
  const entries = await readdir(directory, { withFileTypes: true }).catch(() => []);
  const below = entries.filter((entry) => entry.isDirectory()).map((entry) => join(directory, entry.name));
  return [...below, ...(await Promise.all(below.map(cgroupDirectories))).flat()];
}

async function pids(): Promise<readonly number[]> {
  return (await readdir("/proc")).filter((name) => /^[0-9]+$/.test(name)).map(Number);
}

async function commandLines(): Promise<readonly string[]> {
  const texts = await Promise.all(
    (await pids()).map((pid) => readFile(`/proc/${pid}/cmdline`, "utf8").catch(() => "")),
  );
  return texts.map((text) => text.replaceAll("\0", " ").trim());
}

async function processNamespace(pid: number): Promise<number | undefined> {
  return (await stat(`/proc/${pid}/ns/pid`).catch(() => undefined))?.ino;
}

/** Returns field 22 of proc_pid_stat(5), or undefined if the process has exited or is a zombie. */
async function startTicksOf(pid: number): Promise<string | undefined> {
  const text = await readFile(`/proc/${pid}/stat`, "utf8").catch(() => undefined);
  // The second field may contain spaces, so count from its closing parenthesis. The third field is the state.
  const fields = text?.slice(text.lastIndexOf(")") + 2).split(" ");
  return fields?.[0] === "Z" ? undefined : fields?.[19];
}
