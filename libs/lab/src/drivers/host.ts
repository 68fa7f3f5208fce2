import { constants } from "node:fs";
import { access, readFile, stat, statfs } from "node:fs/promises";
import { delimiter, dirname, join } from "node:path";
import { execa } from "execa";
import { chooseCgroupMode } from "../cgroups.ts";
import type { HostInfo, KernelModule } from "../preflight.ts";
import type { CgroupInfo } from "./cgroup-files.ts";
import { pathExists } from "./layers.ts";
import { readIfExists } from "./processes.ts";

/** Probes the host for the preflight checks. The probes' namespaces and links disappear when their processes exit. */
export async function probeHost(
  stateDirectory: string,
  cgroups: CgroupInfo,
  programs: readonly string[],
  modules: readonly KernelModule[],
): Promise<HostInfo> {
  const isRoot = process.geteuid?.() === 0;
  const [missing, missingModules, canUnshare, canAddVeth, canAddBridge, ipv6, nullStat] = await Promise.all([
    missingPrograms(programs),
    loadModules(modules),
    succeeds("unshare", ["--net", "--mount", "true"]),
    succeeds("unshare", [
      "--net",
      "ip",
      "link",
      "add",
      "cosprobe0",
      "type",
      "veth",
      "peer",
      "name",
      "cosprobe1",
    ]),
    succeeds("unshare", ["--net", "ip", "link", "add", "cosprobe0", "type", "bridge"]),
    readIfExists("/proc/sys/net/ipv6/conf/default/disable_ipv6"),
    stat("/dev/null"),
  ]);
  return {
    isRoot,
    missingPrograms: missing,
    missingModules,
    canUnshare,
    canAddVeth,
    canAddBridge,
    hasIpv6: ipv6?.trim() === "0",
    cgroupMode: chooseCgroupMode(cgroups.hierarchies, cgroups.unifiedControllers),
    nullMode: nullStat.mode & 0o777,
    freeBytes: isRoot ? await freeBytes(stateDirectory) : 0,
    availableBytes: await availableBytes(),
  };
}

/** A path that exists once the kernel has the module, also if it is built in. */
const MODULE_PATHS: Readonly<Record<KernelModule, string>> = {
  overlay: "/sys/module/overlay",
  tun: "/dev/net/tun",
  fuse: "/dev/fuse",
  br_netfilter: "/proc/sys/net/bridge",
};

/** Loads the modules, which a container cannot do itself. Returns those that are still missing. */
export async function loadModules(
  modules: readonly KernelModule[],
  paths = MODULE_PATHS,
): Promise<KernelModule[]> {
  const missing: KernelModule[] = [];
  for (const name of modules) {
    if (!(await pathExists(paths[name]))) await succeeds("modprobe", [name]);
    if (!(await pathExists(paths[name]))) missing.push(name);
  }
  return missing;
}

async function missingPrograms(programs: readonly string[]): Promise<string[]> {
  const directories = (process.env["PATH"] ?? "").split(delimiter);
  const results = await Promise.all(
    programs.map(async (program) => {
      const found = await Promise.all(directories.map((directory) => isExecutable(join(directory, program))));
      return found.includes(true) ? [] : [program];
    }),
  );
  return results.flat();
}

async function availableBytes(): Promise<number> {
  const kibibytes = /^MemAvailable: +([0-9]+) kB$/m.exec(await readFile("/proc/meminfo", "utf8"))?.[1];
  return Number(kibibytes ?? 0) * 1024;
}

async function isExecutable(path: string): Promise<boolean> {
  return access(path, constants.X_OK).then(
    () => true,
    () => false,
  );
}

/** Returns the free space on the file system that contains `directory`, which need not exist yet. */
async function freeBytes(directory: string): Promise<number> {
  try {
    const { bavail, bsize } = await statfs(directory);
    return bavail * bsize;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT" || directory === dirname(directory)) throw error;
    return freeBytes(dirname(directory));
  }
}

async function succeeds(program: string, args: readonly string[]): Promise<boolean> {
  return (await execa(program, args, { reject: false, stdio: "ignore" })).exitCode === 0;
}
