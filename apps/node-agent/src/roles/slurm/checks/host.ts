import { constants, existsSync } from "node:fs";
import { access, mkdir, open, statfs } from "node:fs/promises";
import { networkInterfaces } from "node:os";
import { dirname, join } from "node:path";
import type { LanAddress } from "@cluster-os/api";
import { readGpus, readLinks } from "@cluster-os/hardware";
import { fileChanged, runProgram, tryProgram } from "@cluster-os/host";
import type { Trigger } from "@cluster-os/reconcile";
import { Timeouts } from "@cluster-os/std";
import { readFileIfExists, writeFileIfChanged } from "@cluster-os/std/drivers";
import { formatIpv4, parseCidr } from "@cluster-os/std/ip";
import type { DiskFacts, Gpu } from "./health.ts";

export interface Lan extends LanAddress {
  readonly name: string;
}

const SLURM_MS = 30_000;
const NVIDIA_SMI = "usr/bin/nvidia-smi";
const NVIDIA_SMI_MS = 30_000;
/** Exit codes that do not keep a GPU from computing: an unsupported argument or query, and a corrupt infoROM. */
const HARMLESS_EXIT_CODES = [0, 2, 3, 14];

/** The local files, devices and programs that the node checks use, below `root`. */
export class CheckedHost {
  readonly #root: string;
  readonly #timeouts: Timeouts;
  /** GPUs whose nvidia-smi has not exited. It can hang in the driver, where no signal can kill it. */
  readonly #queried = new Set<string>();

  constructor(root = "/", timeouts = Timeouts.DEFAULT) {
    this.#root = root;
    this.#timeouts = timeouts;
  }

  changed(path: string): Trigger {
    return fileChanged(join(this.#root, path));
  }

  async read(path: string): Promise<string | undefined> {
    return (await readFileIfExists(join(this.#root, path)))?.toString("utf8");
  }

  async write(path: string, text: string): Promise<void> {
    await mkdir(dirname(join(this.#root, path)), { recursive: true, mode: 0o755 });
    await writeFileIfChanged(join(this.#root, path), text, { mode: 0o644 });
  }

  /** The output of a SLURM command, with times in Unix seconds. */
  async slurm(program: "squeue" | "scontrol", args: readonly string[], signal: AbortSignal): Promise<string> {
    const options = { timeoutMs: this.#timeouts.ms(SLURM_MS), signal, env: { SLURM_TIME_FORMAT: "%s" } };
    return runProgram(join(this.#root, "usr/bin", program), args, options);
  }

  async stopRecurringJobs(users: readonly string[], signal: AbortSignal): Promise<void> {
    const options = { timeoutMs: this.#timeouts.ms(SLURM_MS), signal };
    await runProgram(join(this.#root, "usr/lib/cluster-os/libexec/slurm-stop-recurring"), users, options);
  }

  /** Throws if the directory is not writable, as after a disk error. */
  async disk(path: string): Promise<DiskFacts> {
    await access(join(this.#root, path), constants.W_OK);
    const { bsize, blocks, bavail, files, ffree } = await statfs(join(this.#root, path));
    return {
      sizeBytes: blocks * bsize,
      freeBytes: bavail * bsize,
      freeInodes: files > 0 ? ffree : undefined,
    };
  }

  /** The GPUs that have a driver and a device file. */
  async gpus(): Promise<readonly Gpu[]> {
    return (await readGpus(this.#root)).flatMap(({ address, file }) => (file ? [{ address, file }] : []));
  }

  /** What is wrong with a GPU that the kernel still lists, if anything. */
  async probe({ address, file }: Gpu, signal: AbortSignal): Promise<string | undefined> {
    if (await this.#isOffBus(address).catch(() => false)) return "has fallen off the PCI bus";
    const program = join(this.#root, NVIDIA_SMI);
    if (!file.startsWith("/dev/nvidia") || !existsSync(program)) return undefined;
    const hangs = "does not respond to nvidia-smi";
    if (this.#queried.has(address)) return hangs;
    this.#queried.add(address);
    const args = [`--id=${address}`, "--query-gpu=temperature.gpu", "--format=csv,noheader"];
    const onExit = (): void => void this.#queried.delete(address);
    const result = await tryProgram(program, args, {
      timeoutMs: this.#timeouts.ms(NVIDIA_SMI_MS),
      signal,
      onExit,
    }).catch(() => undefined);
    signal.throwIfAborted();
    if (!result) return hangs;
    if (/requires reset|is lost/i.test(result.stdout)) return "needs a reset";
    return HARMLESS_EXIT_CODES.includes(result.exitCode)
      ? undefined
      : `makes nvidia-smi fail with exit code ${result.exitCode}`;
  }

  /** The node's IPv4 networks, fastest first. WiFi reports no speed, so it comes last. */
  async lans(): Promise<readonly Lan[]> {
    const interfaces = networkInterfaces();
    return (await readLinks(this.#root))
      .toSorted((left, right) => (right.speedMbps ?? 0) - (left.speedMbps ?? 0))
      .flatMap(({ name }) =>
        (interfaces[name] ?? []).flatMap(({ address, cidr }) => {
          const network = parseCidr(cidr ?? "");
          if (!network || network.prefix === 32 || address.startsWith("169.254.")) return [];
          return [{ name, address, subnet: `${formatIpv4(network.first)}/${network.prefix}` }];
        }),
      );
  }

  /**
   * A device that no longer responds reads as all ones. The IDs alone do not show that: a virtual function's are all ones too.
   */
  async #isOffBus(address: string): Promise<boolean> {
    await using config = await open(join(this.#root, "sys/bus/pci/devices", address, "config"));
    const { buffer } = await config.read(Buffer.alloc(12), 0, 12, 0);
    return buffer.every((byte) => byte === 0xff);
  }
}
