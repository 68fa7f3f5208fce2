import { mkdir, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { systemUnits, tryProgram } from "@cluster-os/host";
import { LendingState, type Command } from "@cluster-os/slurm";
import type { Timeouts } from "@cluster-os/std";
import { readFileIfExists, readJsonIfValid, writeFileIfChanged } from "@cluster-os/std/drivers";

const DIRECTORY = "var/lib/slurm-pool";
const STATE = "state.json";
/** While it exists, the job setup runs slurm-await-memory. */
const CLAIM = "lent";
const PODS_SLICE = "kubepods.slice";
/** The memory limit of all pods, with the kubelet's systemd driver and with its cgroupfs driver. */
const POD_LIMITS = [PODS_SLICE, "kubepods"].flatMap((cgroup) => [
  `sys/fs/cgroup/${cgroup}/memory.max`,
  `sys/fs/cgroup/memory/${cgroup}/memory.limit_in_bytes`,
]);
const HEADROOM_MIB = 512;
const COMMAND_MS = 10_000;

/** The memory of a cgroup that the kernel cannot reclaim. */
async function usedMib(cgroup: string): Promise<number> {
  const stat = (await readFileIfExists(join(cgroup, "memory.stat")))?.toString("utf8") ?? "";
  const lines = stat.matchAll(/^(?:anon|shmem|total_rss|total_shmem) (\d+)$/gm);
  return [...lines].reduce((sum, [, bytes]) => sum + Number(bytes), 0) / 2 ** 20;
}

/** The files, cgroups and programs that lending uses. Files are below `root`. */
export class PoolHost {
  readonly #root: string;
  readonly #directory: string;
  readonly #timeouts: Timeouts;

  constructor(root: string, timeouts: Timeouts) {
    this.#root = root;
    this.#directory = join(root, DIRECTORY);
    this.#timeouts = timeouts;
  }

  /** A damaged file counts as missing, so the state is rebuilt from the placeholder pod. */
  async load(): Promise<LendingState | undefined> {
    return readJsonIfValid(join(this.#directory, STATE), LendingState);
  }

  /** After a crash between the two files, the claim must cover the state. `isGrowing` selects the order that ensures it. */
  async save(state: LendingState, claim: string, isGrowing: boolean): Promise<void> {
    await mkdir(this.#directory, { recursive: true, mode: 0o755 });
    const write = (name: string, text: string) =>
      writeFileIfChanged(join(this.#directory, name), text, { mode: 0o644 });
    if (isGrowing) await write(CLAIM, claim);
    await write(STATE, JSON.stringify(state));
    await (state.claimedMib > 0 ? write(CLAIM, claim) : rm(join(this.#directory, CLAIM), { force: true }));
  }

  async clear(): Promise<void> {
    await rm(this.#directory, { recursive: true, force: true });
  }

  /** The kubelet sets this limit only when it starts. systemd would undo a direct write to its slice at the next reload. */
  async limitPods(memoryMib: number, signal: AbortSignal): Promise<void> {
    for (const path of POD_LIMITS.map((one) => join(this.#root, one))) {
      const present = (await readFileIfExists(path))?.toString("utf8").trim();
      if (present === undefined) continue;
      // A lower limit must not kill pods that already use more than they requested. It follows their use down instead.
      const floorMib = Math.min(
        Number(present) / 2 ** 20 || Infinity,
        (await usedMib(dirname(path))) + HEADROOM_MIB,
      );
      const bytes = String(Math.ceil(Math.max(memoryMib, floorMib)) * 2 ** 20);
      if (present === bytes) continue;
      if (path.includes(PODS_SLICE))
        await systemUnits.setProperties(PODS_SLICE, { MemoryMax: bytes }, signal);
      await writeFile(path, bytes);
    }
  }

  /** Returns the command's output, or throws with its error output. */
  async run([program, ...args]: Command, signal: AbortSignal, baseMs = COMMAND_MS): Promise<string> {
    const { exitCode, stdout, stderr } = await tryProgram(program, args, {
      timeoutMs: this.#timeouts.ms(baseMs),
      signal,
    });
    if (exitCode !== 0)
      throw new Error(stderr.replaceAll("\n", "; ") || `${program} exited with code ${exitCode}`);
    return stdout;
  }
}
