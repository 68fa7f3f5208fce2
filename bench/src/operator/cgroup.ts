import { access, mkdir, readFile, rmdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { waitFor } from "@cluster-os/std/drivers";

const ROOT = "/sys/fs/cgroup";
const PERIOD_US = 100_000;

export interface Limits {
  readonly memoryBytes: number;
  readonly cpus: number;
}

/** The control files, which differ between the two cgroup versions (cgroups(7)). */
interface Files {
  readonly directories: readonly string[];
  readonly limits: (limits: Limits) => Readonly<Record<string, string>>;
  readonly charged: string;
  readonly peak: string;
  readonly cpuStat: string;
}

/** A cgroup with CPU and memory limits, like the one that a kubelet creates for a container. Needs root. */
export class Cgroup implements AsyncDisposable {
  readonly #files: Files;

  private constructor(files: Files) {
    this.#files = files;
  }

  static async create(name: string, limits: Limits): Promise<Cgroup> {
    const isUnified = await access(`${ROOT}/cgroup.controllers`).then(
      () => true,
      () => false,
    );
    if (isUnified) await writeFile(`${ROOT}/cgroup.subtree_control`, "+cpu +memory");
    const files = isUnified ? v2Files(name) : v1Files(name);
    for (const directory of files.directories) {
      // Remove a killed run's cgroup, which still has its limits and counters.
      await rmdir(directory).catch(() => {});
      await mkdir(directory);
    }
    for (const [file, text] of Object.entries(files.limits(limits))) await writeFile(file, text);
    return new Cgroup(files);
  }

  /** The cgroup.procs files. A process joins the cgroup by writing its PID to each. */
  get procsFiles(): readonly string[] {
    return this.#files.directories.map((directory) => join(directory, "cgroup.procs"));
  }

  /** Returns the current and peak memory charged against the limit, in bytes. */
  async memory(): Promise<{ readonly charged: number; readonly peak: number }> {
    const read = async (file: string): Promise<number> => Number(await readFile(file, "utf8"));
    return { charged: await read(this.#files.charged), peak: await read(this.#files.peak) };
  }

  /** Returns the number of 100 ms periods in which the cgroup was throttled. */
  async throttledPeriods(): Promise<number> {
    const stat = await readFile(this.#files.cpuStat, "utf8");
    return Number(/^nr_throttled ([0-9]+)$/m.exec(stat)?.[1]);
  }

  /** Removes the cgroup as soon as all its processes have exited. */
  async [Symbol.asyncDispose](): Promise<void> {
    for (const directory of this.#files.directories) {
      const removed = () => rmdir(directory).then(() => true);
      await waitFor(removed, { what: `the removal of ${directory}`, timeoutMs: 5000 });
    }
  }
}

function v2Files(name: string): Files {
  const directory = `${ROOT}/${name}`;
  return {
    directories: [directory],
    limits: ({ memoryBytes, cpus }) => ({
      [`${directory}/memory.max`]: String(memoryBytes),
      [`${directory}/cpu.max`]: `${Math.round(cpus * PERIOD_US)} ${PERIOD_US}`,
    }),
    charged: `${directory}/memory.current`,
    peak: `${directory}/memory.peak`,
    cpuStat: `${directory}/cpu.stat`,
  };
}

function v1Files(name: string): Files {
  const [memory, cpu] = [`${ROOT}/memory/${name}`, `${ROOT}/cpu/${name}`];
  return {
    directories: [memory, cpu],
    limits: ({ memoryBytes, cpus }) => ({
      [`${memory}/memory.limit_in_bytes`]: String(memoryBytes),
      [`${cpu}/cpu.cfs_period_us`]: String(PERIOD_US),
      [`${cpu}/cpu.cfs_quota_us`]: String(Math.round(cpus * PERIOD_US)),
    }),
    charged: `${memory}/memory.usage_in_bytes`,
    peak: `${memory}/memory.max_usage_in_bytes`,
    cpuStat: `${cpu}/cpu.stat`,
  };
}
